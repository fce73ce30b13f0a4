/** Asks the processor to load memory that will be needed soon. It does nothing if the compiler has no such hint. */
#pragma once

namespace mete {

inline void prefetch([[maybe_unused]] const void* address) {
#if defined(__GNUC__) || defined(__clang__)
  __builtin_prefetch(address);
  // Without this statement, GCC removes calls of functions that only prefetch.
  asm volatile("");
#endif
}

}  // namespace mete
