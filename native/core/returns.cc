/** A release has two passes. The first subtracts each return from its holding, and the second frees the resources. */
#include "core/returns.h"

#include "core/inlining.h"
#include "core/opcodes.h"

namespace mete {

namespace {

/**
 * The data of a return is prefetched in three steps, this many returns apart, and in a last one just before its turn.
 * Each step reads what the previous step has loaded.
 */
constexpr size_t RETURNS_APART = 4;

/**
 * The data of up to this many returns stays in the cache between the two passes, so the second needs no prefetching.
 */
constexpr size_t CACHED_RETURNS = 1024;

}  // namespace

void Returns::stageUse(int number, int position) {
  ValueStore& values = tables_.values;
  const Value unused = returns_[number].unused;
  const Value used = staged_[position];
  if (misfit_ < 0 && !values.contains(unused, used)) misfit_ = useCount_;

  returns_[number].unused = values.minus(unused, used);
  values.drop(unused);
  useCount_++;
}

METE_FLATTEN void Returns::finish(bool isCheck) {
  Output& output = tables_.output;
  size_t valid = subtractAll();

  output.clear();
  if (valid < returns_.size()) {
    output.pushPair(ReleaseVerdict::NOT_HELD, static_cast<double>(valid));
  } else if (misfit_ >= 0) {
    output.pushPair(ReleaseVerdict::MISFIT, misfit_);
  } else {
    output.pushPair(ReleaseVerdict::VALID, count());
  }

  if (isCheck || valid < returns_.size() || misfit_ >= 0) {
    while (valid > 0) restore(returns_[--valid]);
  } else {
    releaseAll();
  }
  clear();
}

void Returns::prefetchLists(const Return& one) const {
  tables_.holdings.prefetchList(one.agent);
  tables_.agents.prefetchAgent(one.agent);
  tables_.values.prefetchValue(one.unused);
  tables_.roles.prefetchClient(one.client);
  if (one.isDeclined) tables_.refusals.prefetchList(one.agent);
}

void Returns::prefetchEntries(const Return& one) const {
  tables_.holdings.prefetchEntries(one.agent);
  tables_.agents.prefetchValue(one.agent);
  tables_.forest.prefetchNode(tables_.roles.clients[one.client].node);
  if (one.isDeclined) tables_.refusals.prefetchEntries(one.agent);

  // If an offer of the whole agent returns unused, the agent's amounts do not change and need no prefetching.
  if (!tables_.agents.agents[one.agent].taken || one.unused != one.offered) tables_.agents.prefetchColumns(one.agent);
}

void Returns::prefetchValues(const Return& one) const {
  const int place = tables_.holdings.find(one.agent, one.client);
  if (place >= 0) tables_.values.prefetchValue(tables_.holdings.value(one.agent, place));
  if (one.isDeclined) tables_.refusals.prefetchNewest(one.agent);
}

void Returns::prefetchClients(const Return& one) const {
  if (one.isDeclined) tables_.refusals.prefetchNewestMember(one.agent, one.client);
}

/**
 * Prefetches the data of later returns. Returns are on scattered agents, so each would otherwise cause several cache
 * misses.
 */
void Returns::prefetchAhead(size_t at) const {
  const size_t end = returns_.size();
  if (at == 0) {
    for (size_t first = 0; first < end && first < 3 * RETURNS_APART; first++) prefetchLists(returns_[first]);
    for (size_t first = 0; first < end && first < 2 * RETURNS_APART; first++) prefetchEntries(returns_[first]);
  }

  if (at + 3 * RETURNS_APART < end) prefetchLists(returns_[at + 3 * RETURNS_APART]);
  if (at + 2 * RETURNS_APART < end) prefetchEntries(returns_[at + 2 * RETURNS_APART]);
  if (at + RETURNS_APART < end) prefetchValues(returns_[at + RETURNS_APART]);
  if (at + 1 < end) prefetchClients(returns_[at + 1]);
}

/**
 * Subtracts the returns from their holdings, and stops at the first one that its client does not hold. The result is
 * the number of subtracted returns.
 */
size_t Returns::subtractAll() {
  for (size_t at = 0; at < returns_.size(); at++) {
    prefetchAhead(at);
    if (!subtract(returns_[at])) return at;
  }
  return returns_.size();
}

void Returns::releaseAll() {
  for (size_t at = 0; at < returns_.size(); at++) {
    if (returns_.size() > CACHED_RETURNS) prefetchAhead(at);
    tables_.output.push(release(returns_[at]));
  }
  tables_.ledger.finishReleases();
}

/**
 * Subtracts a return from the client's holding, and saves the old holding for `restore`. Returns false if the client
 * does not hold the returned resources.
 */
bool Returns::subtract(Return& one) {
  HoldingTable& holdings = tables_.holdings;
  ValueStore& values = tables_.values;
  const int place = holdings.find(one.agent, one.client);
  if (place < 0) return false;

  const Value held = holdings.value(one.agent, place);
  if (one.unused == one.offered && values.isSame(held, one.unused)) {
    // Release the holding's own value instead of the equal staged one, because other agents and filters may share it.
    values.drop(one.unused);
    one.unused = values.keep(held);
  } else if (!values.contains(held, one.offered)) {
    return false;
  }

  one.heldBefore = held;
  holdings.setValue(one.agent, place, values.minus(held, one.unused));
  return true;
}

/** Undoes `subtract`. */
METE_NOINLINE void Returns::restore(const Return& one) {
  HoldingTable& holdings = tables_.holdings;
  const int place = holdings.find(one.agent, one.client);
  tables_.values.drop(holdings.value(one.agent, place));
  holdings.setValue(one.agent, place, one.heldBefore);
}

/**
 * Frees the resources of a return that `subtract` has processed. If the client declined them, it adds a filter and
 * returns the filter's refusal; otherwise it returns -1.
 */
int Returns::release(const Return& one) {
  tables_.values.drop(one.heldBefore);
  if (one.unused == EMPTY) return -1;

  tables_.ledger.release(one.client, one.agent, one.unused);
  return one.isDeclined ? tables_.refusals.addFilter(one.client, one.agent, one.unused) : -1;
}

void Returns::clear() {
  for (; !returns_.empty(); returns_.pop_back()) tables_.values.drop(returns_.back().unused);
  for (; !staged_.empty(); staged_.pop_back()) tables_.values.drop(staged_.back());
  useCount_ = 0;
  misfit_ = -1;
}

}  // namespace mete
