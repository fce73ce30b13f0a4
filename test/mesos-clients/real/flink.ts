/** A session cluster of Apache Flink, which starts its task managers with Mesos' Java driver. It counts words. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createWriteStream, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { startCluster } from '../../e2e/cluster.js';
import { NOVEL, waitFor } from '../../e2e/ground.js';
import { countedBySystem } from '../../e2e/words.js';
import { freePorts } from '../../platform/ha/server-process.js';
import { type Client, type Context, KIND, lastLines, runTool } from './client.js';
import { buildDrivers, copyDependencies, DRIVERS } from './java-drivers.js';

const POM = fileURLToPath(new URL('flink/pom.xml', import.meta.url));
const JOB = fileURLToPath(new URL('flink/CountWords.java', import.meta.url));
const LIMIT_MS = 300_000;

/** Java 16 and later hide what Flink uses. */
const PACKAGES = ['java.lang', 'java.nio', 'java.util', 'jdk.internal.ref', 'sun.nio.ch'];
const JVM = [
  '-XX:+UseSerialGC',
  '-XX:TieredStopAtLevel=1',
  ...PACKAGES.map((name) => `--add-opens=java.base/${name}=ALL-UNNAMED`),
  '--add-exports=java.base/sun.net.util=ALL-UNNAMED',
];

/** The settings; the distribution's scripts are not in Maven Central, so task managers start with a plain command. */
function configuration(directory: string, master: string, [rpc, rest]: readonly number[], classPath: string): string {
  const main = 'org.apache.flink.mesos.entrypoint.MesosTaskExecutorRunner';
  const command = `FLINK_CONF_DIR='${directory}' java ${JVM.join(' ')} $JVM_ARGS -cp '${classPath}' ${main}`;
  const settings = {
    'jobmanager.rpc.address': '127.0.0.1',
    'jobmanager.rpc.port': rpc,
    'rest.address': '127.0.0.1',
    'rest.port': rest,
    'mesos.master': master,
    'mesos.resourcemanager.tasks.cpus': 1,
    'mesos.resourcemanager.tasks.mem': 900,
    'mesos.resourcemanager.tasks.taskmanager-cmd': command,
    'taskmanager.heap.size': '900m',
    'containerized.heap-cutoff-min': 300,
  };
  return Object.entries(settings)
    .map(([name, value]) => `${name}: ${value}\n`)
    .join('');
}

/** Compiles the job into a jar. */
async function compile(directory: string, classPath: string): Promise<string> {
  const classes = join(directory, 'classes');
  mkdirSync(classes);
  const jar = join(directory, 'job.jar');
  const steps = [
    ['javac', '--release', '8', '-nowarn', '-cp', classPath, '-d', classes, JOB],
    ['jar', 'cf', jar, '-C', classes, '.'],
  ];
  for (const [program, ...args] of steps) {
    const ended = await runTool(program!, args, { limitMs: LIMIT_MS });
    assert.equal(ended.code, 0, lastLines(ended));
  }
  return jar;
}

async function count({ ground, directory }: Context, classPath: string): Promise<void> {
  const jar = await compile(directory, classPath);
  // Flink takes agents on one host for one machine.
  const resources = 'cpus:2;mem:2048;disk:100;ports:[31200-31299]';
  const cluster = await startCluster(ground, KIND, { agents: 1, resources });
  const ports = await freePorts(2);
  // Flink sends the files of these directories to its task managers.
  const [bin, conf, lib] = ['bin', 'conf', 'lib'].map((name) => join(directory, name)) as [string, string, string];
  for (const folder of [bin, conf, lib]) mkdirSync(folder);
  writeFileSync(join(conf, 'flink-conf.yaml'), configuration(conf, cluster.master, ports, classPath));
  const env = { ...process.env, FLINK_BIN_DIR: bin, FLINK_CONF_DIR: conf, FLINK_LIB_DIR: lib };
  const main = 'org.apache.flink.mesos.entrypoint.MesosSessionClusterEntrypoint';
  const server = spawn('java', [...JVM, '-Xmx400m', '-cp', `${DRIVERS}:${classPath}`, main], { env });
  const log = join(directory, 'log');
  const output = createWriteStream(log);
  server.stdout.pipe(output, { end: false });
  server.stderr.pipe(output, { end: false });
  const tail = (): string => readFileSync(log, 'utf8').slice(-2000);
  try {
    const isServing = (): Promise<boolean> => {
      if (server.exitCode !== null) throw new Error(`Flink ended: ${tail()}`);
      return fetch(`http://127.0.0.1:${ports[1]}/overview`).then(
        ({ ok }) => ok,
        () => false,
      );
    };
    await waitFor('Flink to serve', isServing, tail, LIMIT_MS);
    const args = [...JVM, '-Xmx400m', '-cp', `${jar}:${classPath}`, 'CountWords', String(ports[1]), jar, NOVEL];
    const ended = await runTool('java', args, { limitMs: LIMIT_MS });
    assert.equal(ended.code, 0, `${lastLines(ended)}\n${tail()}`);
    const expected = countedBySystem([NOVEL]).toString().trim().replaceAll('\t', ' ').split('\n');
    assert.deepEqual(ended.stdout.trim().split('\n').sort(), expected.sort());
    const [framework] = (await cluster.state()).frameworks;
    assert.deepEqual(
      framework!.tasks.map(({ state }) => state),
      ['TASK_RUNNING', 'TASK_RUNNING'],
    );
    const body = new URLSearchParams({ frameworkId: framework!.id });
    assert.equal((await fetch(`http://${cluster.master}/teardown`, { method: 'POST', body })).status, 200);
    await cluster.isIdle();
  } finally {
    server.kill('SIGKILL');
  }
}

export const FLINK: Client = {
  name: 'Flink',
  version: '1.7.2',
  registry: 'Maven Central',
  async run(context) {
    await buildDrivers();
    const files = join(context.directory, 'files');
    // The newer Akka comes first: Flink's own jar contains parts of the older one.
    const akka = await copyDependencies(POM, join(files, 'akka'), '-DincludeGroupIds=com.typesafe.akka,io.netty');
    const others = await copyDependencies(POM, join(files, 'others'), '-DexcludeGroupIds=com.typesafe.akka,io.netty');
    const what = '[G22] words are counted by two task managers';
    await context.check({ program: 'a session cluster', what }, () => count(context, `${akka}:${others}`));
  },
};
