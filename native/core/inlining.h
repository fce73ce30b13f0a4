/**
 * Inlining hints, for compilers that support them. Without the hints, the compiler stops inlining before it reaches the
 * hot paths.
 */
#pragma once

#if defined(__GNUC__) || defined(__clang__)
/** Inlines all calls within a function. */
#define METE_FLATTEN [[gnu::flatten]]
/** Prevents the inlining of a function that is rarely called. */
#define METE_NOINLINE [[gnu::noinline]]
#else
#define METE_FLATTEN
#define METE_NOINLINE
#endif
