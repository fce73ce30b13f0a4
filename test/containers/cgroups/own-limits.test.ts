/** Limits of a process's own cgroups, v1 and v2, with and without a cgroup namespace. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { findController } from '../../../src/containers/cgroups/cgroup-mounts.js';
import { allowedCpus, readOwnLimits } from '../../../src/containers/cgroups/own-limits.js';
import { NO_CGROUPS } from './no-cgroups.js';
import { specifierOf, textArguments } from '../../base/child-program.js';

const MIB = 2 ** 20;
const NONE = '9223372036854771712\n';

function mount(root: string, path: string, type: string, options: string): string {
  return `30 23 0:26 ${root} ${path} rw,nosuid - ${type} ${type} rw,${options}\n`;
}

test('the lowest limit of all parent cgroups applies, in v1, v2 and containers', () => {
  const v1 = (root: string): string =>
    mount(root, '/sys/fs/cgroup/cpu', 'cgroup', 'cpu,cpuacct') +
    mount(root, '/sys/fs/cgroup/memory', 'cgroup', 'memory');
  const v2 = mount('/', '/sys/fs/cgroup', 'cgroup2', 'nsdelegate');
  const cases: [string, string, Record<string, string>, number | null, number | null][] = [
    [
      'version 2, in a container',
      v2,
      {
        '/proc/self/cgroup': '0::/\n',
        '/sys/fs/cgroup/cpu.max': '150000 100000\n',
        '/sys/fs/cgroup/memory.max': `${512 * MIB}\n`,
      },
      1.5,
      512 * MIB,
    ],
    [
      'version 2, a group above has less',
      v2,
      {
        '/proc/self/cgroup': '0::/pod/container\n',
        '/sys/fs/cgroup/pod/container/cpu.max': 'max 100000\n',
        '/sys/fs/cgroup/pod/container/memory.max': 'max\n',
        '/sys/fs/cgroup/pod/cpu.max': '50000 100000\n',
        '/sys/fs/cgroup/pod/memory.max': `${64 * MIB}\n`,
      },
      0.5,
      64 * MIB,
    ],
    [
      'version 1, the group of the host is named',
      v1('/docker/abc'),
      {
        '/proc/self/cgroup': '4:memory:/docker/abc\n2:cpu,cpuacct:/docker/abc\n1:name=systemd:/docker/abc\n',
        '/sys/fs/cgroup/cpu/cpu.cfs_quota_us': '200000\n',
        '/sys/fs/cgroup/cpu/cpu.cfs_period_us': '100000\n',
        '/sys/fs/cgroup/memory/memory.limit_in_bytes': `${128 * MIB}\n`,
      },
      2,
      128 * MIB,
    ],
    [
      'version 1, no limits',
      v1('/'),
      {
        '/proc/self/cgroup': '4:memory:/\n2:cpu,cpuacct:/\n',
        '/sys/fs/cgroup/cpu/cpu.cfs_quota_us': '-1\n',
        '/sys/fs/cgroup/cpu/cpu.cfs_period_us': '100000\n',
        '/sys/fs/cgroup/memory/memory.limit_in_bytes': NONE,
      },
      null,
      Number(NONE),
    ],
    ['no control groups', '', {}, null, null],
  ];
  for (const [name, mountInfo, files, cpus, memoryBytes] of cases) {
    assert.deepEqual(
      readOwnLimits((path) => files[path] ?? '', mountInfo),
      { cpus, memoryBytes },
      name,
    );
  }
});

test('CPU lists with ranges are counted', () => {
  assert.equal(allowedCpus('Name:\tx\nCpus_allowed_list:\t0-3,8,10-11\n'), 7);
  assert.equal(allowedCpus('Cpus_allowed_list:\t5\n'), 1);
  assert.equal(allowedCpus(''), null);
});

test('[C18] an agent offers no more cpus than the quota of its own cgroup', { skip: NO_CGROUPS }, () => {
  const { path, version } = findController('cpu', readFileSync('/proc/self/mountinfo', 'utf8'))!;
  const group = join(path, `mete-test-quota-${process.pid}`);
  mkdirSync(group);
  try {
    if (version === 2) writeFileSync(join(group, 'cpu.max'), '50000 100000');
    else writeFileSync(join(group, 'cpu.cfs_quota_us'), '50000');
    const url = specifierOf('agent/shell/resources.ts');
    const code = `import { readMachine } from ${url}; console.log(readMachine('/').cpus);`;
    const node = [process.execPath, ...textArguments(code)];
    const argv = ['-c', 'echo $$ > "$0/cgroup.procs" && exec "$@"', group, ...node];
    assert.equal(execFileSync('/bin/sh', argv, { encoding: 'utf8' }), '0.5\n');
  } finally {
    rmdirSync(group);
  }
});
