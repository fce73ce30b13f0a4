/** Holdings, the ledger and returns. */
#include "core/ledger.h"

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "core/holdings.h"
#include "core/mix32.h"
#include "core/staged_returns.h"
#include "test/sample_values.h"

namespace mete {
namespace {

using HoldingsTest = SampleValues;

TEST_F(HoldingsTest, KeepsListsInOrderWhileTheyGrowAndShrink) {
  HoldingTable& holdings = tables.holdings;
  holdings.reserve(3);
  std::vector<std::pair<int, Value>> lists[3];
  std::vector<int> agentCounts(40);
  for (uint32_t step = 0; step < 3000; step++) {
    const int agent = static_cast<int>(step % 3);
    const int client = static_cast<int>(mix32(step) % (2 << 2 * agent));
    auto& list = lists[agent];
    const int place = holdings.find(agent, client);
    agentCounts[client] += place < 0 ? 1 : -1;
    if (place < 0) {
      const ValueRef value = makeRef({CPUS, 1.0 + step});
      holdings.add(agent, client, value.get());
      list.emplace_back(client, value.get());
    } else {
      ASSERT_EQ(list[place].first, client);
      holdings.remove(agent, place);
      list.erase(list.begin() + place);
    }

    ASSERT_EQ(holdings.agentCount(client), agentCounts[client]);
    ASSERT_EQ(holdings.count(agent), static_cast<int>(list.size()));
    for (int at = 0; at < holdings.count(agent); at++) {
      ASSERT_EQ(std::pair(holdings.client(agent, at), holdings.value(agent, at)), list[at]) << step;
    }
  }
  EXPECT_EQ(holdings.agentCount(100000), 0);
}

TEST_F(HoldingsTest, EachReadingSeesAPendingGrant) {
  HoldingTable& holdings = tables.holdings;
  holdings.reserve(3);
  for (int agent = 0; agent < 3; agent++) holdings.add(agent, 7, makeRef({CPUS, 1}).get());
  EXPECT_EQ(holdings.pending(0, 6), EMPTY);
  EXPECT_EQ(lotsOf(holdings.pending(0, 7)), (Numbers{CPUS, 1}));

  EXPECT_EQ(holdings.count(0), 1);
  EXPECT_EQ(holdings.find(1, 7), 0);
  holdings.add(1, 7, makeRef({CPUS, 2}).get());
  EXPECT_EQ(holdings.agentCount(7), 3);
  EXPECT_EQ(lotsOf(holdings.value(1, 0)), (Numbers{CPUS, 3}));
  EXPECT_EQ(holdings.pending(1, 7), EMPTY);
}

/** Clients 0 and 1 in one role, and agent 0 with `TOTAL`. */
class LedgerTest : public SampleValues {
 protected:
  static constexpr int ROLE_NODE = 1;
  const Numbers TOTAL = {CPUS, 8, PORTS, -2, 1, 9};

  LedgerTest() {
    tables.forest.addNode(0, -1, 0, NodeState::INTERNAL, 1);
    tables.forest.addNode(ROLE_NODE, 0, 0, NodeState::ACTIVE, 1);
    tables.forest.addNode(2, -1, 0, NodeState::INTERNAL, 1);
    tables.roles.minimums.emplace_back();
    tables.roles.setRole(0, ROLE_NODE, 2, -1, 0);
    for (int client = 0; client < 2; client++) {
      tables.forest.addNode(3 + client, 2, client, NodeState::ACTIVE, 1);
      tables.roles.setClient(client, 3 + client, 0, 0, 0, 0, -1);
    }

    agents.setAgent(0, 1, true, 0);
    ledger.reserve();
    tables.refusals.reserve(1);
    setTotal(TOTAL);
  }

  void setTotal(const Numbers& lots) { ledger.setTotal(0, makeRef(lots).get()); }

  void hold(int client, const Numbers& lots) { ledger.hold(client, 0, makeRef(lots).get(), 1); }

  Numbers freeLots() { return lotsOf(ledger.free(0)); }

  Numbers heldBy(int client) {
    const int place = tables.holdings.find(0, client);
    return place < 0 ? Numbers{} : lotsOf(tables.holdings.value(0, place));
  }

  Numbers countedForRole() {
    return Numbers(tables.forest.allocation(ROLE_NODE), tables.forest.allocation(ROLE_NODE) + 2);
  }

  /** Removing the agent must free every value, and undo all counts. */
  void TearDown() override {
    ledger.removeAgent(0);
    EXPECT_EQ(values.count(), 0U);
    EXPECT_EQ(countedForRole(), (Numbers{0, 0}));
    EXPECT_EQ(tables.roles.consumed[0], 0);
    EXPECT_EQ(agents.headroom, (Numbers{0, 0}));
  }

