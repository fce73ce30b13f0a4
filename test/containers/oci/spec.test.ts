/** The configuration of containers: what a framework may request, and what a container gets without a request. */
import assert from 'node:assert/strict';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import type { JoinedNetwork } from '../../../src/containers/cni/networks.js';
import { capabilitiesOf, DEFAULT_CAPABILITIES } from '../../../src/containers/oci/capabilities.js';
import { commandInImage, imageEnvironment } from '../../../src/containers/oci/image-command.js';
import { findImageUser } from '../../../src/containers/oci/image-user.js';
import { rlimitsOf } from '../../../src/containers/oci/rlimits.js';
import { defaultSeccomp } from '../../../src/containers/oci/seccomp.js';
import { OWN_NETWORK, type SpecRequest, specOf, withProcess } from '../../../src/containers/oci/spec.js';
import { volumeMounts } from '../../../src/containers/oci/volumes.js';
import {
  linkVolumes,
  openVolumes,
  type PersistentVolume,
  removeVolume,
} from '../../../src/containers/sandbox/persistent-volumes.js';
import { sharedMemoryMb } from '../../../src/containers/amounts.js';
import type { Resource } from '../../../src/protocol/messages/common.js';

const limits = { effective: DEFAULT_CAPABILITIES, bounding: [...DEFAULT_CAPABILITIES, 'NET_ADMIN'] as const };
const REQUEST: SpecRequest = {
  container: { type: 'MESOS' },
  user: { uid: 7, gid: 8, additionalGids: [9] },
  workingDirectory: '/srv',
  capabilities: capabilitiesOf(undefined, limits),
  rlimits: [],
  network: { type: 'host', files: { hosts: '/etc/hosts' } },
  cgroupsPath: '/mete/one',
  mounts: [],
  isPrivileged: false,
  mayGainPrivileges: false,
  machine: { hasUnifiedCgroups: false, thermalFiles: ['/sys/hot'], sysctls: Object.keys(OWN_NETWORK) },
  maxProcesses: 100,
  shmMb: 64,
};

const ground = realpathSync(mkdtempSync(join(tmpdir(), 'mete-spec-')));
after(() => rmSync(ground, { recursive: true, force: true }));

function typesOf({ linux }: ReturnType<typeof specOf>): string[] {
  return linux.namespaces.map(({ type }) => type);
}

test('/dev/shm is as large as the memory of the container, unless that states a size', () => {
  const sizeOf = (mem: number, container = REQUEST.container): string | undefined => {
    const shmMb = sharedMemoryMb([{ name: 'mem', type: 'SCALAR', scalar: mem }]);
    const { mounts } = specOf({ ...REQUEST, container, shmMb });
    return mounts.find(({ destination }) => destination === '/dev/shm')?.options?.at(-1);
  };

  assert.equal(sizeOf(2048), `size=${2 ** 31}`);
  assert.equal(sizeOf(32), `size=${2 ** 26}`);
  assert.equal(sizeOf(2048, { type: 'MESOS', linuxInfo: { shmSize: 1 } }), `size=${2 ** 20}`);
});

test('[C81] containers have namespaces of their own, and the network of the agent unless they ask for another', () => {
  assert.deepEqual(typesOf(specOf(REQUEST)), ['mount', 'uts', 'pid', 'ipc']);
  const alone = specOf({ ...REQUEST, network: { type: 'none', files: {}, hostname: 'c1' } });
  assert.deepEqual(typesOf(alone), ['mount', 'uts', 'pid', 'ipc', 'network']);
  const files = { hosts: '/run/hosts', resolvConf: '/etc/resolv.conf' };
  const joined: JoinedNetwork = { type: 'namespace', path: '/run/x', files, hostname: 'c1', networkInfos: [] };
  const spec = specOf({ ...REQUEST, network: joined });
  assert.deepEqual(spec.linux.namespaces.at(-1), { type: 'network', path: '/run/x' });
  const sources = spec.mounts.filter(({ destination }) => destination.startsWith('/etc/')).map(({ source }) => source);
  assert.deepEqual(sources, ['/etc/resolv.conf', '/run/hosts'], 'the image keeps what the agent lacks');
  assert.deepEqual([alone.hostname, spec.hostname, specOf(REQUEST).hostname], ['c1', 'c1', undefined]);
});

