/** Images: pulls one from a local registry and unpacks it, compared with the usual programs for both steps. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openImageStore } from '../../../src/containers/images/store/image-store.js';
import { type Benchmark, ms, problem } from '../../harness/problem.js';
import { run as runProgram, withRegistry } from './local-registry.js';

interface Size extends Record<string, number> {
  readonly megabytes: number;
}

/** Pulls an image into a folder, and returns the roots that have its files. */
type Pull = (name: string, folder: string) => Promise<readonly string[]>;

const pullToStore: Pull = async (name, folder) => {
  const store = await openImageStore({ root: join(folder, 'store') });
  const { layers } = await store.prepare({ name, pull: 'missing' }, new AbortController().signal);
  await store.close();
  return layers;
};

const pullWithPrograms: Pull = (name, folder) => {
  const copy = join(folder, 'copy');
  runProgram('skopeo', 'copy', '-q', '--src-tls-verify=false', `docker://${name}`, `oci:${copy}:1`);
  runProgram('umoci', 'unpack', '--image', `${copy}:1`, join(folder, 'bundle'));
  return Promise.resolve([join(folder, 'bundle/rootfs')]);
};

function measure(pull: Pull): Benchmark<Size> {
  return async (run, { megabytes }) => {
    const folder = mkdtempSync(join(tmpdir(), 'mete-bench-images-'));
    try {
      await withRegistry(folder, megabytes, async (name) => {
        const startMs = performance.now();
        const roots = await pull(name, folder);
        run.addSample('pull', performance.now() - startMs);
        const files = roots.flatMap((root) => readdirSync(root, { recursive: true }) as string[]);
        run.reportNames('files', files.sort());
      });
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  };
}

export default problem<Size>({
  name: 'images',
  title: 'Images: pull and unpack',
  shape: 'Pulls an image of three layers from a registry on this machine, and unpacks it. Needs root.',
  parameters: { megabytes: 'size of the unpacked image' },
  metrics: { pull: ms('pull and unpack') },
  mainSteps: { pull: 'pulling an image' },
  scales: {
    tiny: [{ name: 'large', size: { megabytes: 1 } }],
    quick: [{ name: 'large', size: { megabytes: 50 } }],
    default: [{ name: 'large', size: { megabytes: 200 } }],
  },
  contenders: { 'image-store': measure(pullToStore), umoci: measure(pullWithPrograms) },
});
