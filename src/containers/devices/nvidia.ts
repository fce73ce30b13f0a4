/**
 * Finds NVIDIA GPUs with `nvidia-smi`, or else in /proc/driver/nvidia, which knows neither memory nor MIG. Each MIG
 * instance is a device, and its GPU is none. Facts: the manual of nvidia-smi, schemas 10 to 13 of its XML, and the MIG
 * user guide.
 */
import type { Device } from '../../resources/devices.js';
import type { MachineFiles } from './machine-files.js';

export const CUDA_VARIABLE = 'CUDA_VISIBLE_DEVICES';

const PROC = '/proc/driver/nvidia';
const DRIVER_NODES = ['/dev/nvidiactl', '/dev/nvidia-uvm', '/dev/nvidia-uvm-tools'];
const UNREACHABLE = /Unable to determine the device handle for GPU\s*(?:\d+: )?([\dA-F]+:\w\w:\w\w\.\d)/gi;

/** The recovery actions until which a GPU must get no new work. Facts: NVIDIA's "GPU Memory Error Management". */
const BLOCKING_ACTIONS = ['Reset', 'Reboot', 'Drain and Reset'];

interface Gpu {
  /** `0000:3b:00.0` */
  readonly bus: string;
  readonly model: string;
  readonly uuid: string | undefined;
  /** The number of its file in /dev, which may differ from its index. */
  readonly minor: string | undefined;
  readonly memoryMb?: number | undefined;
  readonly isLost: boolean;
  /** The XML of its MIG instances; absent: MIG is off. */
  readonly instances?: readonly string[] | undefined;
}

/** The contents of the elements of a name. The XML of nvidia-smi does not nest elements of one name. */
function elements(xml: string, name: string): string[] {
  return xml
    .split(`<${name}>`)
    .slice(1)
    .map((rest) => rest.split(`</${name}>`, 1)[0]!.trim());
}

const element = (xml: string, name: string): string => elements(xml, name)[0] ?? '';
/** Any value can be `N/A` or the text of an error. */
const matching = (text: string, form: RegExp): string | undefined => form.exec(text)?.[0];
const uuidIn = (text: string): string | undefined => matching(text, /^GPU-[\w-]+$/);
const busIn = (text: string): string => text.toLowerCase().replace(/^0000(?=\w{4}:)/, '');

function memoryIn(xml: string): number | undefined {
  const total = matching(element(element(xml, 'fb_memory_usage'), 'total'), /^\d+/);
  return total === undefined ? undefined : Number(total);
}

function canCompute(xml: string): boolean {
  if (/GPU is lost|GPU requires reset/.test(xml)) return false;
  return (
    !BLOCKING_ACTIONS.includes(element(xml, 'gpu_recovery_action')) && element(xml, 'compute_mode') !== 'Prohibited'
  );
}

function parseReport(xml: string): Gpu[] {
  return xml
    .split('<gpu id="')
    .slice(1)
    .map((whole) => {
      const instances = element(whole, 'mig_devices');
      // The instances have elements of the same names.
      const own = instances.includes('<') ? whole.replace(instances, '') : whole;
      return {
        bus: busIn(own.slice(0, own.indexOf('"'))),
        model: element(own, 'product_name').replace(/^(N\/A|GPU is lost|Unknown Error)$/, ''),
        uuid: uuidIn(element(own, 'uuid')),
        minor: matching(element(own, 'minor_number'), /^\d+$/),
        memoryMb: memoryIn(own),
        isLost: !canCompute(own),
        instances: element(own, 'current_mig') === 'Enabled' ? elements(instances, 'mig_device') : undefined,
      };
    });
}

function readProc(machine: MachineFiles): Gpu[] {
  return machine.names(`${PROC}/gpus`).flatMap((bus) => {
    const text = machine.text(`${PROC}/gpus/${bus}/information`);
    const field = (name: string): string => new RegExp(`^${name}:[ \\t]*(.*)`, 'm').exec(text)?.[1]?.trim() ?? '';
    if (text === '' || field('GPU Excluded') === 'Yes') return [];
    const minor = matching(field('Device Minor'), /^\d+$/);
    return [{ bus: busIn(bus), model: field('Model'), uuid: uuidIn(field('GPU UUID')), minor, isLost: false }];
  });
}

