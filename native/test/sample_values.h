/** The tables of an engine with two kinds and some descriptors, for tests of values and of the ledger. */
#pragma once

#include <vector>

#include <gtest/gtest.h>

#include "core/opcodes.h"
#include "core/values.h"
#include "core/visit.h"

namespace mete {

using Numbers = std::vector<double>;

class SampleValues : public testing::Test {
 protected:
  /** Descriptors, in the order of their lots. `MOUNTED_VOLUME` is a variant of `VOLUME`. */
  static constexpr double CPUS = 0, MEM = 1, SPECIAL_CPUS = 2, RESERVED_MEM = 3, PORTS = 4, DISK = 5, VOLUME = 6,
                          MOUNTED_VOLUME = 7;

  SampleValues() {
    define(0, 0);
    define(1, 0);
    define(0, LotFlag::SPECIAL);
    define(1, LotFlag::RESERVED);
    define(1, LotFlag::NON_SCALAR);
    define(1, LotFlag::INDIVISIBLE, 10);
    define(1, LotFlag::SHARED | LotFlag::INDIVISIBLE, 50);
    values.descriptors.add(values.descriptors[VOLUME], {});
  }

  ValueRef makeRef(const Numbers& lots) { return values.make(lots.data(), lots.data() + lots.size()); }

  /** The caller gets the reference, and may leave it undropped. */
  Value make(const Numbers& lots) { return makeRef(lots).detach(); }

  Numbers lotsOf(Value value) const { return Numbers(values.begin(value), values.end(value)); }
  Numbers lotsOf(const ValueRef& value) const { return lotsOf(value.get()); }

  const EngineOptions options{.kinds = 2};
  EngineTables tables{options};
  ValueStore& values = tables.values;
  AgentTable& agents = tables.agents;

 private:
  void define(int kind, int flags, double unit = 1) {
    const int number = values.descriptors.size();
    values.descriptors.add({unit, number, kind, -1, static_cast<uint8_t>(flags)}, {static_cast<double>(number)});
  }
};

}  // namespace mete
