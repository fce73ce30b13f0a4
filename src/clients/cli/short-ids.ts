/** Shortens the ids in messages. Errors use it, so it loads nothing else. */
import type { TerminalSize } from './table.js';

/** A message with short ids for a terminal, and complete ones for scripts. Names of files stay complete. */
export function withShortIds(text: string, { isTerminal }: TerminalSize): string {
  return isTerminal ? text.replace(/(?<![\w/])[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}-(?=S?\d)/g, '') : text;
}
