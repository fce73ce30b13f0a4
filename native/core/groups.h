/** Disjoint groups of small integers; a move takes constant time. Twin of src/allocator/engine/groups.ts. */
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace mete {

inline constexpr int NO_GROUP = -1;

class Groups {
 public:
  int groupOf(int item) const { return static_cast<size_t>(item) < items_.size() ? items_[item].group : NO_GROUP; }

  /** The members of a group, in no particular order. The list is valid until the next change. */
  std::span<const int32_t> members(int group) const {
    if (static_cast<size_t>(group) >= lists_.size()) return {};
    return lists_[group];
  }

  /** Moves an item to a group, or to `NO_GROUP`. Returns false if it is there already. */
  bool move(int item, int group) {
    const int old = groupOf(item);
    if (old == group) return false;

    if (old != NO_GROUP) takeOut(item, lists_[old]);
    if (group != NO_GROUP) append(item, group);
    items_[item].group = group;
    return true;
  }

  void clear(int group) {
    if (members(group).empty()) return;

    for (const int32_t item : lists_[group]) items_[item].group = NO_GROUP;
    lists_[group].clear();
  }

 private:
  struct Item {
    int32_t group = NO_GROUP;
    /** The item's index in the list of its group. */
    int32_t place = 0;
  };

  void takeOut(int item, std::vector<int32_t>& list) {
    const int32_t last = list.back();
    list[items_[item].place] = last;
    items_[last].place = items_[item].place;
    list.pop_back();
  }

  void append(int item, int group) {
    if (static_cast<size_t>(item) >= items_.size()) items_.resize(2 * item + 1);
    if (static_cast<size_t>(group) >= lists_.size()) lists_.resize(2 * group + 1);

    items_[item].place = static_cast<int32_t>(lists_[group].size());
    lists_[group].push_back(item);
  }

  std::vector<std::vector<int32_t>> lists_;
  std::vector<Item> items_;
};

}  // namespace mete