/** The profile and the UUID of the MIG instances of a GPU, by their index, from the output of `nvidia-smi -L`. */
function listedInstances(list: string, { uuid }: Gpu): Map<string, { profile: string; uuid: string }> {
  const lines = list.split(/^(?=GPU )/m).find((part) => part.includes(`(UUID: ${uuid})`)) ?? '';
  const found = lines.matchAll(/^\s+MIG (\S+)\s+Device\s+(\d+): \(UUID: (\S+)\)/gm);
  return new Map([...found].map(([, profile = '', index = '', own = '']) => [index, { profile, uuid: own }]));
}

function instancesOf(machine: MachineFiles, gpu: Gpu, whole: Device, list: string): Device[] {
  const listed = listedInstances(list, gpu);
  return (gpu.instances ?? []).map((xml) => {
    const gi = element(xml, 'gpu_instance_id');
    const ci = element(xml, 'compute_instance_id');
    // CUDA also accepts this older form of the UUID.
    const { profile = '', uuid = `MIG-${gpu.uuid}/${gi}/${ci}` } = listed.get(element(xml, 'index')) ?? {};
    const capabilities = [`gi${gi}`, `gi${gi}/ci${ci}`].flatMap((path) => {
      const access = machine.text(`${PROC}/capabilities/gpu${gpu.minor}/mig/${path}/access`);
      const minor = /^DeviceFileMinor: (\d+)/m.exec(access)?.[1];
      return minor === undefined ? [] : [`/dev/nvidia-caps/nvidia-cap${minor}`];
    });
    const memoryMb = memoryIn(xml);
    const model = `${gpu.model} MIG ${profile || `${Math.ceil((memoryMb ?? 0) / 1024)}gb`}`;
    return { ...whole, id: uuid, uuid, model, memoryMb, nodes: [...whole.nodes, ...capabilities] };
  });
}

/**
 * nvidia-smi names a GPU that has fallen off the bus only in an error, and may then report no other. If it names no GPU
 * at all, the driver hangs or does not match its libraries, so no GPU works.
 */
function withUnreachable(reported: readonly Gpu[], known: readonly Gpu[], output: string): Gpu[] {
  const errors = output.matchAll(UNREACHABLE);
  const lost = new Set([...errors].map(([, bus = '']) => busIn(bus)));
  if (reported.length === 0 && lost.size === 0) return known.map((gpu) => ({ ...gpu, isLost: true }));
  const others = known.filter(({ bus }) => !reported.some((gpu) => gpu.bus === bus));
  const added = reported.length === 0 ? others : others.filter(({ bus }) => lost.has(bus));
  return [...reported, ...added].map((gpu) => (lost.has(gpu.bus) ? { ...gpu, isLost: true } : gpu));
}

export async function findNvidiaGpus(machine: MachineFiles, warn: (text: string) => void): Promise<Device[]> {
  const report = await machine.output('nvidia-smi', '-q', '-x');
  const reported = parseReport(report ?? '');
  if (report !== null && reported.length === 0) warn(`nvidia-smi reports no GPU: ${report.trim().slice(0, 200)}`);
  const gpus = report === null ? readProc(machine) : withUnreachable(reported, readProc(machine), report);
  gpus.sort((a, b) => (a.bus < b.bus ? -1 : 1));
  const hasMig = gpus.some(({ instances }) => instances !== undefined);
  const list = hasMig ? ((await machine.output('nvidia-smi', '-L')) ?? '') : '';
  const nodesOf = ({ minor }: Gpu): string[] => [`/dev/nvidia${minor}`].filter((node) => machine.has(node));
  // WSL has no such files. A container has only those of its own GPUs.
  const hasNodes = gpus.some((gpu) => nodesOf(gpu).length > 0);
  return gpus.flatMap((gpu, index) => {
    const { uuid, bus, model, memoryMb } = gpu;
    const nodes = nodesOf(gpu);
    const whole: Device = {
      resource: 'gpus',
      id: uuid ?? bus,
      uuid,
      model,
      memoryMb,
      nodes,
      dockerDriver: 'nvidia',
      needsCdi: true,
      isLost: gpu.isLost || (hasNodes && gpu.minor !== undefined && nodes.length === 0),
      variable: CUDA_VARIABLE,
      // With MIG, the numbers of CUDA are not those of the GPUs.
      index: hasMig ? undefined : index,
      // By default CUDA numbers the fastest GPU first.
      environment: { CUDA_DEVICE_ORDER: 'PCI_BUS_ID' },
      driverNodes: DRIVER_NODES.filter((node) => machine.has(node)),
    };
    return gpu.instances === undefined ? [whole] : instancesOf(machine, gpu, whole, list);
  });
}
