/** Cgroups: mount points, written limits, and containers in real cgroups. */
import assert from 'node:assert/strict';
import { chmodSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { type ResourceLimits, writesFor } from '../../../src/containers/cgroups/cgroup-files.js';
import { findController } from '../../../src/containers/cgroups/cgroup-mounts.js';
import { type Cgroups, openCgroups } from '../../../src/containers/cgroups/cgroups.js';
import { type Container, startContainer } from '../../../src/containers/container.js';
import { findUser, type User } from '../../../src/containers/launch/users.js';
import { until } from '../../wait.js';
import { NO_CGROUPS } from './no-cgroups.js';

const MIB = 2 ** 20;
const RULES = { enforcesCpus: true, limitsSwap: true };
const limits: ResourceLimits = { cpus: 1.5, memoryBytes: 256 * MIB };

test('controllers are found in v1 and v2, also on machines with both', () => {
  const mounts = [
    '31 24 0:27 / /sys/fs/cgroup/cpu,cpuacct rw,nosuid - cgroup cgroup rw,cpu,cpuacct',
    '32 24 0:28 / /a\\040b rw - cgroup2 cgroup2 rw,nsdelegate',
    '33 24 0:29 / /home rw shared:4 - ext4 /dev/sda1 rw',
  ].join('\n');
  assert.deepEqual(findController('cpu', mounts), { version: 1, path: '/sys/fs/cgroup/cpu,cpuacct' });
  assert.equal(findController('memory', mounts), null, 'the v2 hierarchy has no such controller');
  assert.equal(findController('memory', ''), null);
});

test('limits are written in the format of v1 and v2; a memory limit never shrinks', () => {
  const texts = (version: 1 | 2, before: number | null, wanted = limits): string[] =>
    [...writesFor('cpu', version, wanted, before, RULES), ...writesFor('memory', version, wanted, before, RULES)].map(
      (write) => write.join('='),
    );
  const [cpuOfOne, cpuOfTwo] = [
    ['cpu.shares=1536', 'cpu.cfs_period_us=100000', 'cpu.cfs_quota_us=150000'],
    ['cpu.weight=150', 'cpu.max=150000 100000'],
  ];
  const files = ['soft_limit', 'limit', 'memsw.limit'];
  const [soft, hard, withSwap] = files.map((name) => `memory.${name}_in_bytes=268435456`);
  assert.deepEqual(texts(1, null), [...cpuOfOne, soft, hard, withSwap]);
  assert.deepEqual(texts(1, MIB), [...cpuOfOne, soft, withSwap, hard]);
  assert.deepEqual(texts(1, 512 * MIB), [...cpuOfOne, soft]);
  const grown = ['memory.max=268435456', 'memory.swap.max=0', 'memory.oom.group=1'];
  assert.deepEqual(texts(2, null), [...cpuOfTwo, 'memory.low=268435456', ...grown]);
  assert.deepEqual(texts(2, 512 * MIB), [...cpuOfTwo, 'memory.low=268435456']);
  const least = writesFor('memory', 1, { cpus: 0, memoryBytes: 0 }, null, { enforcesCpus: false, limitsSwap: false });
  assert.deepEqual(
    least.map(([, text]) => text),
    ['33554432', '33554432'],
  );
});

test('[B72] requests are the soft limits, and a CPU limit needs no flag', () => {
  const rules = { enforcesCpus: false, limitsSwap: false };
  const texts = (version: 1 | 2, maxCpus: number, maxMemoryBytes: number): string => {
    const wanted = { ...limits, maxCpus, maxMemoryBytes, needsQuota: true };
    const writes = (['cpu', 'memory'] as const).flatMap((name) => writesFor(name, version, wanted, null, rules));
    return writes.map(([, text]) => text).join();
  };

  assert.equal(texts(1, 2, 512 * MIB), '1536,100000,200000,268435456,536870912');
  assert.equal(texts(2, 2, 512 * MIB), '150,200000 100000,268435456,536870912,1');
  for (const huge of [1e30, Infinity]) {
    assert.equal(texts(1, huge, huge), '1536,100000,-1,268435456,-1');
    assert.equal(texts(2, huge, huge), '150,max 100000,268435456,max,1');
  }
});

test('a machine without cgroups is an error with a hint', { skip: NO_CGROUPS }, () => {
  const options = { controllers: ['memory' as const], directory: 'mete/\0', ...RULES };
  assert.throws(() => openCgroups(options), { code: 'NOT_AVAILABLE', message: /--isolation=posix/ });
});

describe('containers in cgroups', { skip: NO_CGROUPS, timeout: 60_000 }, () => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-cgroups-'));
  let cgroups: Cgroups;
  after(async () => {
    await cgroups.sweep(new Set());
    cgroups.release();
    rmSync(directory, { recursive: true, force: true });
  });

  const start = (
    containerId: string,
    value: string,
    wanted: ResourceLimits,
    user: User | null = null,
    more: Record<string, string> = {},
  ): Promise<Container> => {
    cgroups ??= openCgroups({ controllers: ['cpu', 'memory'], directory: `mete-test-${process.pid}`, ...RULES });
    const environment = { PATH: process.env['PATH'] ?? '', ...more };
    const command = { shell: true, value } as const;
    const group = cgroups.create(containerId, wanted);
    return startContainer({ containerId, command, directory: join(directory, containerId), environment, user, group });
  };
  const stdoutOf = (containerId: string): string => readFileSync(join(directory, containerId, 'stdout'), 'utf8');

  test('the program and its children run in the cgroup as their user', async () => {
    const nobody = findUser('nobody');
    const script = 'id -u; sh -c "cat /proc/self/cgroup"';
    assert.equal(await (await start('inside', script, limits, nobody)).ended, 0);
    const [uid, ...groups] = stdoutOf('inside').split('\n');
    assert.equal(uid, String(nobody.uid));
    assert.ok(
      groups.some((line) => /(?:[:,]memory[:,]|^0::).*\/inside$/.test(line)),
      groups.join(),
    );
  });

  test('no program runs as root with the environment of a user; the task gets it unchanged', async () => {
    // The loader writes a file for every program that starts with these variables.
    const place = join(directory, 'loader');
    const more = { LD_DEBUG: 'files', LD_DEBUG_OUTPUT: place, ODD: 'it\'s \n$HOME\\ "` ' };
    const user = findUser('nobody');
    chmodSync(directory, 0o777);
    assert.equal(await (await start('odd', 'printf %s "$ODD"', limits, user, more)).ended, 0);
    assert.equal(stdoutOf('odd'), more.ODD);
    const files = readdirSync(directory).filter((name) => name.startsWith('loader.'));
    assert.ok(files.length > 0);
    for (const name of files) assert.equal(statSync(join(directory, name)).uid, user.uid);
  });

  test('nested cgroups are removed with their parent', async () => {
    const making =
      'for own in $(sed "s/.*://" /proc/self/cgroup | sort -u); do ' +
      'for tree in /sys/fs/cgroup /sys/fs/cgroup/*; do ' +
      '[ -d "$tree$own" ] && case "$own" in */making) mkdir -p "$tree$own/a/b" && echo "$tree$own";; esac; done; done';
    const made = await start('making', `${making}; true`, limits);
    assert.equal(await made.ended, 0);
    const groups = stdoutOf('making').trim().split('\n');
    assert.notDeepEqual(groups, ['']);
    assert.deepEqual(groups.filter(existsSync), []);
  });

  test('[C76] an executor gets no more CPU time than its cpus', async () => {
    const count =
      'const before = process.cpuUsage(), end = Date.now() + 1000; while (Date.now() < end); ' +
      'console.log(process.cpuUsage(before).user)';
    assert.equal(await (await start('slow', `node -e '${count}'`, { ...limits, cpus: 0.2 })).ended, 0);
    assert.ok(Number(stdoutOf('slow')) < 600_000, `${stdoutOf('slow')} µs of a second`);
  });

  test('[C77] a container that exceeds its memory limit is killed, with the reason', async () => {
    const wasteful = await start('full', 'node -e "for (const a = [];;) a.push(Buffer.alloc(1e6, 1))"', {
      cpus: 1,
      memoryBytes: 64 * MIB,
    });
    assert.notEqual(await wasteful.ended, 0);
    assert.equal(wasteful.group?.excess()?.limitBytes, 64 * MIB);
    const modest = await start('modest', 'true', limits);
    assert.equal(await modest.ended, 0);
    assert.equal(modest.group?.excess(), null);
  });

  test('a process cannot escape from its container by leaving session, parent and environment', async () => {
    const hiding = 'env -i /usr/bin/setsid /bin/sh -c "(/bin/sleep 1000 & echo \\$! > pid)" ; exit 3';
    assert.equal(await (await start('hiding', hiding, limits)).ended, 3 << 8);
    const pid = Number(readFileSync(join(directory, 'hiding', 'pid'), 'utf8'));
    // An exited process may remain as a zombie until its new parent collects it.
    const program = `/proc/${pid}/cmdline`;
    assert.equal(existsSync(program) ? readFileSync(program, 'utf8') : '', '');
  });

  test('cgroups of a former run are found again, orphaned ones are removed', async () => {
    const [kept, lost] = await Promise.all(['kept', 'lost'].map((name) => start(name, 'echo up; sleep 1000', limits)));
    await until(() => stdoutOf('kept') !== '' && stdoutOf('lost') !== '');
    await cgroups.sweep(new Set(['kept']));
    assert.equal(await lost!.ended, 9);
    assert.equal(cgroups.find('lost'), null);
    cgroups.find('kept')!.resize({ ...limits, memoryBytes: 300 * MIB });
    await kept!.destroy();
    assert.equal(cgroups.find('kept'), null);
  });
});
