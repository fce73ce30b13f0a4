/**
 * Plays the console blocks of a page on real processes, and compares what they print with what the page shows.
 * `METE_REWRITE=1` records the output that differs; check it before you commit it.
 *
 * - A line `…` in the output stands for any lines. Ids, ports, times and the width of columns may differ.
 *   Notices that the page does not show are ignored.
 * - `$ cat FILE` shows a file that the reader should create, unless an earlier command has written it.
 * - A command that ends with `&` starts a master or an agent.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ROOT } from '../../scripts/lib/process.mjs';
import { splitLine } from '../../src/clients/cli/completion/shell-words.js';
import { meteIn } from '../clients/cli/run-mete.js';
import { type Ground, PROGRAM, waitFor } from './ground.js';

const BLOCK = /^```console\n[^]*?^```$/gm;
/** A command, and its output up to the next command or the end of the block. */
const STEP = /^\$ (.*)\n((?:(?!\$ |```).*\n)*)/gm;
/** The cluster that a page asks for in its text, with the variables before the command. */
const UP = /`((?:METE_\w+=\S+ )*)mete (up --[^`]*)`/;
const SERVING = /^mete (master|agent) on https?:\/\/([^,\s]+)/m;
const DOCUMENTED = { master: '127.0.0.1:5050', agent: '127.0.0.1:5051' };
/** Commands that change nothing. They are repeated until the cluster has reached the state that the page shows. */
const READS = /^(?:mete (?:agents|tasks|logs|status|jobs?|why|services|history|files|version)|curl|cat|grep)\b/;
/** Other commands of mete run within the test process, as on a terminal. */
const NEEDS_SHELL = /^(?!mete )|^mete (?:bench|load)\b|[|<>$]/;
/** Into a pipe it prints other tables than those of the manual. */
const NEEDS_TERMINAL = /^mete bench\b/;
/** On a slow machine, a command says what it waits for. An error has a code. */
const NOTICE = /^mete: (?![A-Z_]+: ).*\n/gm;
/** The pages are recorded as root. */
const USERS = new RegExp(`\\b(?:root|${userInfo().username})\\b`, 'g');
const COMMAND_TIMEOUT_MS = 400_000;
const IS_RECORDING = process.env['METE_REWRITE'] !== undefined;

export interface Session {
  readonly ground: Ground;
  /** The working directory. As in a clone, it has `docs` and `data`. */
  readonly directory: string;
  /** The real addresses of those in the manual. */
  readonly addresses: Map<string, string>;
  /** The exit status of the last command. */
  status: number;
}

function withoutDetails(text: string): string {
  return text
    .replace(/[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}(?:-\d{4})?/g, 'ID')
    .replace(/\d{4}-\d\d-\d\d[ T]\d\d:\d\d(?::[\d.]+)?(?:Z|[+-]\d\d:\d\d)?/g, 'TIME')
    .replace(/127\.0\.0\.1:\d+/g, 'ADDRESS')
    .replace(/\b\d+\.\d+\.\d+\b(?!\.)/g, 'RELEASE')
    .replace(/\b(?:[\d.]+[smhd] ?)+\b/g, 'AGE ')
    .replace(/\b0\.\d{4}\b/g, 'HOURS')
    .replace(/\bS[01]\b/g, 'AGENT')
    .replace(USERS, 'USER')
    .replace(/\b(?:WAITING|STARTING|RUNNING|UPDATING), \d+\//g, 'PROGRESS')
    .replace(/, [\d.,]+ \w* ?points\/s/, 'RATE')
    .replace(/\b(\w+\.\d+)\.[0-9a-z]{8}\b/g, '$1.RUN')
    .replace(/\bversion \d+(?=, \d+ agent)|\b\d+ (?:bytes|cpu-\w+)/g, 'AMOUNT')
    .replace(/ +/g, ' ')
    .replace(/ $/gm, '');
}

/** Measurements differ in each run, and so do their units, what is undecided, and so the answer. */
export function withoutFigures(text: string): string {
  return text
    .replace(/^(?:C\+\+ is|TypeScript is|At|On a cluster)\b[^]*?Both\smade\sthe\ssame\soffers\.$/m, 'answer')
    .replace(/^The (?:master held|test fell behind)\b[^]*?\nverdict .+$/m, 'answer\nverdict')
    .replace(/× as (?:fast|slow)|undecided|equal within \d+%|\(noisy\)/g, '#')
    .replace(/±?\d[\d.,]*(?: ?(?:[nµm]?s|[kMG]?B|%)(?![a-z]))?/g, '#')
    .replace(/#(?: ?#)*/g, '#');
}

function matches(printed: string, shown: string): boolean {
  const lines = shown.split('\n').slice(0, -1);
  const relevant = printed.replace(NOTICE, (notice) => (shown.includes(notice) ? notice : ''));
  const patterns = lines.map((line) =>
    line === '…' ? '(?:.*\n)*' : `${line.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&')}\n`,
  );
  return new RegExp(`^${patterns.join('')}$`).test(relevant);
}

function wordsOf(line: string): readonly string[] {
  return splitLine(`${line} `).words;
}

/** `master`: the address of a running cluster that the session uses. */
export function openSession(ground: Ground, master?: string): Session {
  const directory = mkdtempSync(join(ground.directory, 'page-'));
  for (const folder of ['docs', 'data']) symlinkSync(join(ROOT, folder), join(directory, folder));

  mkdirSync(join(directory, '.bin'));
  writeFileSync(join(directory, '.bin/mete'), `#!/bin/sh\nexec '${process.execPath}' '${PROGRAM}' "$@"\n`, {
    mode: 0o755,
  });
  return {
    ground,
    directory,
    addresses: new Map(master === undefined ? [] : [[DOCUMENTED.master, master]]),
    status: 0,
  };
}

/** Starts a process on a free port. Returns the line that it prints when it serves. */
async function serve(session: Session, args: readonly string[], env: Record<string, string> = {}): Promise<string> {
  const { output } = session.ground.start([...args, '--port', '0'], { env, cwd: session.directory });
  const [line, kind, address] = await waitFor(
    `mete ${args.join(' ')}`,
    () => SERVING.exec(output.stdout),
    () => output,
  );
  session.addresses.set(DOCUMENTED[kind as keyof typeof DOCUMENTED], address!);
  return line;
}

export function hasOwnCluster(path: string): boolean {
  const page = readFileSync(join(ROOT, 'docs', path), 'utf8');
  return UP.test(page) || /^\$ mete master /m.test(page);
}

/** Runs the `mete up` of a page, if it has one, with `more` variables. Returns the address of the master. */
export async function startClusterOf(
  path: string,
  session: Session,
  more: Record<string, string> = {},
): Promise<string | undefined> {
  const [, variables = '', command] = UP.exec(readFileSync(join(ROOT, 'docs', path), 'utf8')) ?? [];
  if (command === undefined) return undefined;

  const env = Object.fromEntries(wordsOf(variables).map((word) => word.split('=') as [string, string]));
  await serve(session, wordsOf(command), { ...env, ...more });
  return session.addresses.get(DOCUMENTED.master);
}

async function execute(session: Session, command: string): Promise<string> {
  const { directory, addresses } = session;
  if (command === 'echo $?') return String(session.status);
  if (command.endsWith(' &')) return serve(session, wordsOf(command.replace(/(?: 2> \S+)? &$/, '')).slice(1));

  const master = addresses.get(DOCUMENTED.master);
  const hasContexts = command.startsWith('mete context') || existsSync(join(directory, 'mete/contexts.json'));
  const environment = {
    XDG_CONFIG_HOME: directory,
    ...(master === undefined || hasContexts ? {} : { METE_MASTER: master }),
  };
  if (NEEDS_SHELL.test(command.replace(/'[^']*'/g, ''))) {
    const env = { ...environment, PATH: `${directory}/.bin:${process.env['PATH']}`, TMPDIR: session.ground.directory };
    const [program, ...args] = NEEDS_TERMINAL.test(command)
      ? ['script', '--quiet', '--return', '--command', `stty cols 80 -onlcr; ${command}`, '/dev/null']
      : ['sh', '-c', `exec 2>&1 < /dev/null; ${command}`];
    const { stdout, status } = spawnSync(program, args, {
      env,
      encoding: 'utf8',
      timeout: COMMAND_TIMEOUT_MS,
    });
    session.status = status ?? -1;
    return stdout;
  }

  const { screen, code } = await meteIn({ columns: 100, environment, program: PROGRAM }, ...wordsOf(command).slice(1));
  session.status = code;
  return screen;
}

/** The output of a command, with the addresses of the manual, and without the path of the working directory. */
export async function run(session: Session, command: string): Promise<string> {
  let line = command;
  for (const [documented, real] of session.addresses) line = line.replaceAll(documented, real);

  let printed = (await execute(session, line)).trimEnd().replaceAll(`${session.directory}/`, '');
  for (const [documented, real] of session.addresses) printed = printed.replaceAll(real, documented);
  return printed === '' ? '' : `${printed}\n`;
}

/** Returns the output for the page. */
async function playStep(
  session: Session,
  command: string,
  shown: string,
  blur: (text: string) => string,
): Promise<string> {
  const [, file] = /^cat (\S+)$/.exec(command) ?? [];
  if (file !== undefined && !existsSync(file)) {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, shown);
    return shown;
  }

  const isShown = (printed: string): boolean => matches(blur(withoutDetails(printed)), blur(withoutDetails(shown)));
  // A recording does not know which state to wait for.
  if (IS_RECORDING && READS.test(command)) await sleep(2000);
  let printed = await run(session, command);
  if (isShown(printed)) return shown;
  if (IS_RECORDING) return printed;
  if (!READS.test(command)) assert.equal(printed, shown, command);

  const repeat = async (): Promise<boolean> => isShown((printed = await run(session, command)));
  await waitFor(`the output of ${command}`, repeat, () => printed);
  return shown;
}

/** `path` is below docs/. `blur` removes what else may differ. Sessions of one process must not overlap. */
export async function playPage(path: string, session: Session, blur = (text: string) => text): Promise<void> {
  const file = join(ROOT, 'docs', path);
  const page = readFileSync(file, 'utf8');
  const steps = [...page.matchAll(BLOCK)].flatMap(([block]) => [...block.matchAll(STEP)]);

  const played: string[] = [];
  process.chdir(session.directory);
  try {
    for (const [, command = '', shown = ''] of steps) {
      played.push(`$ ${command}\n${await playStep(session, command, shown, blur)}`);
    }
  } finally {
    process.chdir(ROOT);
  }

  if (IS_RECORDING)
    writeFileSync(
      file,
      page.replace(BLOCK, (block) => block.replace(STEP, () => played.shift()!)),
    );
}
