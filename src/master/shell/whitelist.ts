/**
 * Watches the whitelist file: hostnames in lines or separated by commas, and comments after `#`. It is read every 5
 * seconds. If it cannot be read, the previous whitelist stays in effect. An empty file allows no host, `*` allows all.
 */
import { errorMessage } from '../../base/errors.js';
import { startInterval } from '../../base/long-timer.js';
import { decodeText } from '../../base/text-decoder.js';
import { FileThread } from '../../platform/system/file-thread.js';

const INTERVAL_MS = 5000;

/** The hosts of a whitelist; null: all. */
export function parseWhitelist(text: string): string[] | null {
  const entries = text
    .replace(/#.*/g, '')
    .split(/[\s,;]+/)
    .filter((entry) => entry !== '');
  return entries.includes('*') ? null : [...new Set(entries.map(hostnameOf))].sort();
}

/** The hostname in an entry that may have quotes and the port of an agent. */
function hostnameOf(entry: string): string {
  const host = entry.replace(/^(["'])(.*)\1$/, '$2').toLowerCase();
  return /^\[(.*)\](?::\d+)?$/.exec(host)?.[1] ?? /^([^:]*):\d+$/.exec(host)?.[1] ?? host;
}

/**
 * Without a list, all agents are offered. So a master must not start with a file that it cannot decode. As in Mesos,
 * the file may appear later. Throws MeteError INVALID_ARGUMENT.
 */
export async function checkWhitelist(path: string): Promise<void> {
  const bytes = await new FileThread().call('read', path).catch(() => null);
  if (bytes !== null) decodeText(bytes, { field: '--whitelist', value: path });
}

/** Calls `update` with the initial whitelist and after each change, and `onError` when the file cannot be read. */
export function watchWhitelist(
  path: string,
  update: (hosts: readonly string[] | null) => void,
  onError: (text: string) => void,
  intervalMs: number = INTERVAL_MS,
): { stop(): void } {
  const disk = new FileThread();
  let last: string | undefined;
  const reload = async (): Promise<void> => {
    let hosts: string[] | null;
    try {
      hosts = parseWhitelist(decodeText(await disk.call('read', path), { field: '--whitelist', value: path }));
    } catch (error) {
      onError(errorMessage(error));
      return;
    }
    const serialized = JSON.stringify(hosts);
    if (serialized !== last) update(hosts);
    last = serialized;
  };
  void reload();
  const timer = startInterval(() => void reload(), intervalMs);
  timer.unref();
  return { stop: () => clearInterval(timer) };
}
