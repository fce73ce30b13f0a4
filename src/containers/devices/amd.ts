/**
 * Finds AMD GPUs in the topology of the kernel's compute driver (KFD), so no tool is needed. Each partition of a GPU is
 * a node there, and a device here. Facts: kfd_topology.c of Linux, and "GPU isolation techniques" of ROCm.
 */
import { MIB } from '../../base/size.js';
import type { Device } from '../../resources/devices.js';
import type { MachineFiles } from './machine-files.js';

const NODES = '/sys/class/kfd/kfd/topology/nodes';

/** The compute units of a Ryzen's integrated display GPU, which ROCm does not support. */
const DISPLAY_COMPUTE_UNITS = 2n;

/** Lines of a name and a number, which may have 64 bits. */
function propertiesIn(text: string): (name: string) => bigint {
  return (name) => BigInt(new RegExp(`^${name} (\\d+)$`, 'm').exec(text)?.[1] ?? 0);
}

/** `gfx90a` for 90010: major, minor and step, the last two in hexadecimal. */
function targetOf(version: bigint): string {
  return `gfx${version / 10_000n}${((version / 100n) % 100n).toString(16)}${(version % 100n).toString(16)}`;
}

export function findAmdGpus(machine: MachineFiles): Device[] {
  const all = machine
    .names(NODES)
    .sort((a, b) => Number(a) - Number(b))
    .map((name) => ({ path: `${NODES}/${name}`, property: propertiesIn(machine.text(`${NODES}/${name}/properties`)) }));
  // The other nodes are CPUs, or hidden from this process by its cgroup.
  const gpus = all.filter(({ property }) => property('simd_count') > 0n && property('drm_render_minor') > 0n);
  return gpus.map(({ path, property }, index) => {
    const render = `renderD${property('drm_render_minor')}`;
    const unique = property('unique_id');
    const isUnique = unique > 0n && gpus.filter((other) => other.property('unique_id') === unique).length === 1;
    const uuid = isUnique ? `GPU-${unique.toString(16).padStart(16, '0')}` : undefined;
    const name = machine.text(`/sys/class/drm/${render}/device/product_name`).trim() || 'AMD';
    const version = property('gfx_target_version');
    const bytes = propertiesIn(machine.text(`${path}/mem_banks/0/properties`))('size_in_bytes');
    const nodes = [`/dev/dri/${render}`].filter((node) => machine.has(node));
    return {
      resource: 'gpus',
      id: uuid ?? render,
      uuid,
      index,
      nodes,
      driverNodes: ['/dev/kfd'],
      model: version === 0n ? name : `${name} ${targetOf(version)}`,
      memoryMb: bytes === 0n ? undefined : Math.floor(Number(bytes) / MIB),
      variable: 'ROCR_VISIBLE_DEVICES',
      isLost: nodes.length === 0 || !machine.has('/dev/kfd'),
      // It keeps its index, since ROCm counts it.
      isWithheld: property('simd_count') <= DISPLAY_COMPUTE_UNITS * property('simd_per_cu'),
    };
  });
}