test('[C81] machines with control groups of version 2 hide those of others', () => {
  const machine = { ...REQUEST.machine, hasUnifiedCgroups: true };
  assert.deepEqual(typesOf(specOf({ ...REQUEST, machine })), ['mount', 'uts', 'pid', 'ipc', 'cgroup']);
});

test('[C82] in a network of its own, every user may listen on low ports and use ping', () => {
  const alone = specOf({ ...REQUEST, network: { type: 'none', files: {}, hostname: 'c1' } });
  assert.deepEqual(alone.linux.sysctl, OWN_NETWORK);
  assert.equal(specOf(REQUEST).linux.sysctl, undefined, 'the parameters of the agent do not change');
});

test('[C82] programs such as sudo work if root or the image has chosen the user', () => {
  assert.equal(specOf({ ...REQUEST, mayGainPrivileges: true }).process.noNewPrivileges, false);
  assert.equal(specOf(REQUEST).process.noNewPrivileges, true);
});

test('[C82] without a request a container cannot gain privileges or reach devices', () => {
  const { process, linux } = withProcess(specOf(REQUEST), ['a'], { A: 'b' });
  assert.equal(process.noNewPrivileges, true);
  assert.deepEqual(process.capabilities['ambient'], undefined);
  assert.equal(process.capabilities['bounding']?.includes('CAP_SYS_ADMIN'), false);
  assert.deepEqual(linux.resources, { devices: [{ allow: false, access: 'rwm' }], pids: { limit: 100 } });
  for (const path of ['/proc/kcore', '/proc/interrupts', '/sys/hot']) assert.ok(linux.maskedPaths.includes(path), path);
  assert.equal(linux.seccomp?.defaultAction, 'SCMP_ACT_ERRNO');
  assert.deepEqual([process.args, process.env], [['a'], ['A=b']]);
});

test('[C82] system calls that change the machine need the capability for them', () => {
  const allowed = (capabilities: Parameters<typeof defaultSeccomp>[0]): string[] =>
    defaultSeccomp(capabilities).syscalls.flatMap(({ names, args }) => (args === undefined ? names : []));
  for (const name of ['mount', 'unshare', 'bpf', 'keyctl', 'io_uring_setup', 'clone', 'reboot', 'init_module']) {
    assert.equal(allowed([]).includes(name), false, name);
  }
  assert.ok(allowed(['SYS_ADMIN']).includes('mount'));
  assert.equal(allowed(['SYS_ADMIN']).includes('reboot'), false);
});

test('[C82] frameworks get the capabilities that they request within the bounds of the operator', () => {
  const request = (names: readonly string[]): object => ({ effectiveCapabilities: { capabilities: names } });
  assert.deepEqual(capabilitiesOf(request(['NET_ADMIN']), limits), {
    bounding: ['NET_ADMIN'],
    effective: ['NET_ADMIN'],
    isRequested: true,
  });
  const refused = /Requested capabilities '{ SYS_ADMIN }', but only/;
  assert.throws(() => capabilitiesOf(request(['SYS_ADMIN']), limits), refused);
  const both = { capabilityInfo: {}, effectiveCapabilities: {} };
  assert.throws(() => capabilitiesOf(both, limits), /Only one of 'capability_info' or 'effective_capabilities'/);
});

test('[C83] resource limits of processes are those of the framework', () => {
  const one = { type: 'RLMT_NOFILE', soft: 10, hard: 20 } as const;
  assert.deepEqual(rlimitsOf({ rlimits: [one] }), [{ type: 'RLIMIT_NOFILE', soft: 10, hard: 20 }]);
  assert.throws(() => rlimitsOf({ rlimits: [{ ...one, soft: 30 }] }), /'soft' is above 'hard'/);
  assert.throws(() => rlimitsOf({ rlimits: [{ type: 'RLMT_CPU', soft: 1 }] }), /set both/);
});

