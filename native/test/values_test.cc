/** Blocks, packed lots and values. */
#include "core/values.h"

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "core/block_arena.h"
#include "core/mix32.h"
#include "core/packed_lots.h"
#include "test/sample_values.h"

namespace mete {
namespace {

TEST(BlockArena, ReusesABlockForItsSizeClassOnly) {
  BlockArena<int32_t> arena;
  const int32_t first = arena.take(5);
  const int32_t second = arena.take(8);
  EXPECT_EQ(arena.size(), 16U);

  arena.giveBack(first, 5);
  arena.giveBack(second, 8);
  EXPECT_EQ(arena.take(9), 16);
  EXPECT_EQ(arena.take(4), 32);
  EXPECT_EQ(arena.take(6), second);
  EXPECT_EQ(arena.take(7), first);
  EXPECT_EQ(arena.size(), 36U);
}

TEST(BlockArena, BlocksKeepTheirCellsWhileOthersComeAndGo) {
  BlockArena<double> arena;
  std::vector<std::pair<int32_t, size_t>> blocks(50);
  for (uint32_t step = 0; step < 5000; step++) {
    const size_t owner = mix32(step) % blocks.size();
    auto& [block, count] = blocks[owner];
    for (size_t at = 0; at < count; at++) ASSERT_EQ(arena.cells()[block + at], static_cast<double>(owner)) << step;
    if (count > 0) arena.giveBack(block, count);

    count = 1 + mix32(~step) % 32;
    block = arena.take(count);
    for (size_t at = 0; at < count; at++) arena.cells()[block + at] = static_cast<double>(owner);
  }
  EXPECT_LT(arena.size(), blocks.size() * 72) << "no size class needs more blocks than there are owners";
}

constexpr int ITEMS = 7;
constexpr double LAST_ITEM = 9007199254740991.0;

/** The lot with the item `first + i` for each bit i; no numbers if it is empty. */
Numbers lotOfBits(unsigned bits, double first) {
  if (bits == 0) return {};

  Numbers lot = {9, 0};
  for (int i = 0; i < ITEMS; i++) {
    if ((bits >> i & 1) == 0) continue;
    if (i == 0 || (bits >> (i - 1) & 1) == 0) lot.insert(lot.end(), 2, first + i);
    lot.back() = first + i;
  }
  lot[1] = 2 - static_cast<double>(lot.size());
  return lot;
}

TEST(PackedLots, RangesAreSetsOfItemsUpToTheLastSafeInteger) {
  for (const double first : {0.0, LAST_ITEM - ITEMS + 1}) {
    for (unsigned a = 1; a < 1U << ITEMS; a++) {
      for (unsigned b = 1; b < 1U << ITEMS; b++) {
        const Numbers left = lotOfBits(a, first);
        const Numbers right = lotOfBits(b, first);
        Numbers out(left.size() + right.size());
        ASSERT_EQ(Numbers(out.data(), addLots(left.data(), right.data(), out.data())), lotOfBits(a | b, first));
        ASSERT_EQ(Numbers(out.data(), subtractLots(left.data(), right.data(), out.data())), lotOfBits(a & ~b, first));
        ASSERT_EQ(containsLot(left.data(), right.data()), (b & ~a) == 0) << a << ' ' << b;
      }
    }
  }
}

TEST(PackedLots, AreMeasuredAndCopied) {
  const Numbers lots = {4, -4, 1, 5, 8, 8, 0, 700};
  Numbers out(lots.size());
  EXPECT_EQ(countItems(lots.data()), 6);
  EXPECT_EQ(lotEnd(lots.data()), &lots[6]);
  EXPECT_EQ(copyLot(&lots[6], copyLot(lots.data(), out.data())), out.data() + out.size());
  EXPECT_EQ(out, lots);
}

using ValueStoreTest = SampleValues;

TEST_F(ValueStoreTest, AddsAndSubtractsLotByLot) {
  const Value a = make({CPUS, 4, PORTS, -2, 1, 9, DISK, 2});
  const Value b = make({CPUS, 5, MEM, 7, PORTS, -4, 3, 3, 10, 12, DISK, 1});
  EXPECT_EQ(lotsOf(values.plus(a, b)), (Numbers{CPUS, 9, MEM, 7, PORTS, -2, 1, 12, DISK, 3}));
  EXPECT_EQ(lotsOf(values.minus(a, b)), (Numbers{PORTS, -4, 1, 2, 4, 9, DISK, 1}));
  EXPECT_EQ(lotsOf(values.minus(b, a)), (Numbers{CPUS, 1, MEM, 7, PORTS, -2, 10, 12}));
  EXPECT_EQ(values.minus(a, make(lotsOf(a))).detach(), EMPTY);
}

TEST_F(ValueStoreTest, ContainsSmallerValues) {
  const Value whole = make({CPUS, 3, RESERVED_MEM, 50, PORTS, -4, 1, 5, 8, 9, DISK, 1});
  EXPECT_TRUE(values.contains(whole, whole));
  EXPECT_TRUE(values.contains(whole, EMPTY));
  EXPECT_TRUE(values.contains(whole, make({CPUS, 2, RESERVED_MEM, 50, PORTS, -4, 2, 3, 8, 8, DISK, 1})));
  EXPECT_FALSE(values.contains(EMPTY, whole));
  EXPECT_FALSE(values.contains(whole, make({CPUS, 4})));
  EXPECT_FALSE(values.contains(whole, make({RESERVED_MEM, 51})));
  EXPECT_FALSE(values.contains(whole, make({PORTS, -2, 4, 6})));
  EXPECT_FALSE(values.contains(whole, make({MEM, 1}))) << "a reserved lot is another resource";
  EXPECT_FALSE(values.contains(whole, make({DISK, 2}))) << "indivisible lots are matched one by one";
}

TEST_F(ValueStoreTest, VariantsCombineButAreNotTheSame) {
  const Value volume = make({VOLUME, 1});
  const Value mounted = make({MOUNTED_VOLUME, 1});
  EXPECT_TRUE(values.contains(volume, mounted));
  EXPECT_FALSE(values.isSame(volume, mounted));
  EXPECT_TRUE(values.isSame(volume, make({VOLUME, 1})));
  EXPECT_FALSE(values.isSame(volume, EMPTY));
  EXPECT_EQ(lotsOf(values.plus(mounted, volume)), (Numbers{MOUNTED_VOLUME, 2}));
  EXPECT_EQ(values.minus(volume, mounted).detach(), EMPTY);
}

TEST_F(ValueStoreTest, SumsScalarsWithoutSharedLots) {
  const Value value = make({CPUS, 3, RESERVED_MEM, 5, PORTS, -2, 1, 9, DISK, 2, VOLUME, 1});
  Numbers all(2), governed(2);
  const int flags = values.sum(value, -1, all, governed);
  EXPECT_EQ(flags, LotFlag::RESERVED | LotFlag::NON_SCALAR | LotFlag::INDIVISIBLE | LotFlag::SHARED);
  EXPECT_EQ(all, (Numbers{-3, -25}));
  EXPECT_EQ(governed, (Numbers{-3, -20}));
  EXPECT_EQ(lotsOf(values.nonShared(value)), (Numbers{CPUS, 3, RESERVED_MEM, 5, PORTS, -2, 1, 9, DISK, 2}));
}

TEST_F(ValueStoreTest, AnEqualValueIsSharedOnlyWhileItExists) {
  const Value first = make({CPUS, 1});
  EXPECT_EQ(make({CPUS, 1}), first);
  values.drop(first);
  values.drop(first);

  const Value heir = make({CPUS, 2});
  EXPECT_EQ(lotsOf(make({CPUS, 1})), (Numbers{CPUS, 1}));
  EXPECT_EQ(lotsOf(heir), (Numbers{CPUS, 2}));
  EXPECT_EQ(values.count(), 2U);
}

TEST_F(ValueStoreTest, LongValuesMayDifferInTheirLastNumber) {
  Numbers lots = {PORTS, -40};
  for (int i = 0; i < 40; i++) lots.push_back(3 * i);
  const Value first = make(lots);
  lots.back()++;
  const Value second = make(lots);
  EXPECT_FALSE(values.isSame(first, second));
  EXPECT_NE(lotsOf(first), lotsOf(second));
}

TEST_F(ValueStoreTest, TheLastReferenceFreesAValue) {
  const Value value = make({CPUS, 1});
  const size_t cells = values.cellCount();
  values.setMark(value, 7);
  EXPECT_EQ(values.plus(value, EMPTY).detach(), value);
  values.drop(value);
  EXPECT_EQ(values.count(), 1U);
  values.drop(value);
  EXPECT_EQ(values.count(), 0U);

  EXPECT_EQ(values.mark(make({MEM, 2})), -1);
  EXPECT_EQ(values.cellCount(), cells);
}

TEST_F(ValueStoreTest, AHandleDropsItsReferenceOnce) {
  {
    ValueRef first = makeRef({CPUS, 1});
    ValueRef moved = std::move(first);
    const ValueRef second = values.keep(moved.get());
    moved = makeRef({CPUS, 2});
    EXPECT_EQ(lotsOf(second), (Numbers{CPUS, 1}));
    EXPECT_EQ(values.count(), 2U);

    moved = {};
    EXPECT_EQ(values.count(), 1U);
  }
  EXPECT_EQ(values.count(), 0U);

  Value cell = make({CPUS, 1});
  values.assign(cell, values.plus(cell, cell));
  EXPECT_EQ(lotsOf(cell), (Numbers{CPUS, 2}));
  EXPECT_EQ(values.count(), 1U);
}

}  // namespace
}  // namespace mete
