/** The file in which an operator states the devices of an agent: a list in YAML or JSON. */
import { MeteError } from '../../base/errors.js';
import type { Device } from '../../resources/devices.js';
import { CUDA_VARIABLE } from './nvidia.js';
import { type MachineFiles, readDataFile } from './machine-files.js';

const isText =
  (form: RegExp) =>
  (value: unknown): boolean =>
    typeof value === 'string' && form.test(value);
const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && Number(value) >= 0;
const isWord = isText(/^[\w./:-]{1,128}$/);
const arePaths = (value: unknown): boolean => Array.isArray(value) && value.every(isText(/^\/[^\0]+$/));

/** For each field its check, and a valid value for the hint. */
const FIELDS: ReadonlyMap<string, readonly [isValid: (value: unknown) => boolean, example: string]> = new Map([
  ['resource', [isText(/^(?!(cpus|mem|disk|ports)$)[a-z][\w-]{0,63}$/), 'gpus']],
  ['model', [isText(/^[ -~]{1,128}$/), 'NVIDIA A100']],
  ['memoryMb', [isCount, '81920']],
  ['uuid', [isWord, 'GPU-8932f937']],
  ['index', [isCount, '0']],
  ['variable', [isText(/^[A-Za-z_]\w{0,127}$/), CUDA_VARIABLE]],
  ['nodes', [arePaths, '[/dev/nvidia0]']],
  ['driverNodes', [arePaths, '[/dev/nvidiactl]']],
  ['cdiName', [isText(/^[\w./-]+=[\w.:-]+$/), 'nvidia.com/gpu=0']],
]);

export const MAX_DEVICES = 1024;

/** A device is lost while one of its nodes is missing. Rejects with MeteError INVALID_ARGUMENT. */
export async function readDeviceFile(path: string, machine: MachineFiles): Promise<Device[]> {
  const refuse = (reason: string, hint: string): never => {
    throw new MeteError('INVALID_ARGUMENT', { field: '--devices', value: path, reason, hint });
  };
  const form = 'use auto, none, or a file with a list such as [{model: NVIDIA A100, nodes: [/dev/nvidia0]}]';
  const list = await readDataFile(path, '--devices').catch((error: Error) => refuse(error.message, form));
  if (!Array.isArray(list)) return refuse('it is not a list', form);
  if (list.length > MAX_DEVICES) refuse(`it has ${list.length} devices`, `list at most ${MAX_DEVICES}`);
  const fields = `use ${[...FIELDS.keys()].join(', ')}`;
  const devices: Device[] = [];
  for (const entry of list as unknown[]) {
    const name = `device ${devices.length + 1}`;
    if (typeof entry !== 'object' || entry === null) return refuse(`${name} is not an object`, form);
    for (const [key, value] of Object.entries(entry)) {
      const [isValid, example] = FIELDS.get(key) ?? refuse(`${name} has the field ${key}`, fields);
      if (!isValid(value)) refuse(`${key} of ${name} is invalid`, `use a value such as ${example}`);
    }
    const { resource = 'gpus', model = '', nodes = [], ...rest } = entry as Partial<Device>;
    const peers = devices.filter((device) => device.resource === resource);
    const index = rest.index ?? (rest.uuid?.startsWith('MIG-') === true ? undefined : peers.length);
    const variable = rest.variable ?? (resource === 'gpus' ? CUDA_VARIABLE : undefined);
    const id = rest.uuid ?? `${resource}-${index}`;
    if (devices.some((other) => other.id === id)) refuse(`${name} repeats ${id}`, 'give each its own uuid or index');
    if (index !== undefined && peers.some((other) => other.index === index && other.variable === variable)) {
      refuse(`${name} repeats the index ${index}`, 'give each its own index');
    }
    const environment = variable === CUDA_VARIABLE ? { CUDA_DEVICE_ORDER: 'PCI_BUS_ID' } : {};
    const isLost = !nodes.every((node) => machine.has(node));
    devices.push({ ...rest, resource, id, model, index, variable, environment, nodes, isLost });
  }
  return devices;
}
