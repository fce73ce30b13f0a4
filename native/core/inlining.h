/** Hints for the compiler, where it can express them. Left alone, it stops inlining before it reaches the hot paths. */
#pragma once

#if defined(__GNUC__) || defined(__clang__)
/** Inlines all calls within a function. */
#define METE_FLATTEN [[gnu::flatten]]
/** Keeps a rare path out of its callers. */
#define METE_NOINLINE [[gnu::noinline]]
#else
#define METE_FLATTEN
#define METE_NOINLINE
#endif
