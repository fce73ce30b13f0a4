/** Records the totals of agents, grants and releases in the ledger. */
#include "core/ledger.h"

#include "core/inlining.h"
#include "core/opcodes.h"

namespace mete {

Ledger::Ledger(ValueStore& values, AgentTable& agents, HoldingTable& holdings, RoleTable& roles, SorterForest& forest,
               SharedHolds& holds)
    : values_(values),
      agents_(agents),
      holdings_(holdings),
      roles_(roles),
      forest_(forest),
      holds_(holds),
      amounts_(roles.kinds, 0.0),
      governed_(roles.kinds, 0.0) {}

void Ledger::reserve() {
  const size_t idLimit = static_cast<size_t>(agents_.idLimit());
  holdings_.reserve(idLimit);
  if (idLimit > totals_.size()) totals_.resize(idLimit, EMPTY);
}

void Ledger::removeAgent(int agent) {
  for (int place = holdings_.count(agent) - 1; place >= 0; place--) {
    const int client = holdings_.client(agent, place);
    const Value held = holdings_.value(agent, place);
    if (client != UNCLAIMED) count(client, agent, held, -1, 0);

    values_.drop(held);
    holdings_.remove(agent, place);
  }

  withhold(agent, EMPTY);
  setTotal(agent, EMPTY);
}

void Ledger::setTotal(int agent, Value total) {
  values_.keep(total);
  values_.drop(totals_[agent]);
  totals_[agent] = total;
  recount(agent);
}

void Ledger::dropUnclaimed(int agent) {
  for (int place = holdings_.find(agent, UNCLAIMED); place >= 0; place = holdings_.find(agent, UNCLAIMED)) {
    values_.drop(holdings_.value(agent, place));
    holdings_.remove(agent, place);
  }
  recount(agent);
}

METE_NOINLINE void Ledger::recount(int agent) {
  Value rest = values_.keep(totals_[agent]);
  overcommitted.remove(agent);

  // Subtract one holding at a time. In a sum of several holdings, a port that is held twice would count only once.
  for (int place = 0; place < holdings_.count(agent); place++)
    rest = without(agent, rest, holdings_.value(agent, place));
  setFree(agent, rest);
}

void Ledger::withhold(int agent, Value wanted) {
  const Value all = free(agent);
  if (const Withheld* before = withheldOn(agent); before != nullptr) {
    values_.drop(before->wanted);
    values_.drop(before->kept);
  }

  if (wanted == EMPTY) {
    withheld_.erase(agent);
  } else {
    withheld_[agent] = {values_.keep(wanted), EMPTY};
  }
  setFree(agent, all);
}

Value Ledger::free(int agent) {
  const Withheld* withheld = withheldOn(agent);
  return values_.plus(agents_.available(agent), withheld == nullptr ? EMPTY : withheld->kept);
}

void Ledger::grant(int client, int agent, Value granted) {
  addToHolding(client, agent, granted);

  const Value taken = values_.nonShared(granted);
  if (taken != granted) countShared(client, agent, granted, 1);
  agents_.shrink(agent, values_.minus(agents_.available(agent), taken));
  values_.drop(taken);
}

void Ledger::grantAll(int client, int agent) {
  addToHolding(client, agent, agents_.available(agent));
  agents_.takeAll(agent);
}

void Ledger::hold(int client, int agent, Value value, double grants) {
  if (value == EMPTY) return;

  addToHolding(client, agent, value);
  count(client, agent, value, 1, grants);
  setFree(agent, without(agent, free(agent), value));
}

void Ledger::release(int client, int agent, Value released) {
  const int place = holdings_.find(agent, client);
  if (place >= 0 && holdings_.value(agent, place) == EMPTY) holdings_.remove(agent, place);

  const int flags = count(client, agent, released, -1, 0);
  if (overcommitted.has(agent)) return uncounted_.push_back(agent);

  const Value freed = (flags & LotFlag::SHARED) == 0 ? values_.keep(released) : values_.nonShared(released);
  const Value before = free(agent);
  setFree(agent, values_.plus(before, freed));
  values_.drop(before);
  values_.drop(freed);
}

void Ledger::finishReleases() {
  for (; !uncounted_.empty(); uncounted_.pop_back()) recount(uncounted_.back());
}

bool Ledger::releaseHolding(int client, int agent) {
  const int place = holdings_.find(agent, client);
  if (place < 0) return false;

  const Value held = holdings_.value(agent, place);
  holdings_.setValue(agent, place, EMPTY);
  release(client, agent, held);
  finishReleases();
  values_.drop(held);
  return true;
}

/**
 * Adds a value to the client's allocation in the sorters and in quota, or subtracts it if `sign` is -1. Returns the
 * union of the flags of the value's lots.
 */
int Ledger::count(int client, int agent, Value value, double sign, double grants) {
  const Client& c = roles_.clients[client];
  const int flags = values_.sum(value, sign, amounts_, governed_);

  forest_.allocate(c.node, amounts_.data(), grants);
  forest_.allocate(roles_.roles[c.role].roleNode, amounts_.data(), grants);
  roles_.consume(c.role, governed_.data());
  if ((flags & LotFlag::SHARED) != 0) countShared(client, agent, value, sign);
  return flags;
}

/**
 * Adds the copies of a value's shared lots to the sorter nodes of a client and its role, or removes them if `sign` is
 * -1.
 */
METE_NOINLINE void Ledger::countShared(int client, int agent, Value value, double sign) {
  const Client& c = roles_.clients[client];
  for (const double *lot = values_.begin(value), *end = values_.end(value); lot < end; lot = lotEnd(lot)) {
    const auto [unit, identity, kind, role, flags] = values_.descriptors[*lot];
    if ((flags & LotFlag::SHARED) == 0) continue;

    const double copies = sign * lot[1];
    holds_.change(c.node, agent, identity, kind, unit, copies);
    holds_.change(roles_.roles[c.role].roleNode, agent, identity, kind, unit, copies);
  }
}

void Ledger::addToHolding(int client, int agent, Value value) {
  const int place = holdings_.find(agent, client);
  if (place < 0) return holdings_.append(agent, client, values_.keep(value));

  const Value before = holdings_.value(agent, place);
  holdings_.setValue(agent, place, values_.plus(before, value));
  values_.drop(before);
}

/**
 * Returns `free` minus `held`, and marks the agent as overcommitted if `free` does not contain `held`. Shared lots are
 * not subtracted. Takes over the caller's reference to `free`.
 */
Value Ledger::without(int agent, Value free, Value held) {
  const Value taken = values_.nonShared(held);
  if (!values_.contains(free, taken)) overcommitted.add(agent);

  const Value rest = values_.minus(free, taken);
  values_.drop(taken);
  values_.drop(free);
  return rest;
}

/**
 * Sets the agent's free resources, and offers those that are not withheld. Takes over the caller's reference to `free`.
 */
void Ledger::setFree(int agent, Value free) {
  Withheld* withheld = withheldOn(agent);
  if (withheld == nullptr) return agents_.setAvailable(agent, free);

  const Value offered = values_.minus(free, withheld->wanted);
  values_.drop(withheld->kept);
  withheld->kept = values_.minus(free, offered);
  values_.drop(free);
  agents_.setAvailable(agent, offered);
}

Ledger::Withheld* Ledger::withheldOn(int agent) {
  if (withheld_.empty()) return nullptr;

  const auto found = withheld_.find(agent);
  return found == withheld_.end() ? nullptr : &found->second;
}

}  // namespace mete
