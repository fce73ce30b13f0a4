/** Finding devices on made-up machines. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { withDevices } from '../../../src/agent/shell/devices.js';
import { findDevices, fitDevices, recheckDevices } from '../../../src/containers/devices/find-devices.js';
import type { MachineFiles } from '../../../src/containers/devices/machine-files.js';
import { openDevices } from '../../../src/daemon/devices.js';
import { AGENT_SETTINGS } from '../../../src/daemon/settings/agent-settings.js';
import { loadConfig } from '../../../src/daemon/settings/config.js';
import { type Device, deviceVariables } from '../../../src/resources/devices.js';
import { parseResources } from '../../../src/resources/parse-text.js';
import fc from '../../property.js';
import { gpuXml, instanceXml, madeUpMachine, procFile } from './made-up-machine.js';

const AUTO = { devices: 'auto', gpuKind: 'nvidia.com/gpu', gpuUuids: false };
const NODES = { '/dev/nvidia0': '', '/dev/nvidia1': '', '/dev/nvidiactl': '' };

const find = (machine: MachineFiles, more = {}): Promise<Device[]> =>
  findDevices(machine, { ...AUTO, ...more }, (text) => assert.match(text, /^nvidia-smi reports no GPU/));
const brief = (devices: readonly Device[]): string[] =>
  devices.map(({ id, index, model, memoryMb, nodes, isLost }) =>
    [id, index, model, memoryMb, ...nodes, isLost === true ? 'lost' : ''].join(' ').replace(/ +/g, ' ').trim(),
  );

test('[C19] nvidia-smi: GPUs are numbered by their bus, and have the nodes of their minor numbers', async (t) => {
  const machine = madeUpMachine(t, { ...NODES, report: gpuXml('B1', '0') + gpuXml('3B', '1') });
  const found = await find(machine);
  assert.deepEqual(brief(found), [
    'GPU-3B 0 NVIDIA A100-SXM4-80GB 81920 /dev/nvidia1',
    'GPU-B1 1 NVIDIA A100-SXM4-80GB 81920 /dev/nvidia0',
  ]);
  assert.deepEqual(deviceVariables(found, found.slice(1), 'all'), {
    METE_ASSIGNED_GPUS: 'GPU-B1',
    METE_ASSIGNED_GPUS_NUMBERS: '1',
    CUDA_VISIBLE_DEVICES: '1',
    CUDA_DEVICE_ORDER: 'PCI_BUS_ID',
  });
  const byUuid = await find(machine, { gpuUuids: true });
  assert.equal(deviceVariables(byUuid, byUuid, 'own')['CUDA_VISIBLE_DEVICES'], 'GPU-3B,GPU-B1');
  for (const all of [found, byUuid]) {
    assert.equal(deviceVariables(all, all.slice(1), 'own')['METE_ASSIGNED_GPUS_NUMBERS'], '1', 'also in a cgroup');
  }
  assert.deepEqual(await find(machine, { devices: 'none' }), []);
});

test('[C19] each MIG instance is a device, and its GPU is none', async (t) => {
  const access = '/proc/driver/nvidia/capabilities/gpu1/mig';
  const found = await find(
    madeUpMachine(t, {
      ...NODES,
      report: gpuXml('01', '1', { instances: instanceXml(0, 3) + instanceXml(1, 4) }) + gpuXml('02', '0'),
      list: 'GPU 0: A100 (UUID: GPU-01)\n  MIG 1g.20gb     Device  0: (UUID: MIG-a)\nGPU 1: A100 (UUID: GPU-02)\n',
      [`${access}/gi3/access`]: 'DeviceFileMinor: 165\n',
      [`${access}/gi3/ci0/access`]: 'DeviceFileMinor: 166\n',
    }),
  );
  const caps = '/dev/nvidia-caps/nvidia-cap';
  assert.deepEqual(brief(found), [
    `MIG-a NVIDIA A100-SXM4-80GB MIG 1g.20gb 19968 /dev/nvidia1 ${caps}165 ${caps}166`,
    'MIG-GPU-01/4/0 NVIDIA A100-SXM4-80GB MIG 20gb 19968 /dev/nvidia1',
    'GPU-02 NVIDIA A100-SXM4-80GB 81920 /dev/nvidia0',
  ]);
  assert.equal(deviceVariables(found, found.slice(0, 1), 'own')['CUDA_VISIBLE_DEVICES'], 'MIG-a');
});

test('a GPU is lost if nvidia-smi says so, in its report or in an error, or if its node is missing', async (t) => {
  const proc = { ...procFile('3B', 0), ...procFile('B1', 1) };
  const lostIn = async (files: Record<string, string>): Promise<string[]> =>
    (await find(madeUpMachine(t, { ...proc, ...files }))).map(({ id, isLost }) => `${id} ${isLost}`);
  const reports = [
    gpuXml('3B', '0') + gpuXml('B1', '1', { total: 'GPU is lost' }),
    'Unable to determine the device handle for GPU0000:B1:00.0: Unknown Error',
    `Unable to determine the device handle for GPU1: 0000:B1:00.0: Unknown Error\n${gpuXml('3B', '0')}`,
  ];
  for (const report of reports) assert.deepEqual(await lostIn({ ...NODES, report }), ['GPU-3B false', 'GPU-B1 true']);
  assert.deepEqual(await lostIn({ '/dev/nvidia0': '' }), ['GPU-3B false', 'GPU-B1 true']);
});

test('if nvidia-smi fails as a whole, the agent warns, and all GPUs are lost', async (t) => {
  const report = 'Failed to initialize NVML: Driver/library version mismatch';
  const warnings: string[] = [];
  const machine = madeUpMachine(t, { ...NODES, ...procFile('3B', 0), report });
  const found = await findDevices(machine, AUTO, (text) => warnings.push(text));
  assert.deepEqual(brief(found), ['GPU-3B 0 Tesla T4 /dev/nvidia0 lost']);
  assert.deepEqual(warnings, [`nvidia-smi reports no GPU: ${report}`]);
});

test('the agent logs once why nvidia-smi has begun to fail, also if it prints nothing', async (t) => {
  const machine = madeUpMachine(t, { report: gpuXml('3B', '0') });
  const warnings: string[] = [];
  const config = loadConfig(AGENT_SETTINGS, {}, {}, undefined);
  const { check } = await openDevices(config, machine.environment, (_level, text) => {
    if (text.startsWith('nvidia-smi')) warnings.push(text);
  });
  writeFileSync(machine.path('report'), '');
  await check?.recheck();
  await check?.recheck();
  assert.deepEqual(warnings, ['nvidia-smi reports no GPU: no output, status 15']);
});

test('a GPU that appears after the start of the agent does not lead a task to the GPU of another', async (t) => {
  const found = (...buses: string[]): Promise<Device[]> =>
    find(madeUpMachine(t, { ...NODES, report: buses.map((bus) => gpuXml(bus, bus === '3B' ? '0' : '1')).join('') }));
  const selectors = (all: readonly Device[]): (string | undefined)[] =>
    (['all', 'own'] as const).map((view) => deviceVariables(all, all, view)['CUDA_VISIBLE_DEVICES']);
  const atStart = await found('B1');
  assert.deepEqual(selectors(recheckDevices(atStart, await found('3B', 'B1'))), ['GPU-B1', 'GPU-B1']);
  assert.deepEqual(selectors(recheckDevices(atStart, await found('B1'))), ['0', '0']);
  assert.deepEqual(
    recheckDevices(atStart, await found('3B')).map(({ isLost }) => isLost),
    [true],
  );
  const withoutUuids = (all: readonly Device[]): Device[] => all.map((device) => ({ ...device, uuid: undefined }));
  assert.equal(selectors(recheckDevices(withoutUuids(atStart), withoutUuids(await found('3B', 'B1'))))[0], '1');
});

test('a GPU that needs a reset or a reboot is lost', async (t) => {
  const isLostWith = async (action: string): Promise<boolean | undefined> => {
    const report = gpuXml('3B', '0').replace('<uuid>', `<gpu_recovery_action>${action}</gpu_recovery_action><uuid>`);
    return (await find(madeUpMachine(t, { ...NODES, report })))[0]!.isLost;
  };

  for (const action of ['Reset', 'Reboot', 'Drain and Reset']) assert.equal(await isLostWith(action), true, action);
  for (const action of ['None', 'N/A', 'Drain P2P']) assert.equal(await isLostWith(action), false, action);
});

test('a GPU is lost if its compute mode prohibits all programs', async (t) => {
  for (const mode of ['Default', 'Exclusive_Process', 'Prohibited']) {
    const report = gpuXml('3B', '0').replace('<uuid>', `<compute_mode>${mode}</compute_mode><uuid>`);
    const [gpu] = await find(madeUpMachine(t, { ...NODES, report }));
    assert.equal(gpu!.isLost, mode === 'Prohibited', mode);
  }
});

test('a CDI file that is written after the start of the agent counts from the next check', async (t) => {
  const files = { ...NODES, ...procFile('3B', 0) };
  const device = '{name: "0", containerEdits: {deviceNodes: [{path: /dev/nvidia0}]}}';
  const yaml = `cdiVersion: 0.5.0\nkind: nvidia.com/gpu\ndevices: [${device}]\n`;
  const atStart = await find(madeUpMachine(t, files));
  const now = await find(madeUpMachine(t, { ...files, '/var/run/cdi/nvidia.yaml': yaml }));

  assert.equal(atStart[0]!.cdiName, undefined);
  assert.equal(recheckDevices(atStart, now)[0]!.cdiName, 'nvidia.com/gpu=0');
});

test('the display unit of a Ryzen is not offered, and the card after it keeps its number', async (t) => {
  const nodes = '/sys/class/kfd/kfd/topology/nodes';
  const found = await find(
    madeUpMachine(t, {
      [`${nodes}/1/properties`]: 'simd_count 4\nsimd_per_cu 2\ndrm_render_minor 128\n',
      [`${nodes}/2/properties`]: 'simd_count 192\nsimd_per_cu 2\ndrm_render_minor 129\n',
    }),
  );
  const offered = fitDevices(found, new Map(), AUTO, {}).filter(({ isWithheld }) => isWithheld !== true);

  assert.deepEqual(
    offered.map(({ id, index }) => [id, index]),
    [['renderD129', 1]],
  );
});

test('any part of a report, and any other output, gives devices or none', async (t) => {
  const whole = gpuXml('01', 'N/A', { instances: instanceXml(0, 3) }) + gpuXml('02', '0');
  const machine = madeUpMachine(t, {});
  await fc.assert(
    fc.property(fc.nat(whole.length), fc.nat(whole.length), fc.string(), async (from, to, noise) => {
      machine.output = () => Promise.resolve(whole.slice(0, from) + noise + whole.slice(to));
      for (const { memoryMb = 0 } of await find(machine)) assert.ok(Number.isInteger(memoryMb));
    }),
  );
});

test('[C19] AMD GPUs are found in the topology of KFD, unless the machine has those of NVIDIA', async (t) => {
  const nodes = '/sys/class/kfd/kfd/topology/nodes';
  const gpu = (minor: number, id: string): string =>
    `simd_count 416\ngfx_target_version 90010\ndrm_render_minor ${minor}\nunique_id ${id}\n`;
  const files = {
    [`${nodes}/0/properties`]: 'cpu_cores_count 64\nsimd_count 0\ndrm_render_minor 0\n',
    [`${nodes}/2/properties`]: gpu(128, '18446744073709551614'),
    [`${nodes}/2/mem_banks/0/properties`]: 'heap_type 1\nsize_in_bytes 68702699520\n',
    [`${nodes}/10/properties`]: gpu(129, '0'),
    '/sys/class/drm/renderD128/device/product_name': 'AMD Instinct MI210\n',
    '/dev/dri/renderD128': '',
    '/dev/dri/renderD129': '',
    '/dev/kfd': '',
  };
  const found = await find(madeUpMachine(t, files));
  assert.deepEqual(brief(found), [
    'GPU-fffffffffffffffe 0 AMD Instinct MI210 gfx90a 65520 /dev/dri/renderD128',
    'renderD129 1 AMD gfx90a /dev/dri/renderD129',
  ]);
  assert.deepEqual(deviceVariables(found, [], 'all'), {
    METE_ASSIGNED_GPUS: '',
    METE_ASSIGNED_GPUS_NUMBERS: '',
    ROCR_VISIBLE_DEVICES: '',
  });
  const forRay = await find(madeUpMachine(t, files), { gpuVariable: 'HIP_VISIBLE_DEVICES' });
  assert.equal(deviceVariables(forRay, forRay.slice(1), 'all')['HIP_VISIBLE_DEVICES'], '1');
  assert.deepEqual(brief(await find(madeUpMachine(t, { ...files, ...procFile('3B', 0) }))), ['GPU-3B 0 Tesla T4']);
});

test('[C19] descriptions of CDI in YAML belong to the GPUs with their nodes, or are the GPUs', async (t) => {
  const entry = (name: string, minor: number): string =>
    `  - name: "${name}"\n    containerEdits:\n      deviceNodes:\n        - path: /dev/nvidia${minor}\n`;
  const entries = entry('0', 1) + entry('1', 0) + entry('all', 0);
  const yaml = `---\ncdiVersion: 0.5.0\nkind: nvidia.com/gpu\ndevices:\n${entries}`;
  const files = { ...NODES, '/var/run/cdi/nvidia.yaml': yaml };
  const found = await find(madeUpMachine(t, { ...files, ...procFile('3B', 0) }));
  assert.deepEqual(
    found.map(({ id, cdiName }) => [id, cdiName]),
    [['GPU-3B', 'nvidia.com/gpu=1']],
  );
  const alone = await find(madeUpMachine(t, files));
  assert.deepEqual(brief(alone), ['nvidia.com/gpu=0 0 /dev/nvidia1', 'nvidia.com/gpu=1 1 /dev/nvidia0']);
});

test('a file states devices of any kind; its mistakes are errors', async (t) => {
  const stated = (text: string): Promise<Device[]> => {
    const machine = madeUpMachine(t, { ...NODES, '/devices.yaml': text });
    return find(machine, { devices: machine.path('/devices.yaml') });
  };
  const found = await stated('- {model: L4, nodes: [/dev/nvidia1]}\n- {resource: fpgas, nodes: [/dev/fpga0]}\n- {}');
  assert.deepEqual(brief(found), ['gpus-0 0 L4 /dev/nvidia1', 'fpgas-0 0 /dev/fpga0 lost', 'gpus-1 1']);
  const mistakes = [
    ['a: [', /--devices/],
    ['model: L4', /not a list/],
    ['[7]', /device 1 is not an object/],
    ['[{modell: x}]', /has the field modell/],
    ['[{memoryMb: 8GB}]', /memoryMb of device 1/],
    ['[{resource: cpus}]', /resource of device 1/],
    ['[{index: 1}, {}]', /device 2 repeats/],
  ] as const;
  for (const [text, message] of mistakes) await assert.rejects(stated(text), { code: 'INVALID_ARGUMENT', message });
});

test('[C19] an agent offers the GPUs that it finds, as far as its resources and its variable allow', async (t) => {
  const files = { ...procFile('01', 0), ...procFile('02', 1), ...procFile('03', 2) };
  const offered = (found: readonly Device[], text: string, gpus?: number, environment = {}): string => {
    const all = fitDevices(found, new Map(gpus === undefined ? [] : [['gpus', gpus]]), AUTO, environment);
    const ids = all.filter(({ isWithheld }) => isWithheld !== true).map(({ id }) => id);
    return `${withDevices(parseResources(text), all).amount('gpus')} ${ids.join()}`;
  };
  const found = await find(madeUpMachine(t, files));
  assert.equal(offered(found, 'cpus:1'), '3 GPU-01,GPU-02,GPU-03');
  assert.equal(offered(found, 'gpus:1', 1), '1 GPU-01');
  assert.equal(offered(found, 'cpus:1', 0), '0 ');
  assert.equal(offered(found, 'gpus:2;gpus(ml):2', 4), '3 GPU-01,GPU-02,GPU-03');
  assert.equal(offered([], 'gpus:2', 2), '2 gpus-0,gpus-1');
  const inJob = await find(madeUpMachine(t, files, { CUDA_VISIBLE_DEVICES: '2,GPU-02' }));
  assert.equal(offered(inJob, 'cpus:1'), '2 GPU-02,GPU-03');
  const ended = await find(madeUpMachine(t, files, { CUDA_VISIBLE_DEVICES: '2,-1,0' }));
  assert.equal(offered(ended, 'cpus:1'), '1 GPU-03');
  const renamed = madeUpMachine(t, files, { HIP_VISIBLE_DEVICES: '1' });
  assert.equal(offered(await find(renamed, { gpuVariable: 'HIP_VISIBLE_DEVICES' }), 'cpus:1'), '1 GPU-02');
  for (const [first, second, expected] of [
    ['2', '0', '1 GPU-03'],
    ['1,2', '1', '1 GPU-03'],
    ['2,0', '1', '1 GPU-01'],
    ['1,2', 'GPU-01,GPU-02', '1 GPU-02'],
    ['1,2', '1,2', '2 GPU-02,GPU-03'],
    ['1,2', '', '0 '],
  ] as const) {
    const both = madeUpMachine(t, files, { CUDA_VISIBLE_DEVICES: first, HIP_VISIBLE_DEVICES: second });
    assert.equal(offered(await find(both, { gpuVariable: 'HIP_VISIBLE_DEVICES' }), 'cpus:1'), expected, second);
  }
  const assumed = (list: string): string => offered([], 'gpus:2', 2, { CUDA_VISIBLE_DEVICES: list });
  assert.deepEqual(['4,5,6', 'GPU-a', '1,1', ''].map(assumed), ['2 gpus-4,gpus-5', '1 GPU-a', '1 gpus-1', '0 ']);
});
