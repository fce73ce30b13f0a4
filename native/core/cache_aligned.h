/**
 * Vectors for tables that are read in random order. Each vector starts on a cache line, so that an entry spans as few
 * lines as possible. Large vectors ask Linux for huge pages, because with small pages most reads would also miss the
 * TLB.
 */
#pragma once

#include <cstddef>
#include <new>
#include <vector>

#ifdef __linux__
#include <sys/mman.h>
#endif

namespace mete {

/** The size of a cache line on most processors. */
inline constexpr size_t CACHE_LINE = 64;
inline constexpr size_t HUGE_PAGE = size_t{2} << 20;

template <typename T>
struct CacheAligned {
  using value_type = T;

  CacheAligned() = default;
  template <typename U>
  CacheAligned(const CacheAligned<U>&) {}

  static size_t alignmentOf(size_t count) { return count * sizeof(T) < HUGE_PAGE ? CACHE_LINE : HUGE_PAGE; }

  T* allocate(size_t count) {
    void* first = ::operator new(count * sizeof(T), std::align_val_t(alignmentOf(count)));
#ifdef MADV_HUGEPAGE
    // A failure is ignored, because the vector also works with small pages.
    if (alignmentOf(count) == HUGE_PAGE) madvise(first, count * sizeof(T), MADV_HUGEPAGE);
#endif
    return static_cast<T*>(first);
  }

  void deallocate(T* first, size_t count) { ::operator delete(first, std::align_val_t(alignmentOf(count))); }

  template <typename U>
  bool operator==(const CacheAligned<U>&) const {
    return true;
  }
};

template <typename T>
using AlignedVector = std::vector<T, CacheAligned<T>>;

}  // namespace mete
