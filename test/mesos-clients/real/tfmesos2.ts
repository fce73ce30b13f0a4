/** tfmesos2 from PyPI, which starts the servers of a TensorFlow cluster in containers; with a stub of TensorFlow. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { SKIP } from '../../containers/oci/busybox.js';
import { startCluster } from '../../e2e/cluster.js';
import { freePorts } from '../../platform/ha/server-process.js';
import { type Client, type Context, KIND, lastLines, MissingTool, runTool } from './client.js';
import { installWithPip } from './python.js';
import { makeSkeleton } from './spark-images.js';

const VERSION = '0.4.0';
const FILES = fileURLToPath(new URL('tfmesos2/', import.meta.url));
const LIMIT_MS = 300_000;

async function servers({ directory, ground }: Context, python: string): Promise<void> {
  const resources = 'cpus:1;mem:1024;disk:100';
  const cluster = await startCluster(ground, KIND, { agents: 1, resources, agentFlags: ['--allow-privileged'] });
  const [port] = await freePorts(1);
  const environment = {
    MESOS_MASTER: cluster.master,
    DOCKER_IMAGE: makeSkeleton(join(ground.directory, 'tensorflow')),
    PYTHONPATH: join(FILES, 'stub'),
  };
  const args = [join(FILES, 'run_cluster.py'), String(port), '/etc', '/usr', directory, FILES];
  const ended = await runTool(python, args, { env: environment, limitMs: LIMIT_MS });
  const [, found = '{}'] = /^cluster (.*)$/m.exec(ended.stdout) ?? [];
  const jobs = JSON.parse(found) as Readonly<Record<string, readonly string[]>>;
  assert.deepEqual([jobs['ps']?.length, jobs['worker']?.length], [1, 2], lastLines(ended));
  await cluster.isIdle();
}

export const TFMESOS2: Client = {
  name: 'tfmesos2',
  version: VERSION,
  registry: 'PyPI',
  async run(context) {
    if (SKIP !== false) throw new MissingTool(SKIP);
    const python = await installWithPip(join(context.directory, 'python'), [`tfmesos2==${VERSION}`]);
    const what = 'three servers start in containers and report their addresses, with a stub of TensorFlow';
    await context.check({ program: 'a cluster', what }, () => servers(context, python));
  },
};
