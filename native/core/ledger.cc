/** Records the totals of agents, grants and releases in the ledger. */
#include "core/ledger.h"

#include <utility>

#include "core/inlining.h"
#include "core/opcodes.h"
#include "core/prefetch.h"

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
    if (client != UNCLAIMED) count(client, agent, holdings_.value(agent, place), -1, 0);
    holdings_.remove(agent, place);
  }

  withhold(agent, EMPTY);
  setTotal(agent, EMPTY);
}

void Ledger::setTotal(int agent, Value total) {
  values_.assign(totals_[agent], values_.keep(total));
  recount(agent);
}

void Ledger::addUnclaimed(int agent, Value value) {
  if (value != EMPTY) holdings_.add(agent, UNCLAIMED, value);
  recount(agent);
}

void Ledger::dropUnclaimed(int agent) {
  for (int place = holdings_.find(agent, UNCLAIMED); place >= 0; place = holdings_.find(agent, UNCLAIMED)) {
    holdings_.remove(agent, place);
  }
  recount(agent);
}

void Ledger::withhold(int agent, Value wanted) {
  ValueRef all = free(agent);
  if (wanted == EMPTY) {
    withheld_.erase(agent);
  } else {
    withheld_[agent] = {values_.keep(wanted), {}};
  }
  setFree(agent, std::move(all));
}

ValueRef Ledger::free(int agent) {
  const Withheld* withheld = withheldOn(agent);
  return values_.plus(agents_.available(agent), withheld == nullptr ? EMPTY : withheld->kept.get());
}

void Ledger::grant(int client, int agent, Value granted) {
  holdings_.add(agent, client, granted);
  // A further grant on the agent would enter this one in the list.
  holdings_.prefetchEntries(agent);

  const int flags = count(client, agent, granted, 1, 1);
  const ValueRef taken = (flags & LotFlag::SHARED) == 0 ? values_.keep(granted) : values_.nonShared(granted);
  agents_.shrink(agent, values_.minus(agents_.available(agent), taken.get()));
}

void Ledger::grantAll(int client, int agent) {
  holdings_.add(agent, client, agents_.available(agent));
  count(client, agent, agents_.available(agent), 1, 1);
  agents_.takeAll(agent);
}

void Ledger::hold(int client, int agent, Value value, double grants) {
  if (value == EMPTY) return;

  holdings_.add(agent, client, value);
  count(client, agent, value, 1, grants);

  ValueRef rest = without(agent, free(agent).get(), value);
  setFree(agent, std::move(rest));
}

METE_NOINLINE size_t Ledger::countHeld(std::span<Return> returns) {
  const size_t held = subtractAll(returns);
  restore(returns.first(held));
  return held;
}

bool Ledger::releaseHolding(int client, int agent) {
  const int place = holdings_.find(agent, client);
  if (place < 0) return false;

  const ValueRef held = values_.keep(holdings_.value(agent, place));
  holdings_.remove(agent, place);
  freeSubtracted(client, agent, held.get());
  recountReleased();
  return true;
}

/**
 * Prefetches for the first pass of a release, for the second, or for both. Returns are on scattered agents, so each
 * would otherwise cause several cache misses.
 */
void Ledger::prefetchFor(std::span<const Return> returns, size_t at, bool isToSubtract, bool isToFree) const {
  const auto isListed = [&](const Return& one) {
    return !one.wasPending && holdings_.pending(one.agent, one.client) != one.unused;
  };
  // If an offer of the whole agent returns unused, the agent's amounts do not change.
  const auto changesAgent = [&](const Return& one) {
    return isToFree && (!agents_.agents[one.agent].taken || agents_.agents[one.agent].value != one.unused);
  };

  const auto prefetchLists = [&](const Return& one) {
    holdings_.prefetchList(one.agent);
    values_.prefetchHead(one.unused);
    if (!isToFree) return;

    agents_.prefetchAgent(one.agent);
    roles_.prefetchClient(one.client);
  };
  const auto prefetchEntries = [&](const Return& one) {
    if (isListed(one)) holdings_.prefetchEntries(one.agent);
    if (isToFree) forest_.prefetchNode(roles_.clients[one.client].node);
    if (!changesAgent(one)) return;

    agents_.prefetchValue(one.agent);
    agents_.prefetchColumns(one.agent);
    values_.prefetchHead(one.heldBefore);
  };
  const auto prefetchValues = [&](const Return& one) {
    if (isToSubtract && isListed(one)) holdings_.prefetchValue(one.agent, one.client);
    if (!changesAgent(one)) return;

    values_.prefetchLots(one.unused);
    values_.prefetchLots(agents_.available(one.agent));
  };
  prefetchInTurns(returns, at, prefetchLists, prefetchEntries, prefetchValues);
}

