/** `mete context`: the file of contexts, and which master and credential commands use. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import { METE_ARGUMENTS } from '../../../base/child-program.js';
import { meteIn, type Printed } from '../run-mete.js';

type Run = (...args: string[]) => Promise<Printed>;

interface Home {
  readonly directory: string;
  readonly file: string;
  readonly run: Run;
  /** Runs with further variables. */
  readonly with: (environment: Record<string, string>) => Run;
}

function home(t: TestContext): Home {
  const directory = mkdtempSync(join(tmpdir(), 'mete-contexts-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const within = (more: Record<string, string>): Run => {
    return (...args) => meteIn({ environment: { XDG_CONFIG_HOME: directory, ...more } }, ...args);
  };
  return { directory, file: join(directory, 'mete', 'contexts.json'), run: within({}), with: within };
}

/** A master that records the credentials of its clients. */
async function master(t: TestContext): Promise<{ address: string; seen: (string | undefined)[] }> {
  const seen: (string | undefined)[] = [];
  const server = createServer((request, response) => {
    seen.push(request.headers.authorization);
    response.end('{"roles":[]}');
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, seen };
}

test('contexts are saved, listed, used and removed', async (t) => {
  const { run, file } = home(t);
  assert.match((await run('context')).out, /^CURRENT\tNAME\tMASTER\tCREDENTIAL$/);
  assert.match((await run('context', 'set', 'prod')).err, /context prod is new and has no master; add --master/);
  assert.equal((await run('context', 'set', 'prod', '--master', 'a:1')).out, 'saved context prod: a:1 (in use)');
  await run('context', 'set', 'dev', '--master', 'zk://u:secret@b:2/mete');
  assert.equal((await run('context')).out.split('\n')[2], '\tdev\tzk://u:***@b:2/mete\t');
  assert.equal((await run('context', 'use', 'dev')).code, 0);
  assert.match((await run('context', 'show')).out, /^Context +dev$[^]*^Selected by +mete context use$/m);
  assert.equal(statSync(file).mode & 0o777, 0o600);
  const unknown = await run('context', 'use', 'other');
  assert.deepEqual([unknown.code, unknown.err.endsWith('there is no such context; use one of prod, dev')], [64, true]);
  const removed = await run('context', 'remove', 'dev', '--json');
  assert.deepEqual(JSON.parse(removed.out), [{ action: 'remove', kind: 'context', name: 'dev' }]);
  assert.match(removed.err, /no context is in use now/);
  assert.deepEqual(JSON.parse((await run('context', 'list', '--json')).out), [
    { name: 'prod', current: false, master: 'a:1' },
  ]);
});

test('the master comes from the flag, the environment, the context or the default, in this order', async (t) => {
  const { run, with: within } = home(t);
  const masters = [await master(t), await master(t), await master(t), await master(t)] as const;
  const [one, two, flag, variable] = masters;
  await run('context', 'set', 'one', '--master', one.address);
  await run('context', 'set', 'two', '--master', two.address);
  /** The master that gets the request. */
  const asked = async (run_: Run, ...args: string[]): Promise<unknown> => {
    const before = masters.map(({ seen }) => seen.length);
    assert.equal((await run_('roles', ...args)).code, 0);
    return masters.find(({ seen }, i) => seen.length > before[i]!);
  };
  assert.equal(await asked(run), one);
  assert.equal(await asked(run, '--context', 'two'), two);
  assert.equal(await asked(run, '--master', flag.address), flag);
  assert.equal(await asked(within({ METE_CONTEXT: 'two' })), two);
  const variables = within({ METE_CONTEXT: 'two', METE_MASTER: variable.address });
  assert.equal(await asked(variables), variable);
  assert.equal(await asked(variables, '--context', 'one'), one);
  assert.match((await variables('context', 'use', 'two')).err, /METE_MASTER is set and takes precedence/);
  const both = await run('roles', '--master', flag.address, '--context', 'one');
  assert.match(both.err, /--context "one": --master names another cluster; use only one of these flags/);
  const command = await run('execute', '--command', 'true', '--connect-timeout', '100ms');
  assert.ok(command.err.includes(two.address), 'also for commands that run tasks');
});

test('the credential of a context is sent only to its master', async (t) => {
  const { run, with: within, file } = home(t);
  const [own, other] = [await master(t), await master(t)];
  mkdirSync(join(file, '..'), { recursive: true });
  const secret = join(file, '..', 'secret');
  writeFileSync(secret, 's3\n', { mode: 0o600 });
  await run('context', 'set', 'prod', '--master', own.address, '--principal', 'ops', '--secret-file', secret);
  const basic = (text: string): string => `Basic ${Buffer.from(text).toString('base64')}`;
  assert.equal((await run('roles')).code, 0);
  assert.equal((await run('roles', '--master', other.address)).code, 0);
  assert.equal((await within({ METE_MASTER: other.address })('roles')).code, 0);
  assert.equal((await run('roles', '--principal', 'me', '--secret-file', secret)).code, 0);
  assert.deepEqual(
    [own.seen, other.seen],
    [
      [basic('ops:s3'), basic('me:s3')],
      [undefined, undefined],
    ],
  );
  const missing = await run('context', 'set', 'prod', '--credential', '/no/such/file');
  assert.match(missing.err, /--credential "\/no\/such\/file"/);
});

test('a damaged file is named, and --master does not need it', async (t) => {
  const { run, file } = home(t);
  const { address } = await master(t);
  mkdirSync(join(file, '..'));
  const cases: [string, RegExp][] = [
    ['{', /JSON/],
    ['[]', /it is not \{"current": …, "contexts": \{…\}\}/],
    ['{"current": "a", "contexts": {"a": {}}}', /context "a" has no master/],
    ['{"current": "a", "contexts": {"a": {"master": 1}}}', /master of context "a" is not a string/],
    ['{"current": "a", "contexts": {"a": {"master": "a:1", "mastr": "b"}}}', /unknown field mastr/],
  ];
  for (const [text, reason] of cases) {
    writeFileSync(file, text);
    const { code, err } = await run('roles');
    assert.match(err, reason);
    assert.deepEqual([code, err.includes(`contexts file ${JSON.stringify(file)}`)], [64, true], err);
    assert.equal((await run('roles', '--master', address)).code, 0);
  }
});

test('a linked file stays a link, with mode 0600', async (t) => {
  const { run, file } = home(t);
  const target = join(file, '..', '..', 'dotfiles.json');
  mkdirSync(join(file, '..'));
  writeFileSync(target, '{"current": null, "contexts": {}}');
  chmodSync(target, 0o644);
  symlinkSync(target, file);
  await run('context', 'set', 'prod', '--master', 'a:1');
  assert.match(readFileSync(target, 'utf8'), /"master": "a:1"/);
  assert.equal(statSync(target).mode & 0o777, 0o600);
});

test('contexts that are set at the same time are all saved', async (t) => {
  const { run, directory } = home(t);
  const names = Array.from({ length: 6 }, (_, i) => `cluster${i}`);
  const execute = promisify(execFile);
  await Promise.all(
    names.map((name) => {
      const env = { ...process.env, XDG_CONFIG_HOME: directory };
      return execute(process.execPath, [...METE_ARGUMENTS, 'context', 'set', name, '--master', 'a:1'], { env });
    }),
  );
  const saved = JSON.parse((await run('context', 'list', '--json')).out) as { name: string }[];
  assert.deepEqual(saved.map(({ name }) => name).sort(), names);
});
