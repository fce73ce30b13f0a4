/** Wall time, and the CPU time of all threads. */

export interface Elapsed {
  readonly wallMs: number;
  readonly cpuMs: number;
}

/** Returns a function that reads the times since now. */
export function stopwatch(): () => Elapsed {
  const [startMs, startCpu] = [performance.now(), process.cpuUsage()];
  return () => {
    const { user, system } = process.cpuUsage(startCpu);
    return { wallMs: performance.now() - startMs, cpuMs: (user + system) / 1000 };
  };
}
