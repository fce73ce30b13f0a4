/** Reads and validates operands. */
#include "core/operands.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "core/inlining.h"
#include "core/js_number.h"
#include "core/opcodes.h"

namespace mete {

namespace {

constexpr int FRESH_IDS = 4096;
constexpr double MAX_NUMBER = 9223372036854775808.0;  // 2^63

}  // namespace

METE_NOINLINE void Operands::fail(const std::string& reason) const {
  throw EngineError("operation " + jsNumber(ops_[opAt_]) + " at " + std::to_string(opAt_) + " " + reason);
}

METE_NOINLINE void Operands::failUnknown(const char* what) const {
  fail(std::string("names an unknown ") + what);
}

METE_NOINLINE void Operands::failCutOff() const {
  fail("is cut off");
}

METE_NOINLINE void Operands::failOperand(double value) const {
  fail("has a bad operand " + jsNumber(value));
}

double Operands::number() {
  const double value = next();
  if (!(std::fabs(value) <= MAX_NUMBER)) failOperand(value);
  return value;
}

double Operands::weight() {
  const double weight = number();
  if (!(weight > 0)) fail("has a bad weight " + jsNumber(weight));
  return weight;
}

double Operands::positive() {
  const double value = number();
  if (!(value > 0)) fail("has a bad amount " + jsNumber(value));
  return value;
}

int Operands::freshId(int capacity) {
  return smallInteger(0, std::min(MAX_ID, 2 * capacity + FRESH_IDS));
}

int Operands::node() {
  const int node = id();
  existing(tables.forest.exists(node), "node");
  return node;
}

int Operands::agent() {
  const int agent = id();
  existing(tables.agents.exists(agent), "agent");
  return agent;
}

int Operands::role() {
  const int role = id();
  existing(tables.roles.roleExists(role), "role");
  return role;
}

int Operands::client() {
  const int client = id();
  existing(tables.roles.clientExists(client), "client");
  return client;
}

int Operands::refusal() {
  const int refusal = id();
  existing(tables.refusals.exists(refusal), "refusal");
  return refusal;
}

const double* Operands::vector() {
  return checkedVector(MAX_NUMBER);
}

const double* Operands::limits() {
  return checkedVector(std::numeric_limits<double>::infinity());
}

const double* Operands::checkedVector(double high) {
  const double* start = ops_ + at_;
  if (static_cast<size_t>(kinds) > end_ - at_) failCutOff();
  for (int k = 0; k < kinds; k++) {
    if (!(start[k] >= -MAX_NUMBER && start[k] <= high)) fail("has a bad amount " + jsNumber(start[k]));
  }
  at_ += kinds;
  return start;
}

ValueRef Operands::value() {
  const int length = smallInteger(valueEnd_ > 0 ? SAME_VALUE : 0, MAX_ID);
  if (length != SAME_VALUE) checkValue(static_cast<size_t>(length));
  return tables.values.make(ops_ + valueBegin_, ops_ + valueEnd_);
}

/** Validates and skips the lots of a value, and remembers their position. */
void Operands::checkValue(size_t length) {
  if (length > end_ - at_) failCutOff();

  valueBegin_ = at_;
  valueEnd_ = at_ + length;
  while (at_ < valueEnd_) checkLot(valueEnd_);
}

/**
 * Validates and skips one lot of a value that ends at `end`. The order of lots is not checked, because a wrong order
 * cannot corrupt memory.
 */
void Operands::checkLot(size_t end) {
  const DescriptorTable& descriptors = tables.values.descriptors;
  if (at_ + LOT_HEAD > end) fail("has a cut off lot");

  const int flags = descriptors[smallInteger(0, descriptors.size())].flags;
  if ((flags & LotFlag::NON_SCALAR) != 0) {
    checkRanges(static_cast<size_t>(-smallInteger(-static_cast<int>(end - at_ - 1), 0)));
  } else if ((flags & (LotFlag::INDIVISIBLE | LotFlag::SHARED)) != 0) {
    smallInteger(1, MAX_ID);
  } else {
    positive();
  }
}

void Operands::checkRanges(size_t length) {
  constexpr double MAX_ITEM = 9007199254740991.0;  // 2^53 - 1
  const size_t end = at_ + length;
  bool isValid = length % 2 == 0;
  double earliest = 0;
  for (size_t at = at_; isValid && at < end; at += 2) {
    isValid = ops_[at] >= earliest && ops_[at + 1] >= ops_[at] && ops_[at + 1] <= MAX_ITEM;
    earliest = ops_[at + 1] + 2;
  }

  if (!isValid) fail("has bad ranges");
  at_ = end;
}

}  // namespace mete