test('[C91] command and image are merged as in Mesos', () => {
  const both = { entrypoint: ['e', '1'], cmd: ['c', '2'] };
  const argvOf = (info: object, image = both): readonly string[] => {
    const command = commandInImage(info, image);
    return command.shell ? ['sh', command.value] : command.arguments;
  };
  assert.deepEqual(argvOf({ shell: false }), ['e', '1', 'c', '2']);
  assert.deepEqual(argvOf({ shell: false, arguments: ['x'] }), ['e', '1', 'x']);
  assert.deepEqual(argvOf({ shell: false }, { ...both, entrypoint: [] }), ['c', '2']);
  assert.deepEqual(argvOf({ shell: false, arguments: ['x'] }, { ...both, entrypoint: [] }), ['c', 'x']);
  assert.deepEqual(argvOf({ shell: false, value: 'v', arguments: ['v', 'x'] }), ['v', 'x']);
  assert.deepEqual(argvOf({ value: 'v' }), ['sh', 'v']);
  assert.throws(() => argvOf({ shell: false }, { entrypoint: [], cmd: [] }), /No executable is found/);
  assert.throws(() => argvOf({}), /the command is empty/);
  assert.equal(imageEnvironment({ env: ['A=b=c', 'x', 'PATH=/p'] })['PATH'], '/p');
});

test('users of an image come from its own files, also through links', () => {
  const layer = join(ground, 'layer');
  mkdirSync(join(layer, 'etc'), { recursive: true });
  writeFileSync(join(layer, 'etc/passwd'), 'root:x:0:0::/:/bin/sh\nweb:x:33:34::/:/bin/sh\n');
  writeFileSync(join(layer, 'etc/group'), 'logs:x:77:a,web\n');
  assert.deepEqual(findImageUser('web', [layer]), { uid: 33, gid: 34, additionalGids: [34, 77] });
  assert.deepEqual(findImageUser('web:logs', [layer]), { uid: 33, gid: 77, additionalGids: [77] });
  assert.deepEqual(findImageUser('5:6', [layer]), { uid: 5, gid: 6, additionalGids: [6] });
  assert.throws(() => findImageUser('none', [layer]), /has no user none/);
  const hostile = join(ground, 'hostile');
  mkdirSync(join(hostile, 'etc'), { recursive: true });
  symlinkSync('/etc/passwd', join(hostile, 'etc/passwd'));
  assert.throws(() => findImageUser('root', [hostile, layer]), /too many symbolic links/);
  symlinkSync('../../../../../etc/group', join(hostile, 'etc/group'));
  const store = join(ground, 'store');
  mkdirSync(join(store, 'nix/etc'), { recursive: true });
  writeFileSync(join(store, 'nix/etc/passwd'), 'nobody:x:65534:65534::/:/bin/sh\n');
  symlinkSync('/nix/etc', join(store, 'etc'));
  assert.equal(findImageUser('nobody', [store]).uid, 65534, 'links lead to files of the image');
});

test('[C87] volumes cannot hide system directories or follow links out of the sandbox', () => {
  const directory = join(ground, 'sandbox');
  mkdirSync(directory);
  symlinkSync('/etc', join(directory, 'link'));
  const rules = { directory, target: '/sandbox', allowsPrivileged: true };
  const mount = (containerPath: string, hostPath: string): string => {
    const { source, destination } = volumeMounts([{ mode: 'RO', containerPath, hostPath }], [], rules)[1]!;
    return `${source} ${destination}`;
  };
  assert.equal(mount('/data', 'a/b'), `${directory}/a/b /data`);
  writeFileSync(join(directory, 'file'), '');
  assert.equal(mount('/data', 'file'), `${directory}/file /data`);
  assert.equal(mount('data', '/tmp'), '/tmp /sandbox/data');
  for (const path of ['link', 'link/x', '../x']) assert.throws(() => mount('/data', path), /out of the sandbox/, path);
  for (const path of ['/', '/proc', '/sys/x', '/dev', '../x', '/x/../proc', '.']) {
    assert.throws(() => mount(path, '/tmp'), /is not allowed/, path);
  }
  assert.throws(() => mount('/data', '/none'), /does not exist/);
  const ofAgent = { mode: 'RW', containerPath: '/x', hostPath: '/etc' } as const;
  const careful = { ...rules, allowsPrivileged: false };
  assert.throws(() => volumeMounts([ofAgent], [], careful), /is a host path, which the agent does not allow/);
});

