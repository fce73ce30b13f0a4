/**
 * A set of agent ids, stored as a bitset. Twin of src/allocator/engine/agent-set.ts.
 *
 * A second bitset, the summary, has one bit for each word that may contain members. Listing a small set therefore reads
 * only one word for every 1,024 agents.
 */
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/inlining.h"
#include "core/prefetch.h"

namespace mete {

class AgentSet {
 public:
  static constexpr size_t WORD_BITS = 32;

  size_t size() const { return size_; }

  bool has(size_t agent) const { return (wordAt(agent / WORD_BITS) & bitOf(agent)) != 0; }

  /** Prefetches the agent's bit. Ignores a number that is not an agent's. */
  void prefetchMember(size_t agent) const {
    if (agent / WORD_BITS < words_.size()) prefetch(&words_[agent / WORD_BITS]);
  }

  void add(size_t agent) {
    if (has(agent)) return;
    setBits(agent / WORD_BITS, bitOf(agent));
    size_++;
  }

  void remove(size_t agent) {
    if (!has(agent)) return;
    words_[agent / WORD_BITS] ^= bitOf(agent);
    size_--;
  }

  /** Adds the agent `32 * word + i` for each bit i that is set in `bits`. */
  void addWord(size_t word, uint32_t bits) {
    const uint32_t added = bits & ~wordAt(word);
    if (added == 0) return;
    setBits(word, added);
    size_ += static_cast<size_t>(std::popcount(added));
  }

  /** Adds the members of `others`, but not those of `except`. */
  void addAll(const AgentSet& others, const AgentSet& except) {
    others.forEachWord([&](size_t word, uint32_t bits) { addWord(word, bits & ~except.wordAt(word)); });
  }

  void clear() {
    if (size_ == 0) return;
    std::fill(words_.begin(), words_.end(), 0U);
    std::fill(summary_.begin(), summary_.end(), 0U);
    size_ = 0;
  }

  /** Calls `use` for the members, in ascending order. */
  template <typename Use>
  void forEach(Use use) const {
    forEachWord([&](size_t word, uint32_t bits) {
      for (; bits != 0; bits &= bits - 1) use(static_cast<int>(word * WORD_BITS) + std::countr_zero(bits));
    });
  }

 private:
  static uint32_t bitOf(size_t number) { return 1U << (number % WORD_BITS); }

  uint32_t wordAt(size_t word) const { return word < words_.size() ? words_[word] : 0; }

  /** Calls `use` for the words with members, in ascending order. Drops empty words from the summary. */
  template <typename Use>
  void forEachWord(Use use) const {
    if (size_ == 0) return;

    for (size_t at = 0; at < summary_.size(); at++) {
      for (uint32_t rest = summary_[at]; rest != 0; rest &= rest - 1) {
        const size_t word = at * WORD_BITS + static_cast<size_t>(std::countr_zero(rest));
        if (words_[word] == 0) {
          summary_[at] ^= bitOf(word);
        } else {
          use(word, words_[word]);
        }
      }
    }
  }

  void setBits(size_t word, uint32_t bits) {
    if (word >= words_.size()) grow(word);
    if (words_[word] == 0) summary_[word / WORD_BITS] |= bitOf(word);
    words_[word] |= bits;
  }

  METE_NOINLINE void grow(size_t word) {
    summary_.resize(word / WORD_BITS + 1);
    words_.resize(summary_.size() * WORD_BITS);
  }

  std::vector<uint32_t> words_;
  mutable std::vector<uint32_t> summary_;
  size_t size_ = 0;
};

}  // namespace mete
