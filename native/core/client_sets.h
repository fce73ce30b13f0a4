/**
 * A multiset of clients for each refusal. Twin of src/allocator/engine/client-sets.ts.
 *
 * A set is stored as a list if a bitset would take more than `WORDS_PER_CLIENT` words for each member. Memory therefore
 * grows with the number of members, not with the number of all clients. Lists and bitsets are blocks, whose lengths are
 * powers of two. Most sets have few members, so the smallest block is part of the set's own record.
 */
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <unordered_map>
#include <vector>

#include "core/cache_aligned.h"
#include "core/prefetch.h"
#include "core/simd.h"

namespace mete {

class ClientSets {
 public:
  /** Adds empty sets until there are `count`. */
  void reserve(size_t count) { sets_.resize(count); }

  bool has(int set, int client) const {
    const Set& s = sets_[set];
    const uint32_t* block = blockOf(s);
    if (!s.isBits) return containsWord(block, s.size, client);
    const uint32_t word = static_cast<uint32_t>(client) >> 5;
    return word < s.room && ((block[word] >> (client & 31)) & 1U) == 1U;
  }

  /** The number of distinct members. */
  uint32_t size(int set) const { return sets_[set].size; }
  bool isEmpty(int set) const { return size(set) == 0; }

  /** A client that is added twice must be removed twice. */
  void add(int set, int client);
  void remove(int set, int client);
  void clear(int set);

  /** The number of words in all larger blocks, including the free ones. */
  size_t words() const { return words_.size(); }

  /** Prefetches the position of the set's block, which `prefetchBlock` reads. */
  void prefetchSet(int set) const { prefetch(&sets_[set]); }

  /** Prefetches the cache line that `add` needs for this client. */
  void prefetchMember(int set, int client) const {
    const Set& s = sets_[set];
    const uint32_t word = s.isBits ? static_cast<uint32_t>(client) >> 5 : 0;
    if (word < s.room) prefetch(blockOf(s) + word);
  }

  void prefetchBlock(int set) const {
    const Set& s = sets_[set];
    if (s.room == SMALLEST_BLOCK || s.room > FETCHED_WORDS) return;
    for (uint32_t word = 0; word < s.room; word += LINE_WORDS) prefetch(&words_[s.start + word]);
  }

 private:
  static constexpr uint32_t WORDS_PER_CLIENT = 8;
  static constexpr uint32_t SMALLEST_BLOCK = 4;
  /** The number of words in a cache line, and in the longest block that is prefetched. */
  static constexpr uint32_t LINE_WORDS = 16;
  static constexpr uint32_t FETCHED_WORDS = 64;

  struct alignas(CACHE_LINE / 2) Set {
    /** The start of the set's block in `words_`, unless that block is `own`. */
    uint32_t start = 0;
    /** The length of the block. */
    uint32_t room = SMALLEST_BLOCK;
    /** The number of distinct members. */
    uint32_t size = 0;
    bool isBits = false;
    std::array<uint32_t, SMALLEST_BLOCK> own{};
  };

  uint32_t* blockOf(Set& set) { return set.room == SMALLEST_BLOCK ? set.own.data() : &words_[set.start]; }
  const uint32_t* blockOf(const Set& set) const {
    return set.room == SMALLEST_BLOCK ? set.own.data() : &words_[set.start];
  }

  void insert(Set& set, uint32_t client);
  void grow(Set& set, uint32_t client);
  uint32_t takeBlock(uint32_t room);
  void release(Set& set);
  bool removeRepetition(int set, int client);

  AlignedVector<Set> sets_;
  AlignedVector<uint32_t> words_;
  /** The starts of free blocks, by the logarithm of their length. */
  std::array<std::vector<uint32_t>, 32> free_;
  /** For each set and client, how many more times the client was added after the first time. */
  std::unordered_map<int, std::unordered_map<int, uint64_t>> repetitions_;
  std::vector<uint32_t> members_;
};

}  // namespace mete