test('[A84] a persistent volume keeps its data for later tasks, as a link or a mount in their sandbox', async () => {
  const workDir = join(ground, 'work');
  const sandboxes = ['one', 'two'].map((name) => join(workDir, name));
  for (const sandbox of sandboxes) mkdirSync(sandbox, { recursive: true });
  const disk = { persistence: { id: 'v1' }, volume: { mode: 'RW', containerPath: 'data/here' } } as const;
  const reservations = [{ type: 'DYNAMIC', role: 'a/b' }];
  const resources = [{ name: 'disk', type: 'SCALAR', scalar: 1, reservations, disk }];
  const open = (sandbox: string): PersistentVolume[] => openVolumes(workDir, resources as Resource[], sandbox);
  linkVolumes(open(sandboxes[0]!), sandboxes[0]!);
  writeFileSync(join(sandboxes[0]!, 'data/here/file'), 'kept');
  linkVolumes(open(sandboxes[1]!), sandboxes[1]!);
  assert.equal(readFileSync(join(sandboxes[1]!, 'data/here/file'), 'utf8'), 'kept');
  symlinkSync(ground, join(sandboxes[0]!, 'out'));
  const leading = [{ path: '/', containerPath: 'out/here', mode: 'RW' as const }];
  assert.throws(() => linkVolumes(leading, sandboxes[0]!), /out is not a directory/);
  const rules = { directory: sandboxes[0]!, target: '/sandbox', allowsPrivileged: false };
  const { source, destination } = volumeMounts([], open(sandboxes[0]!), rules)[1]!;
  assert.deepEqual([source, destination], [join(workDir, 'volumes/roles/a b/v1'), '/sandbox/data/here']);
  for (const one of resources as Resource[]) await removeVolume(workDir, one);
  assert.equal(existsSync(source), false);
});

test('[A84] a volume of the sandbox that names a persistent volume shows the data of that', () => {
  const directory = join(ground, 'own-sandbox');
  const kept = join(ground, 'kept');
  for (const path of [directory, kept]) mkdirSync(path);
  const persistent = [
    { path: kept, containerPath: 'data', mode: 'RW' as const },
    { path: kept, containerPath: 'fixed/', mode: 'RO' as const },
  ];
  const rules = { directory, target: '/sandbox', allowsPrivileged: false };
  const mount = (hostPath: string): string => {
    const { source, options } = volumeMounts([{ mode: 'RW', containerPath: '/db', hostPath }], persistent, rules)[3]!;
    return `${source} ${options[1]}`;
  };
  assert.equal(mount('data'), `${kept} rw`);
  assert.equal(mount('./data/new'), `${kept}/new rw`);
  assert.equal(mount('fixed/new'), `${kept}/new ro`);
  assert.equal(mount('database'), `${directory}/database rw`);
  symlinkSync('/etc', join(kept, 'link'));
  const leading = ['data/link', 'data/../../x', '../data'];
  for (const path of leading) assert.throws(() => mount(path), /out of the sandbox/, path);
});

test('[A84] the data of a volume on a disk of its own is deleted with it, and the disk stays', async () => {
  const workDir = join(ground, 'on-disk');
  const sandbox = join(workDir, 'sandbox');
  const disk = join(ground, 'private', 'disk');
  for (const path of [sandbox, disk]) mkdirSync(path, { recursive: true });
  chmodSync(join(ground, 'private'), 0o700);
  const volumeOn = (source: NonNullable<NonNullable<Resource['disk']>['source']>): Resource[] => {
    const info = { persistence: { id: 'v1' }, volume: { mode: 'RW', containerPath: 'data' }, source } as const;
    return [{ name: 'disk', type: 'SCALAR', scalar: 1, reservations: [], disk: info }];
  };
  const whole = volumeOn({ type: 'MOUNT', mount: { root: disk } });
  assert.deepEqual(
    openVolumes(workDir, whole, sandbox).map(({ path }) => path),
    [disk],
  );
  assert.equal(statSync(join(ground, 'private')).mode & 0o777, 0o700, 'its parents are those of the operator');
  mkdirSync(join(disk, 'old'));
  writeFileSync(join(disk, 'old/file'), 'secret');
  for (const one of whole) await removeVolume(workDir, one);
  assert.deepEqual(readdirSync(disk), []);
  mkdirSync(join(workDir, 'ssd'));
  const [relative] = openVolumes(workDir, volumeOn({ type: 'PATH', path: { root: 'ssd' } }), sandbox);
  assert.equal(relative!.path, join(workDir, 'ssd/volumes/roles/*/v1'), 'relative disks are in the work directory');
});
