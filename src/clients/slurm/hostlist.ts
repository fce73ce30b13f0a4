/** Lists of hosts such as `n[01-03,7],gpu1`. */
import { readFileSync } from 'node:fs';
import { refused } from './errors.js';

const MAX_HOSTS = 100_000;
const HINT = `write at most ${MAX_HOSTS} hosts, such as n[1-3,7],gpu1`;

/** The names in order. Throws SlurmError. */
export function expandHosts(list: string): string[] {
  const hosts: string[] = [];
  const numbersIn = (range: string, times: number): string[] => {
    const [, first, last = first] = /^(\d{1,15})(?:-(\d{1,15}))?$/.exec(range) ?? [];
    const length = Number(last) - Number(first) + 1;
    if (!(length > 0 && length * times <= MAX_HOSTS)) throw refused('host list', list, HINT);
    return Array.from({ length }, (_, i) => String(Number(first) + i).padStart(first!.length, '0'));
  };
  let names = [''];
  for (const [part] of `${list},`.matchAll(/\[[^[\]]*\]|[^[\],\s]+|./gs)) {
    if (/^[,\s]$/.test(part)) {
      for (const name of names) if (name !== '') hosts.push(name);
      names = [''];
      continue;
    }
    const endings: string[] = part.startsWith('[') || part === ']' ? [] : [part];
    for (const range of endings.length === 0 ? part.slice(1, -1).split(',') : []) {
      for (const number of numbersIn(range, names.length)) endings.push(number);
      if (hosts.length + names.length * endings.length > MAX_HOSTS) throw refused('host list', list, HINT);
    }
    names = names.flatMap((name) => endings.map((ending) => name + ending));
  }
  return hosts;
}

/** The hosts in a file, as a list. Throws SlurmError. */
export function readHostFile(path: string): string {
  let text: string;
  try {
    text = readFileSync(path, 'utf8');
  } catch (error) {
    throw refused('file of hosts', path, (error as Error).message);
  }

  const hosts = new Set(expandHosts(text.replace(/#.*/g, '')));
  if (hosts.size === 0) throw refused('file of hosts', path, 'it is empty');
  return [...hosts].join(',');
}

/** A value with a slash names a file of hosts. Throws SlurmError. */
export function hostsOrFile(text: string): string {
  return text.includes('/') ? readHostFile(text) : text;
}

/** Keeps the order. Neighbours that differ only in a number at their end share brackets. */
export function compressHosts(hosts: readonly string[]): string {
  const groups: { stem: string; ranges: [first: string, last: string][] }[] = [];
  for (const host of hosts) {
    const digits = /\d{1,15}$/.exec(host)?.[0];
    const stem = host.slice(0, host.length - (digits?.length ?? 0));
    const group = groups.at(-1);
    const range = group?.stem === stem ? group.ranges.at(-1) : undefined;
    if (digits === undefined) groups.push({ stem, ranges: [] });
    else if (range === undefined) groups.push({ stem, ranges: [[digits, digits]] });
    else if (String(Number(range[1]) + 1).padStart(range[0].length, '0') === digits) range[1] = digits;
    else group?.ranges.push([digits, digits]);
  }
  return groups
    .map(({ stem, ranges }) => {
      const text = ranges.map(([first, last]) => (first === last ? first : `${first}-${last}`)).join(',');
      return /[,-]/.test(text) ? `${stem}[${text}]` : stem + text;
    })
    .join(',');
}
