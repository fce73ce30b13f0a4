/** The table of docs/mesos/compatibility.md: results of real clients, and the tests of npm packages. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../../scripts/lib/process.mjs';
import type { Check, Client } from './client.js';

export interface Passed extends Check {
  readonly client: Client;
}

const PAGE = join(ROOT, 'docs', 'mesos/compatibility.md');
const BEGIN = '<!-- written by npm run test:clients -- --write -->\n';
const END = '<!-- end of what is written -->\n';

/** Packages whose tests are part of `npm run test:long`. */
const PACKAGES = { 'mesos-framework': 'schedulers and executors', '@dcos/mesos-client': 'reads and events' };

function npmRows(): string[][] {
  const manifest = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as {
    readonly devDependencies: Readonly<Record<string, string>>;
  };
  const { devDependencies: versions } = manifest;
  return Object.entries(PACKAGES).map(([name, what]) => [name, versions[name]!, 'npm', what, 'see test/mesos-clients']);
}

/** Feature IDs, which npm run features reads. */
export const FEATURES = /^(?:\[[A-Z]+\d+\] )+/;

/** A row for each program, in a fixed order. */
export function tableOf(passed: readonly Passed[]): string {
  const rows = new Map<string, { readonly head: readonly string[]; readonly whats: string[] }>();
  for (const { client, program, what } of passed) {
    const key = `${client.name} ${program}`;
    const row = rows.get(key) ?? { head: [client.name, client.version, client.registry, program], whats: [] };
    row.whats.push(what.replace(FEATURES, ''));
    rows.set(key, row);
  }
  const ran = [...rows.entries()].sort(([a], [b]) => (a < b ? -1 : 1));
  const lines = [...ran.map(([, { head, whats }]) => [...head, whats.join(', ')]), ...npmRows()];
  const table = [['client', 'version', 'from', 'program', 'what is checked'], Array<string>(5).fill('---'), ...lines];
  return `${table.map((cells) => `| ${cells.join(' | ')} |`).join('\n')}\n`;
}

/** The page before, between and after the marks. */
function parts(): readonly [string, string, string] {
  const text = readFileSync(PAGE, 'utf8');
  const [begin, end] = [text.indexOf(BEGIN), text.indexOf(END)];
  if (begin < 0 || end < begin) throw new Error(`docs/mesos/compatibility.md lacks the lines ${BEGIN}and ${END}`);
  const from = begin + BEGIN.length;
  return [text.slice(0, from), text.slice(from, end), text.slice(end)];
}

export function writePage(passed: readonly Passed[]): void {
  const [before, , behind] = parts();
  writeFileSync(PAGE, `${before}\n${tableOf(passed)}\n${behind}`);
}

/** Whether the page has the current results. */
export function checkPage(passed: readonly Passed[]): boolean {
  return parts()[1].trim() === tableOf(passed).trim();
}
