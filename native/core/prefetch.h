/** Asks the processor to load memory that will be needed soon. It does nothing if the compiler has no such hint. */
#pragma once

#include <cstddef>
#include <span>

namespace mete {

inline void prefetch([[maybe_unused]] const void* address) {
#if defined(__GNUC__) || defined(__clang__)
  __builtin_prefetch(address);
  // Without this statement, GCC removes calls of functions that only prefetch.
  asm volatile("");
#endif
}

/**
 * Prefetches for a loop over items whose data is scattered, and which has reached the item `at`. The three functions
 * are called in order for each later item, a few turns apart, so each can read what the previous one has loaded.
 */
template <typename Item>
void prefetchInTurns(std::span<const Item> items, size_t at, auto first, auto second, auto third) {
  constexpr size_t APART = 4;
  const size_t end = items.size();
  if (at == 0) {
    for (size_t early = 0; early < end && early < 3 * APART; early++) first(items[early]);
    for (size_t early = 0; early < end && early < 2 * APART; early++) second(items[early]);
    for (size_t early = 0; early < end && early < APART; early++) third(items[early]);
  }

  if (at + 3 * APART < end) first(items[at + 3 * APART]);
  if (at + 2 * APART < end) second(items[at + 2 * APART]);
  if (at + APART < end) third(items[at + APART]);
}

}  // namespace mete
