/**
 * Public names: exports of the library with the methods of its classes, commands with their flags and variables. They
 * are collected in the same way from any version.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

export type RunCli = (args: readonly string[], surroundings: object) => Promise<number>;

/** Names of the methods of a class, including static ones. */
function methodsOf(name: string, value: unknown): string[] {
  if (typeof value !== 'function' || !/^class\b/.test(Function.prototype.toString.call(value))) return [];
  const names: string[] = [];
  let proto = value.prototype as object;
  for (; proto !== Object.prototype; proto = Object.getPrototypeOf(proto) as object) {
    names.push(...Object.getOwnPropertyNames(proto).filter((method) => method !== 'constructor'));
  }
  const standard = new Set(['length', 'name', 'prototype']);
  const own = Object.getOwnPropertyNames(value).filter((key) => !standard.has(key));
  return [...names.map((method) => `${name}.prototype.${method}`), ...own.map((key) => `${name}.${key}`)];
}

export function exportedValues(library: object): string[] {
  return Object.entries(library).flatMap(([name, value]) => [name, ...methodsOf(name, value)]);
}

/** Types that a module exports, including those of `export *`. */
export function exportedTypes(path: string): string[] {
  const code = readFileSync(path, 'utf8').replace(/\/\*[\s\S]*?\*\//g, '');
  const names = [...code.matchAll(/^export (?:interface|type) (\w+)/gm)].map((match) => match[1]!);
  for (const [, isType, list] of code.matchAll(/^export (type )?\{([^}]*)\}/gm)) {
    for (const item of list!.split(',').map((text) => text.trim())) {
      if (item !== '' && (isType !== undefined || item.startsWith('type '))) names.push(item.split(' ').at(-1)!);
    }
  }
  const whole = [...code.matchAll(/^export \* from '(.*)\.js'/gm)];
  const inner = whole.map((match) => join(dirname(path), `${match[1]}.ts`));
  return [...names, ...inner.flatMap(exportedTypes)];
}

/** Commands that the help leaves out, since agents start them. */
const HIDDEN_COMMANDS = ['executor'];

async function helpOf(runCli: RunCli, command: readonly string[]): Promise<string> {
  let help = '';
  const write = (text: string): void => void (help += `${text}\n`);
  const terminal = { isTerminal: false, columns: 1000 };
  await runCli([...command, '--help'], { out: write, err: write, write, terminal, environment: {} });
  return help;
}

/** A help with the entries of the flags that it only names. */
async function withConnectionFlags(runCli: RunCli, help: string): Promise<string> {
  const named = /^Connection and TLS .*\n((?: .*\n)+)/m.exec(help)?.[1]!.match(/--[^\s,]+/g);
  if (named == null) return help;

  const entries = (await helpOf(runCli, ['connection'])).match(/^ {2}--.*\n(?: {3}.*\n)*/gm) ?? [];
  return help + entries.filter((entry) => named.includes(/\S+/.exec(entry)![0])).join('');
}

/** The names in the help of each command: `mete run --out`, `mete run $METE_MASTER`. */
export async function commandNames(runCli: RunCli, command: readonly string[] = []): Promise<string[]> {
  const help = await withConnectionFlags(runCli, await helpOf(runCli, command));
  const name = ['mete', ...command].join(' ');
  const given = [...help.matchAll(/^ {2}(?:-\w, )?--(\[no-\])?([a-z][\w-]*)/gm)];
  const flags = given.flatMap(([, negatable, flag]) => {
    return negatable === undefined ? [`${name} --${flag}`] : [`${name} --${flag}`, `${name} --no-${flag}`];
  });
  const variables = [...help.matchAll(/\$(METE_\w+)/g)].map((match) => `${name} $${match[1]}`);
  const lists = [...help.matchAll(/^(?:[\w ,]+ c|C)ommands:\n((?: .*\n)+)/gm)].map((match) => match[1]!);
  const inner = [...lists.join('').matchAll(/^ {2}([a-z][\w-]*)/gm)];
  const names = inner.map((match) => match[1]!).filter((word) => word !== 'help');
  if (command.length === 0) names.push(...HIDDEN_COMMANDS);
  const below: string[] = [];
  for (const word of names) below.push(...(await commandNames(runCli, [...command, word])));
  return [name, ...flags, ...variables, ...below];
}

const LISTS = fileURLToPath(new URL('names/', import.meta.url));

/** Names of released versions: exports, types, commands, routes. */
export function recordedNames(list: string): string[] {
  return readFileSync(`${LISTS}${list}.txt`, 'utf8').trimEnd().split('\n');
}

/** Adds names to a list. Names are never removed. */
export function recordNames(list: string, names: readonly string[]): void {
  const all = new Set([...(existsSync(`${LISTS}${list}.txt`) ? recordedNames(list) : []), ...names]);
  writeFileSync(`${LISTS}${list}.txt`, `${[...all].sort().join('\n')}\n`);
}

/** Excludes methods that are private in TypeScript; `sources` are the files of the library. */
export function withoutPrivate(names: readonly string[], sources: readonly string[]): string[] {
  const files = sources.map((path) => readFileSync(path, 'utf8'));
  return names.filter((name) => {
    const [type, method] = [name.split('.')[0]!, name.split('.').at(-1)!];
    const own = files.filter((code) => new RegExp(`\\bclass ${type}\\b`).test(code));
    return !own.some((code) => new RegExp(`\\bprivate (?:static |async |get |set )*${method}\\b`).test(code));
  });
}
