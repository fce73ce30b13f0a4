/** GPUs and other devices of the Container Device Interface, with a made-up device. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { describeDevice, readCdiDevices } from '../../../src/containers/oci/cdi.js';
import { variablesFor, withDevices } from '../../../src/containers/oci/cdi-edits.js';
import type { OciSpec } from '../../../src/containers/oci/spec.js';
import type { Device } from '../../../src/resources/devices.js';

const ground = mkdtempSync(join(tmpdir(), 'mete-cdi-'));
after(() => rmSync(ground, { recursive: true, force: true }));

const WITHOUT_DEVICES: OciSpec = {
  ociVersion: '1.0.2',
  process: {
    terminal: false,
    user: { uid: 0, gid: 0, additionalGids: [] },
    args: ['true'],
    env: [],
    cwd: '/',
    capabilities: {},
    rlimits: [],
    noNewPrivileges: true,
  },
  root: { path: '/', readonly: true },
  mounts: [],
  linux: { namespaces: [], cgroupsPath: '/c', resources: { devices: [] }, maskedPaths: [], readonlyPaths: [] },
};

const device = (name: string): object => ({
  name,
  containerEdits: { deviceNodes: [{ path: `/dev/gpu${name}`, hostPath: '/dev/null' }], env: [`GPU_${name}=1`] },
});
const FILE = {
  cdiVersion: '0.6.0',
  kind: 'example.com/gpu',
  devices: [device('0'), device('1'), device('all')],
  containerEdits: {
    additionalGids: [0, 44],
    mounts: [{ hostPath: '/usr/lib/driver.so', containerPath: '/usr/lib/driver.so' }],
    hooks: [{ hookName: 'createContainer', path: '/bin/true', args: ['true'] }],
  },
};
mkdirSync(join(ground, 'cdi'));
writeFileSync(join(ground, 'cdi/gpus.json'), JSON.stringify(FILE));

const read = (...directories: string[]): ReturnType<typeof readCdiDevices> =>
  readCdiDevices('example.com/gpu', directories, assert.ifError);

test('an invalid description of devices is reported with its file, and the other files count', async () => {
  const directory = join(ground, 'invalid');
  mkdirSync(directory);
  for (const text of ['{', 'null', '{}', '{"kind":"example.com/gpu","devices":7}']) {
    writeFileSync(join(directory, 'x.json'), text);
    const errors: string[] = [];
    const directories = [directory, join(ground, 'cdi')];
    const found = await readCdiDevices('example.com/gpu', directories, ({ message }) => errors.push(message));
    assert.match(errors.join(), /^INVALID_ARGUMENT.*x\.json/);
    assert.equal(found.length, 2);
  }
});

test('[C88] a container gets certain GPUs with the files and groups that they need', async () => {
  const devices = await read(join(ground, 'cdi'), join(ground, 'none'));
  assert.deepEqual(
    devices.map(({ name }) => name),
    ['example.com/gpu=0', 'example.com/gpu=1'],
  );
  const taken = devices.slice(0, 1);
  const { linux, mounts, hooks, process } = withDevices(WITHOUT_DEVICES, taken);
  // /dev/null is 1:3.
  assert.deepEqual(linux.devices, [
    { path: '/dev/gpu0', type: 'c', major: 1, minor: 3, fileMode: 0o666, uid: 0, gid: 0 },
  ]);
  assert.deepEqual(linux.resources.devices, [{ allow: true, type: 'c', major: 1, minor: 3, access: 'rwm' }]);
  assert.deepEqual(
    mounts.map(({ destination }) => destination),
    ['/usr/lib/driver.so'],
  );
  assert.deepEqual(hooks?.['createContainer'], [{ path: '/bin/true', args: ['true'] }]);
  assert.deepEqual(process.user.additionalGids, [44]);
  assert.deepEqual(variablesFor(taken), ['GPU_0=1']);
});

test('[C88] a GPU with several names is one device', async () => {
  const directory = join(ground, 'names');
  mkdirSync(directory);
  const devices = ['0', '1'].flatMap((name) => [device(name), { ...device(name), name: `GPU-${name}` }]);
  writeFileSync(join(directory, 'nvidia.json'), JSON.stringify({ ...FILE, devices: [...devices, device('all')] }));
  const found = await read(directory);
  assert.deepEqual(
    found.map(({ name }) => name),
    ['example.com/gpu=0', 'example.com/gpu=1'],
  );
  assert.deepEqual(found[1]?.aliases, ['1', 'GPU-1']);
});

const GPU: Device = {
  resource: 'gpus',
  id: 'GPU-b',
  uuid: 'GPU-b',
  model: '',
  nodes: ['/dev/nvidia1'],
  cdiKind: 'nvidia.com/gpu',
  cdiName: 'nvidia.com/gpu=0',
  needsCdi: true,
};

/** The name that a launch finds for a GPU in a file with these nodes by name. */
async function launchWith(nodes: Record<string, string[]>, gpu = GPU, containerEdits = {}): Promise<string> {
  const directory = mkdtempSync(join(ground, 'launch-'));
  const devices = Object.entries(nodes).map(([name, paths]) => {
    const deviceNodes = paths.map((path) => ({ path, hostPath: `/run/nvidia/driver${path}` }));
    return { name, containerEdits: { deviceNodes } };
  });
  writeFileSync(join(directory, 'nvidia.json'), JSON.stringify({ kind: 'nvidia.com/gpu', devices, containerEdits }));
  return (await describeDevice(gpu, [directory])).name.replace(/.*=/, '');
}