  Ledger& ledger = tables.ledger;
};

TEST_F(LedgerTest, WhatIsHeldIsCountedAndNotFree) {
  hold(0, {CPUS, 2, PORTS, -2, 3, 3});
  hold(1, {CPUS, 1});
  hold(0, {PORTS, -2, 4, 4});
  EXPECT_EQ(heldBy(0), (Numbers{CPUS, 2, PORTS, -2, 3, 4}));
  EXPECT_EQ(freeLots(), (Numbers{CPUS, 5, PORTS, -4, 1, 2, 5, 9}));
  EXPECT_EQ(countedForRole(), (Numbers{3, 0}));
  EXPECT_EQ(tables.roles.consumed[0], 3);

  EXPECT_TRUE(ledger.releaseHolding(0, 0));
  EXPECT_FALSE(ledger.releaseHolding(0, 0));
  EXPECT_EQ(freeLots(), (Numbers{CPUS, 7, PORTS, -2, 1, 9}));
}

TEST_F(LedgerTest, GrantsAreCountedInTheSortersAndInQuota) {
  ledger.grant(0, 0, makeRef({CPUS, 3, PORTS, -2, 1, 1}).get());
  EXPECT_EQ(freeLots(), (Numbers{CPUS, 5, PORTS, -2, 2, 9}));
  EXPECT_EQ(countedForRole(), (Numbers{3, 0}));
  EXPECT_EQ(tables.roles.consumed[0], 3);

  ledger.grantAll(1, 0);
  EXPECT_EQ(heldBy(1), (Numbers{CPUS, 5, PORTS, -2, 2, 9}));
  EXPECT_EQ(freeLots(), Numbers{});
  EXPECT_EQ(countedForRole(), (Numbers{8, 0}));
  EXPECT_EQ(tables.roles.consumed[0], 8);
}

TEST_F(LedgerTest, SharedLotsStayFreeAndCountOnce) {
  setTotal({VOLUME, 1});
  hold(0, {VOLUME, 2});
  hold(1, {MOUNTED_VOLUME, 1});
  ledger.releaseHolding(0, 0);
  EXPECT_EQ(freeLots(), (Numbers{VOLUME, 1}));
  EXPECT_EQ(countedForRole(), (Numbers{0, 50}));
  EXPECT_FALSE(ledger.overcommitted.has(0));
}

TEST_F(LedgerTest, AShrunkAgentGetsBackOnlyWhatItHas) {
  hold(0, {CPUS, 6, PORTS, -2, 9, 9});
  hold(1, {CPUS, 1});
  setTotal({CPUS, 4});
  EXPECT_TRUE(ledger.overcommitted.has(0));
  EXPECT_EQ(freeLots(), Numbers{});

  ledger.releaseHolding(0, 0);
  EXPECT_FALSE(ledger.overcommitted.has(0));
  EXPECT_EQ(freeLots(), (Numbers{CPUS, 3}));
}

TEST_F(LedgerTest, APortThatIsHeldTwiceIsFreeAfterBothReleases) {
  hold(0, {PORTS, -2, 1, 1});
  hold(1, {PORTS, -2, 1, 1});
  EXPECT_TRUE(ledger.overcommitted.has(0));
  ledger.releaseHolding(0, 0);
  EXPECT_EQ(freeLots(), (Numbers{CPUS, 8, PORTS, -2, 2, 9}));
  ledger.releaseHolding(1, 0);
  EXPECT_EQ(freeLots(), TOTAL);
}

TEST_F(LedgerTest, WhatIsWithheldIsFreeButNotOffered) {
  hold(0, {CPUS, 6});
  ledger.withhold(0, makeRef({CPUS, 5}).get());
  EXPECT_EQ(freeLots(), (Numbers{CPUS, 2, PORTS, -2, 1, 9}));
  EXPECT_EQ(lotsOf(agents.available(0)), (Numbers{PORTS, -2, 1, 9}));

  ledger.releaseHolding(0, 0);
  EXPECT_EQ(freeLots(), TOTAL);
  EXPECT_EQ(lotsOf(agents.available(0)), (Numbers{CPUS, 3, PORTS, -2, 1, 9}));
}

TEST_F(LedgerTest, UnclaimedHoldingsCountForNobody) {
  for (int i = 0; i < 2; i++) ledger.addUnclaimed(0, makeRef({CPUS, 3}).get());
  hold(0, {CPUS, 1});
  EXPECT_EQ(freeLots(), (Numbers{CPUS, 1, PORTS, -2, 1, 9}));
  EXPECT_EQ(countedForRole(), (Numbers{1, 0}));

  ledger.dropUnclaimed(0);
  EXPECT_EQ(freeLots(), (Numbers{CPUS, 7, PORTS, -2, 1, 9}));
}

/** Client 0 holds the whole agent. */
class ReturnsTest : public LedgerTest {
 protected:
  ReturnsTest() { hold(0, TOTAL); }

