/** mesos-go through the Go module proxy: its example framework in protobuf, its shell `msh`, its watcher `mwatch`. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { copyFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Cluster, startCluster } from '../../e2e/cluster.js';
import { waitFor } from '../../e2e/ground.js';
import { TestAuthority, transitionFlags } from '../../platform/tls/certs.js';
import { type Client, type Ended, INSTALL_MS, KIND, lastLines, MissingTool, runTool, Unavailable } from './client.js';

const VERSION = '0.0.11';
const MODULE = fileURLToPath(new URL('mesos-go/', import.meta.url));
const COMMANDS = 'github.com/mesos/mesos-go/api/v1/cmd';

const DOWNLOAD_MS = 120_000;
const RUN_MS = 120_000;

/** Returns the directory of the programs. */
async function install(directory: string): Promise<string> {
  const place = join(directory, 'mesos-go');
  mkdirSync(place);
  for (const name of ['go.mod', 'go.sum']) copyFileSync(join(MODULE, name), join(place, name));
  const go = (args: readonly string[], limitMs: number): Promise<Ended> =>
    runTool('go', args, { cwd: place, limitMs, env: { GOFLAGS: '-mod=readonly', GOTOOLCHAIN: 'local' } });
  const downloaded = await go(['mod', 'download'], DOWNLOAD_MS);
  if (downloaded.code === 127) throw new MissingTool('there is no go; install golang');
  if (downloaded.code !== 0) throw new Unavailable(`Go module proxy: ${lastLines(downloaded)}`);
  const built = await go(['build', '-o', `${place}/`, `${COMMANDS}/...`], INSTALL_MS);
  assert.equal(built.code, 0, lastLines(built));
  return place;
}

/** `ca`: the authority to trust; absent: clear text. */
async function example(cluster: Cluster, programs: string, ca?: string): Promise<void> {
  const scheme = ca === undefined ? 'http' : 'https';
  const flags = { url: `${scheme}://${cluster.master}/api/v1/scheduler`, executor: join(programs, 'example-executor') };
  const more = { 'exec.image': '', 'server.address': '127.0.0.1', 'metrics.port': '0', tasks: '20', codec: 'protobuf' };
  const args = Object.entries({ ...flags, ...more }).flatMap(([name, value]) => [`-${name}`, value]);
  const ended = await runTool(join(programs, 'example-scheduler'), args, {
    limitMs: RUN_MS,
    ...(ca === undefined ? {} : { env: { SSL_CERT_FILE: ca } }),
  });
  assert.match(ended.stderr, /mission accomplished/, lastLines(ended));
  // It does not tear down its framework, which has a failover timeout of weeks, nor its executors.
  const { frameworks } = await cluster.state();
  const body = new URLSearchParams({ frameworkId: frameworks.find(({ name }) => name === 'example')!.id });
  assert.equal((await fetch(`http://${cluster.master}/teardown`, { method: 'POST', body })).status, 200);
  await cluster.isIdle();
}

/** Runs a command with msh; returns the exit code of msh. */
async function shell(cluster: Cluster, programs: string, args: readonly string[]): Promise<void> {
  const msh = (command: readonly string[]): Promise<Ended> =>
    runTool(join(programs, 'msh'), ['-master', cluster.master, ...args, '--', ...command], { limitMs: RUN_MS });
  const good = await msh(['sh', '-c', 'test -n "$MESOS_SANDBOX"']);
  assert.equal(good.code, 0, lastLines(good));
  const bad = await msh(['sh', '-c', 'exit 7']);
  assert.equal(bad.code, 3, lastLines(bad));
  assert.match(bad.stderr, /unexpected state TASK_FAILED/);
}

/** The output of mwatch while a command runs. */
async function watch(cluster: Cluster, programs: string): Promise<void> {
  const [host, port] = cluster.master.split(':');
  const args = ['-master', host!, '-port', port!];
  const watcher = spawn(join(programs, 'mwatch'), args, { stdio: ['ignore', 'pipe', 'ignore'] });
  let seen = '';
  watcher.stdout.setEncoding('utf8').on('data', (text: string) => (seen += text));
  try {
    // It only prints events after its subscription.
    const isWatching = async (): Promise<boolean> => {
      const metrics = await cluster.ask<Record<string, number>>('/metrics/snapshot');
      return metrics['master/operator_event_stream_subscribers'] === 1;
    };
    await waitFor('mwatch to subscribe', isWatching);
    await cluster.ground.succeed(['execute', '--master', cluster.master, '--command', 'true']);
    const events = ['FRAMEWORK_ADDED', 'TASK_ADDED', 'TASK_UPDATED', 'TASK_FINISHED', 'FRAMEWORK_REMOVED'];
    await waitFor(
      'the events of a task',
      () => events.every((event) => seen.includes(event)),
      () => seen,
    );
  } finally {
    watcher.kill();
  }
}

export const MESOS_GO: Client = {
  name: 'mesos-go',
  version: VERSION,
  registry: 'Go module proxy',
  async run({ directory, ground, check }) {
    const programs = await install(directory);
    const cluster = await startCluster(ground, KIND, { resources: 'cpus:4;mem:4096;disk:1024;ports:[31000-31099]' });
    await check({ program: 'example-scheduler and -executor', what: '[G2] 20 tasks in protobuf' }, () =>
      example(cluster, programs),
    );
    await check({ program: 'example-scheduler and -executor', what: 'the same over TLS' }, async () => {
      const files = new TestAuthority(directory).issue('cluster');
      const flags = transitionFlags(files);
      const resources = 'cpus:4;mem:4096;disk:1024;ports:[31100-31199]';
      const secure = await startCluster(ground, KIND, {
        resources,
        masterFlags: [...flags, '--operators', 'cluster'],
        agentFlags: flags,
      });
      await example(secure, programs, files.ca);
    });
    await check({ program: 'msh', what: 'commands that succeed and fail' }, () => shell(cluster, programs, []));
    await check({ program: 'msh -pod', what: 'the same in task groups' }, () => shell(cluster, programs, ['-pod']));
    await check({ program: 'mwatch', what: 'events of a framework and its task' }, () => watch(cluster, programs));
  },
};
