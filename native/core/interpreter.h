/**
 * Executes engine programs (see opcodes.h). An invalid operation throws an EngineError; the operations before it have
 * been executed. Twin of src/allocator/engine/interpreter.ts.
 */
#pragma once

#include <cstddef>

#include "core/operands.h"

namespace mete {

class Interpreter {
 public:
  Interpreter(EngineTables& tables, Cycle& cycle, int kinds) : operands_(tables, cycle, kinds) {}

  /**
   * Executes the operations in `ops[0, length)`. `capacity` is the size of the buffer.
   * REQUIRES: no other thread writes to the buffer.
   */
  void apply(const double* ops, size_t capacity, double length);

  StagedReturns& returns() { return operands_.returns; }

 private:
  Operands operands_;
};

}  // namespace mete
