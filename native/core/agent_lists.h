/**
 * A list for each agent, whose entries are a few integers. Twin of src/allocator/engine/agent-lists.ts. A list is one
 * block, so a search reads few cache lines. Entries keep the order in which they were appended.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>

#include "core/block_arena.h"
#include "core/cache_aligned.h"
#include "core/prefetch.h"

namespace mete {

/** `WIDTH`: the cells of an entry, a power of two. */
template <int WIDTH>
class AgentLists {
 public:
  /** Adds empty lists for the agents below `idLimit`. */
  void reserve(size_t idLimit) {
    if (idLimit > lists_.size()) lists_.resize(idLimit);
  }

  /** The number of an agent's entries. Their places are below it. */
  int count(int agent) const { return lists_[agent].count; }

  /** Entries may move whenever a list changes its length. */
  int32_t* entry(int agent, int place) { return arena_.cells() + lists_[agent].block + place * WIDTH; }
  const int32_t* entry(int agent, int place) const { return arena_.cells() + lists_[agent].block + place * WIDTH; }

  /** The steps that fetch the ends of a list; the second reads what the first has fetched. */
  void prefetchList(int agent) const { prefetch(&lists_[agent]); }
  void prefetchEntries(int agent) const {
    if (count(agent) == 0) return;
    prefetch(entry(agent, 0));
    prefetch(entry(agent, count(agent) - 1));
  }

  /** The place of the newest entry that begins with this key; -1 if there is none. */
  int find(int agent, int key) const {
    const int32_t* cells = entry(agent, 0);
    int place = count(agent) - 1;
    while (place >= 0 && cells[place * WIDTH] != key) place--;
    return place;
  }

  /** Returns the new entry, which the caller fills. */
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

  struct List {
    int32_t block = 0;
    int32_t count = 0;
    /** The entries that fit into the block; 0: there is none. */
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

    const int32_t to = count == 0 ? 0 : arena_.take(count * WIDTH);
    const int kept = count < before.count ? count : before.count;
    if (kept > 0) std::memcpy(arena_.cells() + to, arena_.cells() + before.block, kept * ENTRY_BYTES);

    if (before.room > 0) arena_.giveBack(before.block, before.room * WIDTH);
    lists_[agent].block = to;
    lists_[agent].room = count == 0 ? 0 : 1 << sizeClassOf(count);
  }

  AlignedVector<List> lists_;
  BlockArena<int32_t> arena_;
};

}  // namespace mete
