/** Spark's executors in containers. Their image is almost empty: programs and libraries are volumes of this machine. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { SKIP } from '../../containers/oci/busybox.js';
import { startCluster } from '../../e2e/cluster.js';
import { makeImage, writeLayout } from '../../containers/images/fixtures.js';
import { type Context, KIND, lastLines, MissingTool, runTool } from './client.js';
import { RUN_MS, type Spark, submit } from './spark-application.js';

/** Creates an image with the directories of Debian. */
export function makeSkeleton(folder: string): string {
  const root = join(folder, 'root');
  for (const name of ['etc', 'tmp', 'usr']) mkdirSync(join(root, name), { recursive: true });
  for (const name of ['bin', 'lib', 'lib64', 'sbin']) symlinkSync(`usr/${name}`, join(root, name));
  const layer = execFileSync('tar', ['--create', '--directory', root, '.']);
  const layout = join(folder, 'layout');
  writeLayout(layout, { debian: makeImage([layer], { Env: ['PATH=/usr/bin'] }) });
  return `oci:${layout}:debian`;
}

/** Where Python and its packages are. */
async function directoriesOf({ python }: Spark): Promise<string[]> {
  const printed = await runTool(python, ['-c', 'import sys; print(sys.prefix, sys.base_prefix)'], { limitMs: RUN_MS });
  return printed.stdout.trim().split(' ');
}

/** The example π of Spark. */
async function computePi({ ground }: Context, spark: Spark): Promise<void> {
  const options = { agents: 1, resources: 'cpus:1;mem:1024;disk:100', agentFlags: ['--allow-privileged'] };
  const cluster = await startCluster(ground, KIND, options);
  const directories = new Set(['/etc', '/usr', spark.home, ...(await directoriesOf(spark))]);
  const settings = {
    'spark.mesos.containerizer': 'mesos',
    'spark.mesos.executor.docker.image': makeSkeleton(join(ground.directory, 'image')),
    'spark.mesos.executor.docker.volumes': [...directories].map((path) => `${path}:${path}:ro`).join(),
  };
  const program = join(spark.home, 'examples/src/main/python/pi.py');
  const ended = await submit(spark, cluster.master, settings, [program, '2']);
  assert.match(ended.stdout, /^Pi is roughly 3\.1/m, lastLines(ended));
  await cluster.isIdle();
}

export async function checkImages(context: Context, spark: Spark): Promise<void> {
  if (SKIP !== false) throw new MissingTool(SKIP);
  await context.check({ program: 'spark-submit', what: 'π is computed in containers with an image' }, () =>
    computePi(context, spark),
  );
}
