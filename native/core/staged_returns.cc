/** Passes staged returns to the ledger, and adds the filters of the declined ones. */
#include "core/staged_returns.h"

#include "core/inlining.h"
#include "core/opcodes.h"
#include "core/prefetch.h"

namespace mete {

void StagedReturns::stageUse(int number, int position) {
  ValueStore& values = tables_.values;
  Value& unused = returns_[number].unused;
  const Value used = staged_[position];
  if (misfit_ < 0 && !values.contains(unused, used)) misfit_ = useCount_;

  values.assign(unused, values.minus(unused, used));
  useCount_++;
}

METE_FLATTEN void StagedReturns::finish(bool isCheck) {
  Output& output = tables_.output;
  const bool mayRelease = !isCheck && misfit_ < 0;
  const size_t held = mayRelease ? tables_.ledger.release(returns_) : tables_.ledger.countHeld(returns_);

  output.clear();
  if (held < returns_.size()) {
    output.pushPair(ReleaseVerdict::NOT_HELD, static_cast<double>(held));
  } else if (misfit_ >= 0) {
    output.pushPair(ReleaseVerdict::MISFIT, misfit_);
  } else {
    output.pushPair(ReleaseVerdict::VALID, count());
    if (mayRelease) addFilters();
  }
  clear();
}

/** Adds a filter for the unused part of each declined return. Writes its refusal, or -1 for a return without one. */
void StagedReturns::addFilters() {
  for (size_t at = 0; at < returns_.size(); at++) {
    prefetchRefusals(at);

    const Return& one = returns_[at];
    const bool isFiltered = one.isDeclined && one.unused != EMPTY;
    tables_.output.push(isFiltered ? tables_.refusals.addFilter(one.client, one.agent, one.unused) : -1);
  }
}

void StagedReturns::prefetchRefusals(size_t at) const {
  const RefusalTable& refusals = tables_.refusals;
  const auto prefetchList = [&](const Return& one) {
    if (!one.isDeclined) return;

    refusals.prefetchList(one.agent);
    tables_.values.prefetchHead(one.unused);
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
  for (; !returns_.empty(); returns_.pop_back()) tables_.values.drop(returns_.back().unused);
  for (; !staged_.empty(); staged_.pop_back()) tables_.values.drop(staged_.back());
  useCount_ = 0;
  misfit_ = -1;
}

}  // namespace mete
