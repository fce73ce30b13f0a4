/** A child gets exactly the environment, groups, limits and files of its description. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { open } from 'lmdb';
import { MeteError } from '../../../src/base/errors.js';
import type { Child } from '../../../src/containers/launch/child.js';
import {
  type Ancestor,
  initialSoftLimit,
  parseOpenFileLimits,
  withholdOpenFiles,
} from '../../../src/containers/launch/open-files.js';
import { parseMounts } from '../../../src/containers/processes/mounts.js';
import { startProcess } from '../../../src/containers/launch/process.js';
import { obstacleTo } from '../../../src/containers/launch/start-failure.js';
import { canSwitchUser, findUser, type User } from '../../../src/containers/launch/users.js';
import '../../exact-environment.js';

const root = mkdtempSync(join(tmpdir(), 'mete-child-'));
chmodSync(root, 0o755);
after(() => rmSync(root, { recursive: true, force: true }));

const PATH = '/usr/local/bin:/usr/bin:/bin';
let counter = 0;

function place(): string {
  const directory = join(root, `child-${counter++}`);
  mkdirSync(directory);
  return directory;
}

/** Runs a program to its end and returns its output. */
async function outputOf(argv: readonly [string, ...string[]], more: Partial<Child> = {}): Promise<string> {
  const directory = place();
  const command = { shell: false, value: argv[0], arguments: argv } as const;
  const { ended } = await startProcess({ command, directory, environment: { PATH }, user: null, ...more });
  const status = await ended;
  assert.equal(status, 0, readFileSync(join(directory, 'stderr'), 'utf8'));
  return readFileSync(join(directory, 'stdout'), 'utf8');
}

const forRoot = { skip: canSwitchUser() ? false : 'only root may start processes as others' };
const nobody = canSwitchUser() ? findUser('nobody') : null;
/** The groups are gids without names. */
const member: User | null = nobody && { ...nobody, groups: [nobody.gid, 4321, 4322] };

test('a child gets exactly its variables, including those that a shell would drop or change', async () => {
  const environment = {
    PATH,
    HOME: '/nowhere',
    'cluster.name': 'two words',
    'spring.datasource-password': 'it\'s\n$HOME \\ "`',
    '1st': 'one',
    UID: 'mine',
    QUOTES: 'it\'s\n$HOME \\ "`',
    EMPTY: '',
    NODE_OPTIONS: '--require ./none.js',
    ENV: '/etc/hostname',
    BASH_ENV: '/etc/hostname',
  };
  const kinds: Partial<Child>[] = [{}, { openFiles: 64 }];
  if (member !== null) kinds.push({ user: nobody }, { user: member }, { user: member, openFiles: 64 });
  for (const kind of kinds) {
    const printed = (await outputOf(['env', '-0'], { environment, ...kind })).split('\0').slice(0, -1);
    const found = new Map(
      printed.map((entry) => {
        const at = entry.indexOf('=');
        return [entry.slice(0, at), entry.slice(at + 1)];
      }),
    );
    // Shells add these.
    for (const name of ['_', 'PWD', 'SHLVL', 'OLDPWD']) found.delete(name);
    assert.deepEqual(Object.fromEntries(found), environment, JSON.stringify(kind));
  }
});

test('argv[0] is preserved, also if a shell runs first', async () => {
  const words = ['other name', '-c', 'echo "$0"; tr "\\0" " " < /proc/$$/cmdline'];
  const command = { shell: false, value: 'sh', arguments: words } as const;
  for (const openFiles of [null, 64]) {
    assert.match(await outputOf(['sh'], { command, openFiles }), /^other name\nother name -c/);
  }
});

test("a child that runs as a user has all of the user's groups", forRoot, async () => {
  assert.equal(await outputOf(['id', '-G'], { user: member }), `${nobody!.gid} 4321 4322\n`);
  assert.equal(await outputOf(['id', '-G'], { user: nobody }), `${nobody!.gid}\n`);
  for (const name of ['nobody', 'root', 'daemon']) {
    const { stdout } = spawnSync('id', ['-G', name], { encoding: 'utf8' });
    assert.deepEqual(findUser(name).groups, stdout.trim().split(' ').map(Number));
  }
});

test('a child has its own soft limit of open files, and the hard limit of its parent', async () => {
  const { hard } = parseOpenFileLimits(readFileSync('/proc/self/limits', 'latin1'))!;
  const limits = parseOpenFileLimits(await outputOf(['cat', '/proc/self/limits'], { openFiles: 77 }));
  assert.deepEqual(limits, { soft: 77, hard });
});

