/** The standard input of this process, to be passed on to a command. */
import { fstatSync, readFileSync } from 'node:fs';
import { isatty } from 'node:tty';

/** A process in the background that reads from its terminal is stopped. Fields 5 and 8 of /proc/PID/stat, proc(5). */
function isInForeground(): boolean {
  try {
    const fields = readFileSync('/proc/self/stat', 'latin1')
      .replace(/^.*\) /s, '')
      .split(' ');
    return fields[2] === fields[5];
  } catch {
    return false;
  }
}

async function* readInput(): AsyncGenerator<Uint8Array> {
  // The process may end although its input is still open, as that of a service.
  if ('unref' in process.stdin) process.stdin.unref();
  try {
    for await (const data of process.stdin) yield data as Uint8Array;
  } finally {
    process.stdin.destroy();
  }
}

/** Null if it is closed, a device such as /dev/null, or a terminal that others use. */
export function openInput(): AsyncIterable<Uint8Array> | null {
  try {
    const isUsable = isatty(0) ? isInForeground() : !fstatSync(0).isCharacterDevice();
    return isUsable ? readInput() : null;
  } catch {
    return null;
  }
}
