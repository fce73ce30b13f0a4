/** The hidden file beside a log that says how many of its bytes were rotated away. */
import { basename, dirname, join } from 'node:path';

/** The path of the hidden file of a log. */
export function rotationNotes(log: string): string {
  return join(dirname(log), `.${basename(log)}-rotated`);
}

/** The number in a hidden file; 0 if it has none. */
export function parseRotation(text: string): number {
  return Number(/^\d{1,15}(?=\n)/.exec(text)?.[0] ?? 0);
}
