/** Vectors that begin at a cache line, so that a row of them spans as few lines as possible. */
#pragma once

#include <cstddef>
#include <new>
#include <vector>

namespace mete {

/** The size of a cache line on most processors. */
inline constexpr size_t CACHE_LINE = 64;

template <typename T>
struct CacheAligned {
  using value_type = T;

  CacheAligned() = default;
  template <typename U>
  CacheAligned(const CacheAligned<U>&) {}

  T* allocate(size_t count) { return static_cast<T*>(::operator new(count * sizeof(T), std::align_val_t(CACHE_LINE))); }
  void deallocate(T* first, size_t) { ::operator delete(first, std::align_val_t(CACHE_LINE)); }

  template <typename U>
  bool operator==(const CacheAligned<U>&) const {
    return true;
  }
};

template <typename T>
using AlignedVector = std::vector<T, CacheAligned<T>>;

}  // namespace mete
