/**
 * A list for each agent, whose entries consist of a few integers. Twin of src/allocator/engine/agent-lists.ts.
 *
 * Each list is stored in one block of memory, so a search reads few cache lines. Entries keep the order in which they
 * were appended. The index of an entry in its list is called its place.
 */
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>

#include "core/block_arena.h"
#include "core/cache_aligned.h"
#include "core/prefetch.h"

namespace mete {

/** `WIDTH` is the number of integers in an entry. It must be a power of two up to `SMALLEST_BLOCK`. */
template <int WIDTH>
class AgentLists {
 public:
  /** Adds an empty list for each new agent id below `idLimit`. */
  void reserve(size_t idLimit) {
    if (idLimit > lists_.size()) lists_.resize(idLimit);
  }

  /** The number of entries in the agent's list. */
  int count(int agent) const { return lists_[agent].count; }

  /** Points to an entry of the agent's list. The pointer is valid until any list changes its length. */
  int32_t* entry(int agent, int place) { return arena_.cells() + lists_[agent].block + place * WIDTH; }
  const int32_t* entry(int agent, int place) const { return arena_.cells() + lists_[agent].block + place * WIDTH; }

  /**
   * Prefetching a list takes two steps: `prefetchList` loads the list's position, which `prefetchEntries` reads to load
   * the first and the last entry.
   */
  void prefetchList(int agent) const { prefetch(&lists_[agent]); }
  void prefetchEntries(int agent) const {
    if (count(agent) == 0) return;
    prefetch(entry(agent, 0));
    prefetch(entry(agent, count(agent) - 1));
  }

  /** The place of the agent's newest entry whose first integer is `key`; -1 if there is none. */
  int find(int agent, int key) const {
    const int32_t* cells = entry(agent, 0);
    int place = count(agent) - 1;
    while (place >= 0 && cells[place * WIDTH] != key) place--;
    return place;
  }

  /** Appends an entry to the agent's list, and returns it. The caller fills the entry. */
  int32_t* append(int agent) {
    const int place = count(agent);
    resize(agent, place + 1);
    return entry(agent, place);
  }

  void remove(int agent, int place) {
    const int last = count(agent) - 1;
    if (place < last) std::memmove(entry(agent, place), entry(agent, place + 1), (last - place) * ENTRY_BYTES);
    resize(agent, last);
  }

 private:
  static constexpr size_t ENTRY_BYTES = WIDTH * sizeof(int32_t);

  /** The number of integers in the smallest block. Most lists would outgrow a smaller one. */
  static constexpr int SMALLEST_BLOCK = 4;

  struct List {
    int32_t block = 0;
    int32_t count = 0;
    /** The number of entries that fit into the list's block; 0 if the list has no block. */
    int32_t room = 0;
  };

  /**
   * Sets the number of entries. The list moves to another block if it outgrows its own, or fills less than a quarter of
   * it. So a list that gains and loses an entry in each round stays where it is.
   */
  void resize(int agent, int count) {
    const List before = lists_[agent];
    lists_[agent].count = count;
    if (count <= before.room && count >= before.room / 4) return;

    const int room = count == 0 ? 0 : 1 << sizeClassOf(std::max(count, SMALLEST_BLOCK / WIDTH));
    const int32_t to = count == 0 ? 0 : arena_.take(room * WIDTH);
    const int kept = count < before.count ? count : before.count;
    if (kept > 0) std::memcpy(arena_.cells() + to, arena_.cells() + before.block, kept * ENTRY_BYTES);

    if (before.room > 0) arena_.giveBack(before.block, before.room * WIDTH);
    lists_[agent].block = to;
    lists_[agent].room = room;
  }

  AlignedVector<List> lists_;
  BlockArena<int32_t> arena_;
};

}  // namespace mete
