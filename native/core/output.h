/**
 * The output buffer: the numbers that an operation returns to the caller. Twin of
 * src/allocator/engine/output.ts.
 */
#pragma once

#include <vector>

#include "core/values.h"

namespace mete {

class Output {
 public:
  explicit Output(const ValueStore& values) : values_(values) {}

  std::vector<double> numbers;

  void clear() { numbers.clear(); }

  void push(double number) { numbers.push_back(number); }

  void pushPair(double first, double second) {
    push(first);
    push(second);
  }

  /** Writes the length of a value's lots, then the lots. */
  void pushValue(Value value) {
    push(static_cast<double>(values_.length(value)));
    numbers.insert(numbers.end(), values_.begin(value), values_.end(value));
  }

 private:
  const ValueStore& values_;
};

}  // namespace mete
