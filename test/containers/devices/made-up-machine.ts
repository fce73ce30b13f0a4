/** A directory that stands for the root of a machine with GPUs, with a script as its nvidia-smi. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { MachineFiles } from '../../../src/containers/devices/machine-files.js';

/**
 * `files` by path. `report` and `list` are what nvidia-smi prints for `-q -x` and `-L`; without a report it is missing.
 */
export function madeUpMachine(
  t: TestContext,
  { report, list = '', ...files }: Readonly<Record<string, string>>,
  environment: Readonly<Record<string, string>> = {},
): MachineFiles {
  const root = mkdtempSync(join(tmpdir(), 'mete-gpus-'));
  t.after(() => rmSync(root, { recursive: true }));
  const script = `#!/bin/sh\ncd '${root}'\ncase "$*" in '-q -x') /bin/cat report;; -L) /bin/cat list;; esac\nexit 15`;
  const tool = report === undefined ? {} : { report, list, '/bin/nvidia-smi': script };
  for (const [path, text] of Object.entries({ ...files, ...tool })) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text, { mode: 0o755 });
  }
  return new MachineFiles({ PATH: join(root, 'bin'), ...environment }, root);
}

const memory = (total: string): string => `<fb_memory_usage>\n<total>${total}</total>\n</fb_memory_usage>`;

export function instanceXml(index: number, gi: number): string {
  const ids = `<gpu_instance_id>${gi}</gpu_instance_id><compute_instance_id>0</compute_instance_id>`;
  return `<mig_device><index>${index}</index>${ids}${memory('19968 MiB')}</mig_device>`;
}

/** A GPU in the report of nvidia-smi. */
export function gpuXml(bus: string, minor: string, { total = '81920 MiB', instances = '' } = {}): string {
  return `<gpu id="00000000:${bus}:00.0">
    <product_name>NVIDIA A100-SXM4-80GB</product_name>
    <mig_mode><current_mig>${instances === '' ? 'Disabled' : 'Enabled'}</current_mig></mig_mode>
    <mig_devices>\n${instances || 'None'}\n</mig_devices>
    <uuid>GPU-${bus}</uuid><minor_number>${minor}</minor_number>${memory(total)}
  </gpu>`;
}

/** The file of a GPU in /proc. */
export function procFile(bus: string, minor: number): Record<string, string> {
  const text = `Model: \t\t Tesla T4\nGPU UUID: \t GPU-${bus}\nDevice Minor: \t ${minor}\nGPU Excluded:\t No\n`;
  return { [`/proc/driver/nvidia/gpus/0000:${bus.toLowerCase()}:00.0/information`]: text };
}
