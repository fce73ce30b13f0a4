/** Netflix' Fenzo keeps its offers, and misses the rescinds of those that it has not taken in yet. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { startCluster } from '../../e2e/cluster.js';
import { type Client, type Context, KIND, lastLines, runTool } from './client.js';
import { buildDrivers, copyDependencies, DRIVERS } from './java-drivers.js';

const POM = fileURLToPath(new URL('fenzo/pom.xml', import.meta.url));
const PROGRAM = fileURLToPath(new URL('fenzo/BesideNeighbour.java', import.meta.url));
const LIMIT_MS = 600_000;

async function runBesideNeighbour({ ground }: Context, classPath: string): Promise<void> {
  const cluster = await startCluster(ground, KIND, { agents: 1, resources: 'cpus:10;mem:2048;disk:100' });
  const jvm = ['-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-cp', `${DRIVERS}:${classPath}`];
  const ended = await runTool('java', [...jvm, PROGRAM, cluster.master], { limitMs: LIMIT_MS });
  assert.equal(ended.code, 0, lastLines(ended));

  const [rescinded, ...ends] = ended.stdout.trim().split('\n');
  assert.match(rescinded!, /^rescinded [1-9]/, 'the neighbour has taken resources of offers that Fenzo kept');
  assert.deepEqual(ends, Array(40).fill('finished'));
}

export const FENZO: Client = {
  name: 'Fenzo',
  version: '1.0.1',
  registry: 'Maven Central',
  async run(context) {
    await buildDrivers();
    const classPath = await copyDependencies(POM, join(context.directory, 'files'));
    const what = 'none of 40 tasks is lost beside a busy neighbour';
    await context.check({ program: 'a scheduler that keeps offers', what }, () =>
      runBesideNeighbour(context, classPath),
    );
  },
};