  void stageReturn(int client, const Numbers& lots, bool isDeclined = false) {
    returns.stageValue(makeRef(lots));
    returns.stageReturn(client, 0, returns.valueCount() - 1, isDeclined);
  }

  void stageUse(int number, const Numbers& lots) {
    returns.stageValue(makeRef(lots));
    returns.stageUse(number, returns.valueCount() - 1);
  }

  Numbers finish(bool isCheck = false) {
    returns.finish(isCheck);
    return Numbers(tables.output.numbers.begin(), tables.output.numbers.end());
  }

  void expectNoChange() {
    EXPECT_EQ(heldBy(0), TOTAL);
    EXPECT_EQ(freeLots(), Numbers{});
    EXPECT_EQ(tables.refusals.count(0), 0);
    EXPECT_EQ(returns.count() + returns.valueCount(), 0);
  }

  StagedReturns returns{tables};
};

TEST_F(ReturnsTest, TheUnusedPartIsReleasedAndFiltered) {
  stageReturn(0, TOTAL, true);
  stageUse(0, {CPUS, 1, PORTS, -2, 1, 1});
  stageUse(0, {CPUS, 2, PORTS, -2, 9, 9});
  EXPECT_EQ(finish(), (Numbers{ReleaseVerdict::VALID, 1, 0}));
  EXPECT_EQ(heldBy(0), (Numbers{CPUS, 3, PORTS, -4, 1, 1, 9, 9}));
  EXPECT_EQ(freeLots(), (Numbers{CPUS, 5, PORTS, -2, 2, 8}));
  EXPECT_EQ(lotsOf(tables.refusals.value(0, 0)), freeLots());
  tables.refusals.endFilter(0, 0);
}

TEST_F(ReturnsTest, APendingGrantStaysHeldIfALaterReturnFails) {
  ASSERT_NE(tables.holdings.pending(0, 0), EMPTY);
  for (int i = 0; i < 2; i++) stageReturn(0, TOTAL, true);
  EXPECT_EQ(finish(), (Numbers{ReleaseVerdict::NOT_HELD, 1}));
  expectNoChange();
}

TEST_F(ReturnsTest, SeveralReturnsEmptyAHolding) {
  stageReturn(0, {CPUS, 8});
  stageReturn(0, {PORTS, -2, 1, 9});
  EXPECT_EQ(finish(), (Numbers{ReleaseVerdict::VALID, 2, -1, -1}));
  EXPECT_EQ(tables.holdings.count(0), 0);
  EXPECT_EQ(freeLots(), TOTAL);
}

TEST_F(ReturnsTest, SeveralReturnsOnAShrunkAgentAreFreedOnce) {
  setTotal({CPUS, 6, PORTS, -2, 1, 9});
  for (int i = 0; i < 2; i++) stageReturn(0, {CPUS, 3});
  EXPECT_EQ(finish(), (Numbers{ReleaseVerdict::VALID, 2, -1, -1}));
  EXPECT_EQ(freeLots(), (Numbers{CPUS, 4}));
  EXPECT_FALSE(ledger.overcommitted.has(0));
}

TEST_F(ReturnsTest, AReturnThatIsUsedUpGetsNoFilter) {
  stageReturn(0, TOTAL, true);
  stageUse(0, TOTAL);
  EXPECT_EQ(finish(), (Numbers{ReleaseVerdict::VALID, 1, -1}));
  expectNoChange();
}

TEST_F(ReturnsTest, ACheckOrARejectionChangesNothing) {
  stageReturn(0, TOTAL, true);
  EXPECT_EQ(finish(true), (Numbers{ReleaseVerdict::VALID, 1}));
  expectNoChange();

  for (int i = 0; i < 3; i++) stageReturn(0, {CPUS, 3}, true);
  EXPECT_EQ(finish(), (Numbers{ReleaseVerdict::NOT_HELD, 2}));
  expectNoChange();

  stageReturn(1, {CPUS, 1});
  EXPECT_EQ(finish(), (Numbers{ReleaseVerdict::NOT_HELD, 0}));
  expectNoChange();

  stageReturn(0, TOTAL, true);
  for (int i = 0; i < 3; i++) stageUse(0, {PORTS, -2, 5, 5});
  EXPECT_EQ(finish(), (Numbers{ReleaseVerdict::MISFIT, 1}));
  expectNoChange();
}

}  // namespace
}  // namespace mete
