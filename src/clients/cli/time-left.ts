/** The time that a long run still needs, for its line of progress. */

/** Before this time and this share of the work, the pace says little. */
const MIN_ELAPSED_MS = 1000;
const MIN_DONE_SHARE = 0.01;

/** `40 s`, `3 min`. */
export function roughTime(ms: number): string {
  const seconds = Math.max(1, Math.ceil(ms / 1000));
  return seconds < 100 ? `${seconds} s` : `${Math.round(seconds / 60)} min`;
}

/** `, about 40 s left` if the rest goes at the pace so far; '' while that is unknown. */
export function timeLeftText(elapsedMs: number, doneShare: number): string {
  if (elapsedMs < MIN_ELAPSED_MS || !(doneShare >= MIN_DONE_SHARE && doneShare < 1)) return '';
  return `, about ${roughTime((elapsedMs * (1 - doneShare)) / doneShare)} left`;
}

/** Returns the progress of `count` similar runs, from the index of the current one and the share of it that is done. */
export function startRuns(count: number): (index: number, share: number) => string {
  const startMs = performance.now();
  return (index, share) => {
    const left = timeLeftText(performance.now() - startMs, (index + Math.min(1, share)) / count);
    return `run ${index + 1} of ${count}${left}`;
  };
}
