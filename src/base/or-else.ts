/** The result of a computation, or `fallback` if it throws: for failures that are expected, and need no report. */
export function orElse<T, F = T>(compute: () => T, fallback: F): T | F {
  try {
    return compute();
  } catch {
    return fallback;
  }
}