test('a launch finds a GPU under each naming of the toolkit, whatever name it had before', async () => {
  for (const [first, second] of [
    ['0', '1'],
    ['gpu0', 'gpu1'],
    ['GPU-a', 'GPU-b'],
  ] as const) {
    const nodes = { [first]: ['/dev/nvidia0'], [second]: ['/dev/nvidia1'], all: ['/dev/nvidia0', '/dev/nvidia1'] };
    assert.equal(await launchWith(nodes), second);
  }
  assert.equal(await launchWith({ all: ['/dev/dxg'] }, { ...GPU, nodes: [] }), 'all');

  const instances = { '1:0': ['/dev/nvidia1', '/dev/cap3'], '1:1': ['/dev/nvidia1', '/dev/cap4'] };
  const instance = { ...GPU, id: 'MIG-c', uuid: 'MIG-c' };
  assert.equal(await launchWith(instances, { ...instance, nodes: ['/dev/nvidia1', '/dev/cap3'] }), '1:0');
  await assert.rejects(launchWith(instances, instance), /describes MIG-c/);
});

test('a launch fails if the container would lack the driver, or get the GPUs of others', async () => {
  await assert.rejects(launchWith({ 0: ['/dev/nvidia0'] }), /describes GPU-b.*nvidia-ctk cdi generate/);
  await assert.rejects(launchWith({ all: ['/dev/nvidia0', '/dev/nvidia1'] }), /would lack its driver/);

  const mounts = [{ hostPath: '/missing/libcuda.so.550', containerPath: '/usr/lib/libcuda.so.550' }];
  await assert.rejects(launchWith({ 1: ['/dev/nvidia1'] }, GPU, { mounts }), /libcuda.so.550, which does not exist/);
  assert.equal(await launchWith({}, { ...GPU, needsCdi: false }), 'GPU-b');
});

function edited(edits) {
  const process = { ...WITHOUT_DEVICES.process, user: { uid: 1000, gid: 100, additionalGids: [] } };
  return withDevices({ ...WITHOUT_DEVICES, process }, [{ name: 'any', aliases: [], edits: [edits] }]);
}

test('a node has the type, mode, owner and permissions that its description gives it', () => {
  const { linux } = edited({
    deviceNodes: [
      { path: '/dev/a', hostPath: '/dev/null', fileMode: 0o20640, uid: 0, gid: 44, permissions: 'r' },
      { path: '/dev/b', type: 'b', major: 240, fileMode: 0o600, permissions: 'none' },
      { path: '/dev/c', type: 'p' },
    ],
  });
  assert.deepEqual(linux.devices, [
    { path: '/dev/a', type: 'c', major: 1, minor: 3, fileMode: 0o640, uid: 0, gid: 44 },
    { path: '/dev/b', type: 'b', major: 240, minor: 0, fileMode: 0o600, uid: 1000, gid: 100 },
    { path: '/dev/c', type: 'p', major: 0, minor: 0, fileMode: 0o666, uid: 1000, gid: 100 },
  ]);
  assert.deepEqual(linux.resources.devices, [{ allow: true, type: 'c', major: 1, minor: 3, access: 'r' }]);
});

test('a mount keeps its type, and does not hide the mounts below it', () => {
  const { mounts } = edited({
    mounts: [
      { hostPath: '/usr/lib/x.so', containerPath: '/scratch/x.so', options: ['bind'] },
      { hostPath: 'tmpfs', containerPath: '/scratch', type: 'tmpfs' },
    ],
  });
  assert.deepEqual(mounts, [
    { destination: '/scratch', source: 'tmpfs', type: 'tmpfs', options: [] },
    { destination: '/scratch/x.so', source: '/usr/lib/x.so', options: ['bind'] },
  ]);
});
