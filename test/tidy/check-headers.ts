/** Requires a comment at the start of each file. */
import type { Violation, TextFile } from './sources.js';

/** Files that do not start with a comment of at least one sentence. */
export function checkFirstParagraphs(files: readonly TextFile[]): Violation[] {
  return files.flatMap(({ path, text }) => {
    const start = text.replace(/^#!.*\n/, '');
    const comment = /^\s*\/\*\*?([^]*?)\*\/|^\s*((?:\/\/[^\n]*\n)+)/.exec(start);
    const words = (comment?.[1] ?? comment?.[2] ?? '').match(/[A-Za-z]{2,}/g) ?? [];
    return words.length >= 4 ? [] : [{ path, line: 1, reason: 'does not start with a comment that says what it is' }];
  });
}
