/** Detects when a program has started, by the file with its output. */
import { statSync } from 'node:fs';

export function hasOutput(path: string): boolean {
  return (statSync(path, { throwIfNoEntry: false })?.size ?? 0) > 0;
}

/** Milliseconds since 1970; the kernel counts some at a time. */
export function writtenMs(path: string): number {
  return statSync(path).mtimeMs;
}