/** Subtracts the returns from their holdings, up to the first one that is not held. The result is their number. */
METE_NOINLINE METE_FLATTEN size_t Ledger::subtractAll(std::span<Return> returns) {
  for (size_t at = 0; at < returns.size(); at++) {
    prefetchFor(returns, at, true, returns.size() <= CACHED_RETURNS);
    if (!subtract(returns[at])) return at;
  }
  return returns.size();
}

/**
 * Subtracts a return from the client's holding, and moves the old holding to `heldBefore`. Returns false if the client
 * does not hold the returned resources.
 */
bool Ledger::subtract(Return& one) {
  const Value pending = holdings_.pending(one.agent, one.client);
  one.wasPending = pending != EMPTY && one.unused == one.offered && values_.isSame(pending, one.unused);
  if (one.wasPending) {
    one.heldBefore = one.unused = holdings_.takePending(one.agent);
    return true;
  }

  const int place = holdings_.find(one.agent, one.client);
  if (place < 0) return false;

  Value& held = holdings_.value(one.agent, place);
  if (one.unused == one.offered && values_.isSame(held, one.unused)) {
    // Release the holding's own value instead of the equal staged one, because other agents and filters may share it.
    one.unused = held;
  } else if (!values_.contains(held, one.offered)) {
    return false;
  }

  one.heldBefore = std::exchange(held, values_.minus(held, one.unused).detach());
  return true;
}

/** Undoes `subtract`, starting with the last return. */
METE_NOINLINE void Ledger::restore(std::span<Return> subtracted) {
  for (auto one = subtracted.rbegin(); one != subtracted.rend(); ++one) {
    if (one->wasPending) {
      holdings_.add(one->agent, one->client, one->heldBefore);
      values_.drop(one->heldBefore);
      continue;
    }

    Value& held = holdings_.value(one->agent, holdings_.find(one->agent, one->client));
    values_.drop(std::exchange(held, one->heldBefore));
  }
}

void Ledger::removeIfEmpty(int client, int agent) {
  const int place = holdings_.find(agent, client);
  if (place >= 0 && holdings_.value(agent, place) == EMPTY) holdings_.remove(agent, place);
}

/** Frees resources that were subtracted from a client's holding. */
void Ledger::freeSubtracted(int client, int agent, Value released) {
  const int flags = count(client, agent, released, -1, 0);
  if (overcommitted.has(agent)) return uncounted_.push_back(agent);

  const ValueRef freed = (flags & LotFlag::SHARED) == 0 ? values_.keep(released) : values_.nonShared(released);
  setFree(agent, values_.plus(free(agent).get(), freed.get()));
}

/**
 * Recomputes the free resources of the overcommitted agents that had a release. The released resources cannot simply be
 * added, because such an agent may no longer have them. This comes last, or later returns would be freed twice.
 */
void Ledger::recountReleased() {
  for (; !uncounted_.empty(); uncounted_.pop_back()) recount(uncounted_.back());
}

/** Computes what is free from the total and the holdings. */
METE_NOINLINE void Ledger::recount(int agent) {
  ValueRef rest = values_.keep(totals_[agent]);
  overcommitted.remove(agent);

  // Subtract one holding at a time. In a sum of several holdings, a port that is held twice would count only once.
  for (int place = 0; place < holdings_.count(agent); place++) {
    rest = without(agent, rest.get(), holdings_.value(agent, place));
  }
  setFree(agent, std::move(rest));
}

/**
 * Adds a value to the client's allocation in the sorters and in quota, or subtracts it if `sign` is -1. Returns the
 * union of the flags of the value's lots.
 */
int Ledger::count(int client, int agent, Value value, double sign, double grants) {
  const int flags = agents_.sum(agent, value, sign, amounts_, governed_);
  const Client& c = roles_.clients[client];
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

/**
 * Returns `free` minus `held`, and marks the agent as overcommitted if `free` does not contain `held`. Shared lots are
 * not subtracted.
 */
ValueRef Ledger::without(int agent, Value free, Value held) {
  const ValueRef taken = values_.nonShared(held);
  if (!values_.contains(free, taken.get())) overcommitted.add(agent);
  return values_.minus(free, taken.get());
}

/** Sets the agent's free resources, and offers those that are not withheld. */
void Ledger::setFree(int agent, ValueRef free) {
  Withheld* withheld = withheldOn(agent);
  if (withheld == nullptr) return agents_.setAvailable(agent, std::move(free));

  ValueRef offered = values_.minus(free.get(), withheld->wanted.get());

  // Drop the old value first, so that the new one can reuse its cells, as in the twin.
  withheld->kept = {};
  withheld->kept = values_.minus(free.get(), offered.get());
  agents_.setAvailable(agent, std::move(offered));
}

Ledger::Withheld* Ledger::withheldOn(int agent) {
  if (withheld_.empty()) return nullptr;

  const auto found = withheld_.find(agent);
  return found == withheld_.end() ? nullptr : &found->second;
}

}  // namespace mete
