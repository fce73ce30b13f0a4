/** Questions on a terminal, before a command changes something. */
import { createInterface } from 'node:readline';
import type { CommandContext } from './context.js';
import { CancelledError } from './report-error.js';

export function canAsk({ terminal }: CommandContext): boolean {
  return terminal.isTerminal && process.stdin.isTTY;
}

/** Whether the user agrees. Throws CancelledError. */
export async function askYesOrNo(question: string): Promise<boolean> {
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  try {
    // Ctrl-C and Ctrl-D close the reader.
    const answer = await new Promise<string | null>((resolve) => {
      lines.once('close', () => resolve(null)).question(`${question} [y/N] `, resolve);
    });
    if (answer === null) throw new CancelledError();
    return /^y(?:es)?$/i.test(answer.trim());
  } finally {
    lines.close();
  }
}
