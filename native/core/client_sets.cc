/** Adds and removes the members of client sets, and manages the blocks that store them. */
#include "core/client_sets.h"

#include <algorithm>
#include <bit>
#include <limits>
#include <new>

#include "core/inlining.h"

namespace mete {

void ClientSets::add(int set, int client) {
  if (has(set, client)) {
    repetitions_[set][client]++;
    return;
  }
  Set& s = sets_[set];
  const uint32_t member = static_cast<uint32_t>(client);
  if ((s.isBits ? member >> 5 : s.size) >= s.room) grow(s, member);
  insert(s, member);
}

/** REQUIRES: the block has room for the client, which is not a member. */
void ClientSets::insert(Set& set, uint32_t client) {
  if (set.isBits) {
    blockOf(set)[client >> 5] |= 1U << (client & 31);
  } else {
    blockOf(set)[set.size] = client;
  }
  set.size++;
}

/** Moves the members of a set to a block that also has room for `client`. The new block is a list or a bitset. */
METE_NOINLINE void ClientSets::grow(Set& set, uint32_t client) {
  members_.clear();
  const uint32_t* block = blockOf(set);
  if (!set.isBits) members_.assign(block, block + set.size);
  for (uint32_t word = 0; set.isBits && word < set.room; word++) {
    for (uint32_t bits = block[word]; bits != 0; bits &= bits - 1) {
      members_.push_back(word * 32 + std::countr_zero(bits));
    }
  }
  uint32_t highest = client;
  for (const uint32_t member : members_) highest = std::max(highest, member);
  const uint32_t size = set.size + 1;
  const uint32_t bitWords = std::bit_ceil((highest >> 5) + 1);
  release(set);
  set.isBits = size > SMALLEST_BLOCK && bitWords <= size * WORDS_PER_CLIENT;
  set.room = std::max(SMALLEST_BLOCK, set.isBits ? bitWords : std::bit_ceil(size));
  if (set.room > SMALLEST_BLOCK) set.start = takeBlock(set.room);
  for (const uint32_t member : members_) insert(set, member);
}

/** Allocates a block filled with zeros, and returns its start. */
uint32_t ClientSets::takeBlock(uint32_t room) {
  std::vector<uint32_t>& free = free_[std::countr_zero(room)];
  if (free.empty()) {
    if (words_.size() + room > std::numeric_limits<uint32_t>::max()) throw std::bad_alloc();
    words_.resize(words_.size() + room, 0U);
    return static_cast<uint32_t>(words_.size() - room);
  }

  const uint32_t start = free.back();
  free.pop_back();
  if (!free.empty()) prefetch(&words_[free.back()]);
  std::fill_n(&words_[start], room, 0U);
  return start;
}

void ClientSets::release(Set& set) {
  if (set.room > SMALLEST_BLOCK) free_[std::countr_zero(set.room)].push_back(set.start);
  set = Set();
}

void ClientSets::remove(int set, int client) {
  if (!has(set, client) || removeRepetition(set, client)) return;
  Set& s = sets_[set];
  uint32_t* block = blockOf(s);
  s.size--;
  if (s.isBits) {
    block[client >> 5] &= ~(1U << (client & 31));
  } else {
    *std::find(block, block + s.size, static_cast<uint32_t>(client)) = block[s.size];
  }
}

/** Removes one repetition of the client from the set. Returns false if the client was added only once. */
bool ClientSets::removeRepetition(int set, int client) {
  if (repetitions_.empty()) return false;

  const auto ofSet = repetitions_.find(set);
  if (ofSet == repetitions_.end()) return false;
  const auto count = ofSet->second.find(client);
  if (count == ofSet->second.end()) return false;
  if (--count->second == 0) ofSet->second.erase(count);
  return true;
}

void ClientSets::clear(int set) {
  release(sets_[set]);
  if (!repetitions_.empty()) repetitions_.erase(set);
}

}  // namespace mete
