/**
 * Singularity of HubSpot, a platform for services on Mesos' v1 API in protobuf: a web service is deployed, checked,
 * scaled and repaired.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { copyFileSync, createWriteStream, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Cluster, startCluster, type TaskView } from '../../e2e/cluster.js';
import { waitFor } from '../../e2e/ground.js';
import { freePorts } from '../../platform/ha/server-process.js';
import { startZooKeeper } from '../../platform/ha/zookeeper-servers.js';
import { type Client, type Context, INSTALL_MS, KIND, lastLines, MissingTool, runTool, Unavailable } from './client.js';

const VERSION = '1.5.0';
const POM = fileURLToPath(new URL('singularity/pom.xml', import.meta.url));

/** Java 16 and later hide what Guice uses. */
const JVM = [
  '-Xmx512m',
  '-XX:+UseSerialGC',
  '-XX:TieredStopAtLevel=1',
  '--add-opens',
  'java.base/java.lang=ALL-UNNAMED',
];

/** It starts within 15 s of CPU time. */
const WAIT_MS = 240_000;

/** The class path of Singularity. */
async function install(directory: string): Promise<string> {
  const files = join(directory, 'files');
  mkdirSync(files);
  copyFileSync(POM, join(directory, 'pom.xml'));
  const args = ['--batch-mode', '--quiet', 'dependency:copy-dependencies', `-DoutputDirectory=${files}`];
  const copied = await runTool('mvn', args, { cwd: directory, limitMs: INSTALL_MS });
  if (copied.code === 127) throw new MissingTool('there is no mvn; install maven');
  if (copied.code !== 0) throw new Unavailable(`Maven Central: ${lastLines(copied)}`);
  // The newer client of ZooKeeper comes first.
  return [join(files, 'zookeeper-3.6.3.jar'), join(files, 'zookeeper-jute-3.6.3.jar'), join(files, '*')].join(':');
}

function configuration(port: number, master: string, agentPort: number, zooKeeper: string): string {
  const server = { type: 'simple', applicationContextPath: '/singularity', requestLog: { appenders: [] } };
  return JSON.stringify({
    server: { ...server, connector: { type: 'http', bindHost: '127.0.0.1', port } },
    mesos: { master, slaveHttpPort: agentPort, frameworkName: 'Singularity', frameworkId: 'Singularity' },
    zookeeper: { quorum: zooKeeper, zkNamespace: 'singularity' },
    logging: { level: 'WARN', appenders: [{ type: 'console' }] },
  });
}

interface Service {
  readonly running: () => Promise<readonly TaskView[]>;
  /** Sends a request to Singularity's API. */
  readonly call: (method: string, path: string, body?: object) => Promise<void>;
  /** Waits for so many running instances, which all respond; returns them. */
  readonly instances: (count: number, but?: string) => Promise<readonly TaskView[]>;
}

function serviceOf(api: string, cluster: Cluster, log: () => string): Service {
  const running = async (): Promise<readonly TaskView[]> =>
    (await cluster.state()).frameworks.flatMap(({ tasks }) => tasks.filter(({ state }) => state === 'TASK_RUNNING'));
  return {
    running,
    async call(method, path, body) {
      const headers = { 'content-type': 'application/json' };
      const answer = await fetch(`${api}${path}`, { method, headers, body: JSON.stringify(body) });
      assert.ok(answer.ok, `${method} ${path}: ${answer.status} ${await answer.text()}`);
    },
    instances: (count, but) =>
      waitFor(
        `${count} healthy instances`,
        async () => {
          const tasks = await running();
          if (tasks.length !== count || tasks.some(({ id }) => id === but)) return false;
          const answer = await fetch(`${api}/requests/request/web`);
          const { taskIds } = (await answer.json()) as { taskIds: { healthy: readonly unknown[] } };
          return taskIds.healthy.length === count && tasks;
        },
        log,
        WAIT_MS,
      ),
  };
}

async function deploy({ running, call, instances }: Service, { ground }: Context): Promise<void> {
  await call('POST', '/requests', { id: 'web', requestType: 'SERVICE', instances: 1 });
  const first = {
    requestId: 'web',
    id: 'first',
    command: 'exec python3 -m http.server $PORT0 --bind 127.0.0.1',
    resources: { cpus: 0.1, memoryMb: 64, numPorts: 1 },
    healthcheck: { uri: '/', startupIntervalSeconds: 1, intervalSeconds: 1 },
  };
  await call('POST', '/deploys', { deploy: first });
  await instances(1);
  await call('PUT', '/requests/request/web/scale', { instances: 2 });
  const [victim] = await instances(2);
  const isVictim = ({ command, environment }: { command: string; environment: string }): boolean =>
    command.includes('http.server') && environment.includes(victim!.id);
  const server = ground.processes().find(isVictim);
  assert.ok(server !== undefined, 'the instance has a process');
  process.kill(server.pid, 'SIGKILL');
  await instances(2, victim!.id);
  await call('DELETE', '/requests/request/web', {});
  await waitFor('the instances to end', async () => (await running()).length === 0, running, WAIT_MS);
}

async function platform(context: Context, classPath: string): Promise<void> {
  const { ground, directory } = context;
  const zooKeeper = await startZooKeeper(1);
  const cluster = await startCluster(ground, KIND, { agents: 1, resources: 'cpus:2;mem:1024;ports:[31100-31199]' });
  const [port] = await freePorts(1);
  const [, agentPort] = cluster.agents[0]!.address.split(':');
  const file = join(directory, 'singularity.yaml');
  const quorum = zooKeeper.url('').slice('zk://'.length);
  writeFileSync(file, configuration(port!, cluster.master, Number(agentPort), quorum));
  const log = join(directory, 'log');
  const main = 'com.hubspot.singularity.SingularityService';
  const server = spawn('java', [...JVM, '-cp', classPath, main, 'server', file], { stdio: ['ignore', 'pipe', 'pipe'] });
  const output = createWriteStream(log);
  server.stdout.pipe(output);
  server.stderr.pipe(output);
  const tail = (): string => readFileSync(log, 'utf8').slice(-2000);
  try {
    const api = `http://127.0.0.1:${port}/singularity/api`;
    const isSubscribed = async (): Promise<boolean> => (await cluster.state()).frameworks.length === 1;
    await waitFor('Singularity to subscribe', isSubscribed, tail, WAIT_MS);
    await deploy(serviceOf(api, cluster, tail), context);
    // Its framework survives restarts of Singularity.
    const body = new URLSearchParams({ frameworkId: 'Singularity' });
    assert.equal((await fetch(`http://${cluster.master}/teardown`, { method: 'POST', body })).status, 200);
    await cluster.isIdle();
  } finally {
    server.kill('SIGKILL');
    await zooKeeper.close();
  }
}

export const SINGULARITY: Client = {
  name: 'Singularity',
  version: VERSION,
  registry: 'Maven Central',
  async run(context) {
    const classPath = await install(context.directory);
    const what = '[G18] a web service is deployed, checked, scaled, and repaired after a kill';
    await context.check({ program: 'SingularityService', what }, () => platform(context, classPath));
  },
};
