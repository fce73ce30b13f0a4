/** Lets mete's own code see the agent's files, which file-hooks.ts hides. Several bundles have it, so the flag is global. */
const FLAG = Symbol.for('mete.realPaths');
const flags = globalThis as { [FLAG]?: boolean };

export function usesRealPaths(): boolean {
  return flags[FLAG] === true;
}

/** `use` must be synchronous. */
export function withRealPaths<T>(use: () => T): T {
  const before = usesRealPaths();
  flags[FLAG] = true;
  try {
    return use();
  } finally {
    flags[FLAG] = before;
  }
}
