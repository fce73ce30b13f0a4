/** The help of all commands: its layout, and that it agrees with the flags. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Command } from 'commander';
import { benchHelp } from '../../../bench/harness/help.js';
import { readOptions } from '../../../bench/harness/options.js';
import { commandLine } from '../../../src/clients/cli/command-line.js';
import { splitLine } from '../../../src/clients/cli/completion/shell-words.js';
import type { CommandContext } from '../../../src/clients/cli/context.js';
import { EXAMPLES } from '../../../src/clients/cli/help/examples.js';
import { pathOf } from '../../../src/clients/cli/help/format.js';
import { OVERVIEWS } from '../../../src/clients/cli/help/overviews.js';
import { placeIn, TOPICS } from '../../../src/clients/cli/help/topics.js';
import { addCommandFlags } from '../../../src/clients/cli/jobs/command-flags.js';
import { GROUPS } from '../../../src/clients/cli/program.js';
import { mete } from './run-mete.js';

const SCREEN_LINES = 42;
const ADDERS = await Promise.all(GROUPS.map(({ load }) => load()));

const withInner = (command: Command): Command[] => [command, ...command.commands.flatMap(withInner)];

/** The program with commands that do nothing. For a name it has only the group of that command, as `mete` has. */
function idleProgram(name?: string): Command {
  const program = new Command('mete').exitOverride().configureOutput({ writeErr: () => undefined });
  const adders = ADDERS.filter((_, at) => name === undefined || GROUPS[at]!.commands.includes(name));
  for (const add of adders) add(program, { environment: {}, terminal: {} } as CommandContext, () => undefined);
  for (const command of withInner(program).slice(1)) command.action(() => undefined);
  return program;
}

const COMMANDS = new Map(withInner(idleProgram()).map((command) => [pathOf(command), command]));
addCommandFlags(COMMANDS.get('run')!);

const HIDDEN = /^(?:driver|executor|load-part|sim any)$/;
/** Slurm's commands and the benchmarks have their own parsers. */
const OWN_PARSER = /^(?:slurm s|bench)/;
const PATHS = [...COMMANDS.keys()].filter((path) => !HIDDEN.test(path) && !OWN_PARSER.test(path));

const helpOf = async (path: string, flag: string): Promise<string> =>
  (await mete(...path.split(' ').filter((word) => word !== ''), flag)).out;

const flagsOf = (path: string): string[] =>
  COMMANDS.get(path)!.options.flatMap((option) => (option.hidden || option.negate ? [] : [option.name()]));

test('every help begins with examples, fits 80 columns, and names every flag', async () => {
  for (const path of PATHS) {
    const help = await helpOf(path, '--help');
    assert.match(help.split('\n\n')[2]!, /^Examples:\n {2}mete /, path);
    for (const line of help.split('\n')) assert.ok(line.length <= 80, `mete ${path}: ${line}`);

    const [complete] = help.split(/^All options$/m).slice(-1);
    for (const flag of flagsOf(path)) {
      assert.match(complete!, new RegExp(`(?:^ {2}|, )--(?:\\[no-\\])?${flag}(?![\\w-])`, 'm'), `mete ${path}`);
    }
  }
});

test('-h fits a screen and points to --help, which begins in the same way', async () => {
  const pairs = [[benchHelp(true), benchHelp(false)]];
  for (const path of Object.keys(OVERVIEWS)) pairs.push([await helpOf(path, '-h'), await helpOf(path, '--help')]);

  for (const [brief = '', complete = ''] of pairs) {
    const lines = brief.split('\n');
    assert.ok(lines.length <= SCREEN_LINES, brief);
    assert.match(lines.at(-1)!, /^mete .*--help lists all/);
    assert.ok(complete.startsWith(lines.slice(0, -1).join('\n')), brief);
    for (const line of [...lines, ...complete.split('\n')]) assert.ok(line.length <= 80, line);
  }
});

test('mete alone prints the short help, and mete help the complete one', async () => {
  assert.equal((await mete()).out, await helpOf('', '-h'));
  assert.equal((await mete('help', 'run')).out, await helpOf('run', '--help'));
  assert.deepEqual(readOptions(['-h'], []), { text: benchHelp(true) });
  assert.deepEqual(readOptions(['--help'], []), { text: benchHelp(false) });
});

test('the command help succeeds while the exit code of the process is not yet 0', async (t) => {
  t.after(() => void (process.exitCode = undefined));
  process.exitCode = 70;
  for (const args of [['help'], ['help', 'load'], ['quota', 'help', 'set']]) {
    const { code, err } = await mete(...args);
    assert.deepEqual([code, err], [0, '']);
  }
});

test('the examples are valid command lines of commands that exist', async () => {
  for (const [path, examples] of Object.entries(EXAMPLES)) {
    assert.ok(COMMANDS.has(path), path);
    for (const [line] of examples.filter(([text]) => text.startsWith('mete ') && !text.startsWith('mete slurm s'))) {
      const words = splitLine(`${line} `).words.slice(1);
      const program = idleProgram(words[0]);
      const args = commandLine(program, () => idleProgram(words[0]), words);
      await assert.doesNotReject(program.parseAsync(args, { from: 'user' }), line);
    }
  }
});

test('overviews and topics name only flags and commands that exist', () => {
  for (const [path, overview] of Object.entries(OVERVIEWS)) {
    for (const [term] of Object.values(overview).flat()) {
      if (path === '') assert.ok(COMMANDS.has(term), term);
      for (const [, flag] of term.matchAll(/--([\w-]+)/g)) assert.ok(flagsOf(path).includes(flag!), term);
    }
  }

  const flags = [...Object.keys(TOPICS).flatMap(flagsOf), 'help'];
  const names = Object.values(TOPICS).flatMap((topics) => Object.values(topics).flatMap((topic) => topic.split(' ')));
  const unknown = names.filter((name) => !flags.some((flag) => placeIn(name, flag) === 0));
  assert.deepEqual(unknown, []);
});

test('mete help connection explains the flags that other commands only name', async () => {
  const { out: explanation } = await mete('help', 'connection');
  const named = new Set<string>();
  for (const path of PATHS) {
    const [, list = ''] = /^Connection and TLS .*\n((?: .*\n?)+)/m.exec(await helpOf(path, '--help')) ?? [];
    for (const flag of list.match(/--[^\s,]+/g) ?? []) named.add(flag);
  }

  const explained = explanation.match(/(?<=^ {2})--\S+/gm)!;
  assert.deepEqual([...named].sort(), explained.sort());
  assert.match(await helpOf('agent', '--help'), /^ {2}--credential <path> +file with the agent's principal/m);
  assert.match(await helpOf('certs password', '--help'), /^ {2}--secret-file <path> +file with the new password/m);
});
