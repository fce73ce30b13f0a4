/** At its exit Node restores the terminal, and aborts if that is gone. It skips descriptors that are closed. */
import { closeSync } from 'node:fs';
import { isatty } from 'node:tty';

/** For commands that handle SIGHUP, and so outlive their terminal. */
export function tolerateLostTerminal(): void {
  const terminals = [0, 1, 2].filter((descriptor) => isatty(descriptor));
  if (terminals.length === 0) return;

  process.once('exit', () => {
    for (const descriptor of terminals) if (!isatty(descriptor)) closeSync(descriptor);
  });
}
