/** Common behaviour of commands: help, boolean flags, usage errors. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Command } from 'commander';
import { ROOT } from '../../../scripts/lib/process.mjs';
import { commandLine } from '../../../src/clients/cli/command-line.js';
import { hintForCommand } from '../../../src/clients/cli/other-words.js';
import { GROUPS } from '../../../src/clients/cli/program.js';
import { type CommandContext, ExitCode } from '../../../src/clients/cli/context.js';
import { mete } from './run-mete.js';

test('each group of commands names the commands that it adds', async () => {
  for (const { commands, load } of GROUPS) {
    const program = new Command();
    (await load())(program, {} as CommandContext, () => undefined);
    assert.deepEqual(program.commands.map((command) => command.name()).sort(), [...commands].sort());
  }
});

test('prints the help of the selected command', async () => {
  const cases: [string[], RegExp][] = [
    [['sim', '--help'], /^Usage: mete sim \[command\]\n[^]*\nExamples:/],
    [['sim', 'mesos-mix', '--help'], /^Usage: mete sim workload [^]*--compare/],
    [['run', 'pi', '-h'], /^Usage: mete run \[options\] pi [^]*\n +--points /],
    [['run', '--local', 'wordcount', '--help'], /\n +--top /],
    [['run', 'hostname', '-h'], /^Usage: mete run \[options\] -- /],
    [['sim', 'jobs.csv', '-h'], /^Usage: mete sim trace [^]*\n +alibaba-2018 /],
    [['sim', 'what-if', '--help'], /--after <duration> +virtual time to simulate \(default: 10mins\)/],
    [['load', 'failover', '--help'], /^Usage: mete load run [^]*--zk /],
    [['load', 'compare', '--help'], /^Usage: mete load compare /],
  ];
  for (const [args, text] of cases) assert.match((await mete(...args)).out, text);
});

test('help fits 80 columns and lists boolean settings once', async () => {
  const { out } = await mete('agent', '--help');
  for (const line of out.split('\n')) assert.ok(line.length <= 80, line);
  assert.match(out, /^ {2}--\[no-\]switch-user {10}run tasks as the user they specify/m);
  assert.doesNotMatch(out, /^ *--no-/m);
});

test('groups commands by purpose in one line each, if possible', async () => {
  const { out } = await mete('--help');
  assert.match(out, /^Task commands:\n {2}status +show [^]*^ {2}logs <task\.\.\.> +print the output of tasks$/m);
  assert.match(out, /^Operator commands:\n {2}up +start/m);
  assert.doesNotMatch(out, /^Commands:/m);
});

test('refers to --help in usage errors', async () => {
  const cases: [string[], RegExp][] = [
    [['sim', 'trace'], /missing required argument 'files'; mete sim trace --help lists its arguments and options$/],
    [['registry'], /^mete: a command is missing; use mete registry show, check, backup or restore$/],
    [['registry', 'shw'], /^mete: unknown command 'shw'; use mete registry show, check, backup or restore$/],
    [['maintenance', 'status'], /^mete: unknown command 'status'; use mete maintenance show, schedule, .* or stop$/],
    [
      ['agent', 'list'],
      /^mete: unknown command 'list'; use mete agent drain, mark-gone, resolve, deactivate or reactivate$/,
    ],
    [['maintenance', 'show', 'x'], /^mete: too many arguments for 'show'/],
    [['ps'], /^mete: unknown command 'ps'; mete tasks lists tasks$/],
    [['cp', 'a', 'b'], /^mete: unknown command 'cp'; mete files TASK PATH /],
    [['lode'], /unknown command 'lode'[^]*; mete --help lists the commands$/],
  ];
  for (const [args, message] of cases) {
    const { code, err } = await mete(...args);
    assert.match(err, message);
    assert.equal(code, 64);
  }
});

test('does not start a load test if its result file is not writable', async () => {
  for (const flag of ['--json', '--html']) {
    const { err } = await mete('load', flag, '/no/such/place');
    assert.match(err, new RegExp(`${flag} "/no/such/place": cannot write the file .*; use another file$`));
  }
});

test('rejects a journal for several masters of a load test', async () => {
  const { err } = await mete('load', 'failover', '--master-flag', 'journal=some.journal');
  assert.match(err, /--master-flag "journal=some.journal": a journal records one master.*; remove it/);
});

test('a load test does not promise to kill a master that it has not started', async () => {
  const server = createServer((_request, response) => response.writeHead(503).end()).listen(0, '127.0.0.1');
  try {
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const { err } = await mete('load', 'failover', '--master', `127.0.0.1:${port}`);
    assert.match(err, /--restart-at "8000ms": only a master that is started for the test can be killed; omit --master/);
  } finally {
    server.close();
  }
});

test('the exit codes are those of docs/start/command-line.md', () => {
  const page = readFileSync(join(ROOT, 'docs', 'start/command-line.md'), 'utf8');
  const [, table = ''] = /^\| code \| meaning \|\n[^\n]*\n((?:\|.*\n)+)/m.exec(page) ?? [];
  const codes = [...table.matchAll(/^\| (\d+) \|/gm)].map(([, code]) => Number(code));
  assert.deepEqual(codes, Object.values(ExitCode));
});

test('boolean flags do not consume the next argument', async () => {
  const { err } = await mete('load', '--shared-master', 'nothing');
  assert.match(err, /scenario "nothing": there is no such scenario/);
});

test('options before a command are those of mete, and words after it belong to it', async () => {
  const taken = async (...args: string[]): Promise<readonly unknown[]> => {
    const groups = await Promise.all(GROUPS.filter(({ commands }) => commands.includes(args[0]!)).map((g) => g.load()));
    const build = (): Command => {
      const program = new Command().exitOverride().configureOutput({ writeErr: () => undefined });
      for (const add of groups) add(program, { environment: {} } as CommandContext, () => undefined);
      return program;
    };
    const program = build();
    const command = program.commands.find((one) => one.name() === args[0])!;
    command.action(() => undefined);
    await program.parseAsync(commandLine(program, build, args), { from: 'user' });
    const { user, interactive, tty, env } = command.opts<Record<string, unknown>>();
    return [command.args.join(' '), JSON.stringify({ user, interactive, tty, env })];
  };
  assert.deepEqual(await taken('exec', 'web', 'id', '-u', 'root'), ['web id -u root', '{}']);
  assert.deepEqual(await taken('exec', '-u', 'root', 'web', 'id', '-u'), ['web id -u', '{"user":"root"}']);
  const terminal = '{"interactive":true,"tty":true}';
  assert.deepEqual(await taken('exec', 'web', '-it', 'sh', '-c', 'x'), ['web sh -c x', terminal]);
  assert.deepEqual(await taken('exec', '-tu', 'root', 'web', 'ls', '--dry_run', '--', 'x'), [
    'web ls --dry_run -- x',
    '{"user":"root","tty":true}',
  ]);
  assert.deepEqual(await taken('exec', 'web', '-e', 'A=1', '--', 'env', '-e'), ['web env -e', '{"env":["A=1"]}']);
  assert.deepEqual(await taken('run', '--user', 'me', '--', 'ls', '--typo'), ['ls --typo', '{"user":"me"}']);
  assert.deepEqual(await taken('run', 'pi', '--points', '5', '--user', 'me'), ['pi --points 5', '{"user":"me"}']);
  await assert.rejects(taken('run', '--typo', '--', 'ls'), /unknown option '--typo'/);
  await assert.rejects(taken('run', '--typo', 'pi'), /unknown option '--typo'/);
});

test('words of other systems are no commands of mete, and lead to one', () => {
  const commands = new Set(GROUPS.flatMap(({ commands: names }) => names));
  for (const name of commands) assert.equal(hintForCommand(name), null, name);
  for (const word of ['ps', 'nodes', 'apps', 'cancel', 'squeue', 'top', 'get', 'drain']) {
    const named = /^mete ([a-z]+)/.exec(hintForCommand(word) ?? '')?.[1];
    assert.ok(named !== undefined && commands.has(named), word);
  }
});

test('run names -- for a program that is not a module', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-run-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const [script, plain] = [join(directory, 'job.sh'), join(directory, 'job')];
  writeFileSync(script, 'echo hello\n');
  writeFileSync(plain, '#!/usr/bin/env bash\necho hello\n');
  for (const job of ['hostname', script, plain]) {
    const { code, err } = await mete('run', job);
    assert.equal(code, 64);
    assert.ok(err.includes(`mete run -- ${job} runs`), err);
  }
});
