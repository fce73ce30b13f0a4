/** Passes staged returns to the ledger, and adds the filters of the declined ones. */
#include "core/staged_returns.h"

#include "core/inlining.h"
#include "core/opcodes.h"
#include "core/prefetch.h"

namespace mete {

METE_FLATTEN void StagedReturns::finish(bool isCheck) {
  Output& output = tables_.output;
  output.clear();
  output.pushPair(ReleaseVerdict::VALID, count());

  Ledger& ledger = tables_.ledger;
  const int misfit = subtractUses();
  const bool mayRelease = !isCheck && misfit < 0;
  const size_t held =
      mayRelease ? ledger.release(returns_, [this](size_t at) { addFilter(at); }) : ledger.countHeld(returns_);

  if (held < returns_.size()) {
    output.numbers = {ReleaseVerdict::NOT_HELD, static_cast<double>(held)};
  } else if (misfit >= 0) {
    output.numbers = {ReleaseVerdict::MISFIT, static_cast<double>(misfit)};
  }
  clear();
}

/** Subtracts the uses from their returns. The result is the number of the first use that does not fit, or -1. */
int StagedReturns::subtractUses() {
  ValueStore& values = tables_.values;
  const auto prefetchReturn = [&](const Use& use) { prefetch(&returns_[use.number]); };
  const auto prefetchHeads = [&](const Use& use) {
    values.prefetchHead(returns_[use.number].unused);
    values.prefetchValue(use.value);
  };
  const auto prefetchLots = [&](const Use& use) { values.prefetchLots(returns_[use.number].unused); };

  for (size_t at = 0; at < uses_.size(); at++) {
    prefetchInTurns<Use>(uses_, at, prefetchReturn, prefetchHeads, prefetchLots);

    Return& one = returns_[uses_[at].number];
    if (!values.contains(one.unused, uses_[at].value)) return static_cast<int>(at);

    values.assign(one.rest, values.minus(one.unused, uses_[at].value));
    one.unused = one.rest;
  }
  return -1;
}

/** Adds a filter for the unused part of a freed return, if that is declined. Writes its refusal, or -1. */
void StagedReturns::addFilter(size_t at) {
  prefetchRefusals(at);

  Return& one = returns_[at];
  const bool isFiltered = one.isDeclined && one.unused != EMPTY;
  tables_.output.push(isFiltered ? tables_.refusals.addFilter(one.client, one.agent, one.unused) : -1);
  tables_.values.assign(one.rest, {});
}

void StagedReturns::prefetchRefusals(size_t at) const {
  const RefusalTable& refusals = tables_.refusals;
  const auto prefetchList = [&](const Return& one) {
    if (one.isDeclined) refusals.prefetchList(one.agent);
  };
  const auto prefetchEntries = [&](const Return& one) {
    if (one.isDeclined) refusals.prefetchEntries(one.agent);
  };
  const auto prefetchNewest = [&](const Return& one) {
    if (one.isDeclined) refusals.prefetchNewest(one.agent);
  };
  prefetchInTurns<Return>(returns_, at, prefetchList, prefetchEntries, prefetchNewest);

  if (at + 1 < returns_.size() && returns_[at + 1].isDeclined) {
    refusals.prefetchNewestMember(returns_[at + 1].agent, returns_[at + 1].client);
  }
}

void StagedReturns::clear() {
  for (; !returns_.empty(); returns_.pop_back()) tables_.values.drop(returns_.back().rest);
  for (; !owned_.empty(); owned_.pop_back()) tables_.values.drop(owned_.back());
  staged_.clear();
  uses_.clear();
}

}  // namespace mete