test('the original limit of Node is determined from its ancestors', () => {
  const limits = (soft: number, hard: number): Ancestor['limits'] => ({ soft, hard });
  const raised = { soft: 20_000, hard: 20_000 };
  const cases: [string, number, Ancestor[]][] = [
    ['a shell', 1024, [{ name: 'bash', limits: limits(1024, 20_000) }]],
    [
      'npm, from a shell',
      256,
      [
        { name: 'npm start', limits: raised },
        { name: 'node', limits: raised },
        { name: 'sh', limits: limits(256, 20_000) },
      ],
    ],
    [
      'a shell after ulimit -n 20000',
      20_000,
      [
        { name: 'sh', limits: raised },
        { name: 'sshd', limits: limits(1024, 524_288) },
      ],
    ],
    ['exec after ulimit -n 20000', 20_000, [{ name: 'sh', limits: limits(1024, 524_288) }]],
    [
      'a shell from a program that raised its limit',
      1024,
      [
        { name: 'sh', limits: raised },
        { name: 'node', limits: raised },
      ],
    ],
    ['systemd', 1024, [{ name: 'systemd', limits: limits(1_073_741_816, 1_073_741_816) }]],
    ['the first process of a container', 1024, []],
    ['processes that cannot be looked at', 1024, [{ name: '', limits: null }]],
  ];
  for (const [name, expected, above] of cases) assert.equal(initialSoftLimit(raised, above), expected, name);
  assert.equal(initialSoftLimit({ soft: 100, hard: 200 }, []), 100, 'Node did not raise it');
  assert.equal(initialSoftLimit({ soft: 512, hard: 512 }, []), 512, 'never above the hard limit');
  const text = 'Max open files            1024      unlimited    files';
  assert.deepEqual(parseOpenFileLimits(text), { soft: 1024, hard: Infinity });
  assert.equal(parseOpenFileLimits(''), null);
});

test('a child does not inherit the open database of its parent', async () => {
  const path = join(root, 'parent.mdb');
  const database = open({ path });
  const seen = (): Promise<string> => outputOf(['sh', '-c', 'ls -l /proc/self/fd']);
  try {
    await database.put('a', 1);
    assert.match(await seen(), /parent\.mdb/, 'LMDB does not set close-on-exec');
    withholdOpenFiles();
    assert.doesNotMatch(await seen(), /parent\.mdb/);
    assert.doesNotMatch(await outputOf(['sh', '-c', 'ls -l /proc/self/fd'], { openFiles: 64 }), /parent\.mdb/);
  } finally {
    await database.close();
  }
});

test('a failed start is an error with the actual cause', async () => {
  const locked = join(root, 'locked');
  const script = join(root, 'script');
  mkdirSync(locked);
  writeFileSync(join(locked, 'program'), '#!/bin/sh\n', { mode: 0o755 });
  writeFileSync(script, '#!/no/such/interpreter\n', { mode: 0o755 });
  writeFileSync(join(root, 'plain'), '#!/bin/sh\n', { mode: 0o644 });
  writeFileSync(join(root, 'windows'), '#!/bin/sh\r\necho hello\r\n', { mode: 0o755 });
  chmodSync(locked, 0o700);
  const cases: [string, RegExp, User | null][] = [
    ['no-such-program', /not found in PATH \(\/usr\/local\/bin:\/usr\/bin:\/bin\)/, null],
    ['/no/such/program', /no such directory: \/no\b/, null],
    [script, /needs \/no\/such\/interpreter: no such directory/, null],
    [join(root, 'windows'), /windows has line ends of Windows, .* "\/bin\/sh\\r" \(ENOENT\); convert it: sed/, null],
    [join(root, 'plain'), /may not execute .*plain \(mode 0644\)/, null],
    [root, /is not a regular file/, null],
  ];
  const forbidden = /the user nobody may not enter .*locked \(mode 0700\)/;
  if (nobody !== null) cases.push([join(locked, 'program'), forbidden, nobody]);
  for (const [program, expected, user] of cases) {
    for (const openFiles of [null, 64]) {
      const started = outputOf([program], { user, openFiles });
      const isRight = (error: unknown): boolean => error instanceof MeteError && expected.test(error.message);
      await assert.rejects(started, isRight, `${expected}`);
    }
  }
});

test('an argument that is too long for the system is named as the cause', async () => {
  const pattern = /an argument or variable is too long; Linux permits 128 KiB/;
  await assert.rejects(outputOf(['echo', 'x'.repeat(200_000)]), (error: Error) => pattern.test(error.message));
});

test('access that an ACL may grant is not reported as denied', forRoot, () => {
  const directory = place();
  writeFileSync(join(directory, 'file'), '');
  chmodSync(directory, 0o710);
  assert.equal(obstacleTo(join(directory, 'file'), nobody, 'read'), null);
  chmodSync(directory, 0o701);
  assert.equal(obstacleTo(join(directory, 'file'), nobody, 'read'), null);
  chmodSync(directory, 0o700);
  assert.match(obstacleTo(join(directory, 'file'), nobody, 'read')!.hint, /chmod o\+x/);
});

test('mounts are parsed with their options, also if their paths have spaces', () => {
  const line = '36 35 98:0 /a\\040b /mnt/c\\040d rw,noexec master:1 - ext4 /dev/root rw,errors=continue';
  const options = ['rw', 'errors=continue'];
  assert.deepEqual(parseMounts(`${line}\n`), [
    { root: '/a b', path: '/mnt/c d', type: 'ext4', flags: ['rw', 'noexec'], options },
  ]);
});
