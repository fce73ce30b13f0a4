/**
 * The sorted children of a sorter node, stored in a window of a larger array.
 *
 * When a node moves within the order, either the siblings between its old and new place shift, or all other siblings
 * shift and the window slides by one, whichever is cheaper. So a move from the first place to the last, which is usual
 * after a grant, costs only two writes.
 *
 * This class has no twin. The TypeScript engine moves a block within a typed array, with the same result.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace mete {

class SiblingOrder {
 public:
  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  int32_t operator[](size_t at) const { return slots_[begin_ + at]; }
  std::span<int32_t> nodes() { return {slots_.data() + begin_, size_}; }
  std::span<const int32_t> nodes() const { return {slots_.data() + begin_, size_}; }

  /** Keeps the first `size` nodes. */
  void truncate(size_t size) { size_ = size; }
  void append(int32_t node) { insert(size_, node); }
  void insert(size_t at, int32_t node);
  void erase(size_t at);
  /** Moves the node at `from` to `to`. */
  void move(size_t from, size_t to);
  /** Moves the node at `from` to the last place. */
  void moveToEnd(size_t from) {
    if (from > 0 || begin_ + size_ == slots_.size()) return move(from, size_ - 1);
    slots_[begin_ + size_] = slots_[begin_];
    begin_++;
  }

 private:
  void shift(size_t begin, size_t end, ptrdiff_t by);
  void makeRoom();

  std::vector<int32_t> slots_;
  size_t begin_ = 0;
  size_t size_ = 0;
};

}  // namespace mete
