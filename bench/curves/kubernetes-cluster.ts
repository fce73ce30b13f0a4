/** A real control plane of Kubernetes on the loopback interface: etcd, API server and scheduler. Needs Linux. */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, existsSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { createSecureContext } from 'node:tls';
import { promisify } from 'node:util';
import { sleep } from '../../src/base/wait.js';
import { certificatesIn } from '../../src/clients/cli/load/surroundings.js';
import { lastLine, logPath } from '../../src/daemon/child-process.js';
import type { TlsFiles } from '../../src/platform/tls/tls.js';
import { MAX_CONCURRENT } from '../../src/sim/load/jobs/job-submitter.js';
import { outputOf } from '../agent/command-tasks/peers/programs.js';
import { freePort } from '../master/registry/servers.js';

const START_MS = 180_000;
const POLL_MS = 250;

/** The unit of CPU times in /proc. */
const TICK_MS = 10;

/** Installs the programs from conda-forge unless `prefix` has them. Resolves to their version. */
export async function installKubernetes(prefix: string, signal: AbortSignal): Promise<string> {
  const server = join(prefix, 'bin', 'kube-apiserver');
  const args = [
    'create',
    '--yes',
    '--quiet',
    '--prefix',
    prefix,
    '--override-channels',
    '--channel',
    'conda-forge',
    'kubernetes-server',
    'etcd',
  ];
  if (!existsSync(server)) await promisify(execFile)('micromamba', args, { signal });
  return outputOf(server, ['--version']).trim();
}

/** Its servers end with this process. */
export class KubernetesCluster {
  private readonly children = new Map<string, ChildProcess>();
  private readonly token = randomBytes(16).toString('hex');
  private readonly tls: TlsFiles;
  private readonly agent: Agent;
  /** A watch must not wait behind submissions. */
  private readonly watchAgent: Agent;
  private port = 0;

  constructor(
    private readonly prefix: string,
    private readonly directory: string,
  ) {
    this.tls = certificatesIn(directory);
    const secureContext = createSecureContext({ ca: readFileSync(this.tls.ca!) });
    this.agent = new Agent({ keepAlive: true, maxSockets: MAX_CONCURRENT, secureContext });
    this.watchAgent = new Agent({ keepAlive: true, secureContext });
  }

  async startApiServer(): Promise<void> {
    const { cert, key } = this.tls;
    const [port, clientPort, peerPort] = await Promise.all([freePort(), freePort(), freePort()]);
    const etcd = `http://127.0.0.1:${clientPort}`;
    this.port = port;

    await this.start('etcd', [
      `--data-dir=${join(this.directory, 'etcd')}`,
      `--listen-client-urls=${etcd}`,
      `--advertise-client-urls=${etcd}`,
      `--listen-peer-urls=http://127.0.0.1:${peerPort}`,
    ]);
    await this.start('kube-apiserver', [
      `--etcd-servers=${etcd}`,
      '--bind-address=127.0.0.1',
      '--advertise-address=127.0.0.1',
      '--endpoint-reconciler-type=none',
      `--secure-port=${port}`,
      `--tls-cert-file=${cert}`,
      `--tls-private-key-file=${key}`,
      `--token-auth-file=${this.write('tokens', `${this.token},admin,1,system:masters\n`)}`,
      `--service-account-key-file=${cert}`,
      `--service-account-signing-key-file=${key}`,
      '--service-account-issuer=benchmark',
      '--service-cluster-ip-range=10.0.0.0/24',
      // These plugins wait for controllers that do not run here.
      '--disable-admission-plugins=ServiceAccount,TaintNodesByCondition',
      '--enable-priority-and-fairness=false',
      '--max-requests-inflight=0',
      '--max-mutating-requests-inflight=0',
      '--profiling=false',
    ]);
    await this.until(() =>
      this.send('/api/v1/namespaces/default').then(
        () => true,
        () => false,
      ),
    );
  }

  /** Without its default limit of 50 requests a second. It scores 100 nodes for a pod, which is its minimum. */
  async startScheduler(): Promise<void> {
    const cluster = { server: `https://127.0.0.1:${this.port}`, 'certificate-authority': this.tls.ca };
    const access = {
      apiVersion: 'v1',
      kind: 'Config',
      'current-context': 'own',
      contexts: [{ name: 'own', context: { cluster: 'own', user: 'admin' } }],
      clusters: [{ name: 'own', cluster }],
      users: [{ name: 'admin', user: { token: this.token } }],
    };
    const config = {
      apiVersion: 'kubescheduler.config.k8s.io/v1',
      kind: 'KubeSchedulerConfiguration',
      leaderElection: { leaderElect: false },
      enableProfiling: false,
      percentageOfNodesToScore: 1,
      clientConnection: { kubeconfig: this.write('kubeconfig', JSON.stringify(access)), qps: 10_000, burst: 10_000 },
    };
    await this.start('kube-scheduler', [
      `--config=${this.write('scheduler', JSON.stringify(config))}`,
      '--secure-port=0',
    ]);
  }

  watch(path: string): Promise<IncomingMessage> {
    return this.open(this.watchAgent, path);
  }

  /** With a body it is a POST request. */
  private open(agent: Agent, path: string, body?: object): Promise<IncomingMessage> {
    const { port, token } = this;
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
    const method = body === undefined ? 'GET' : 'POST';
    return new Promise((resolve, reject) => {
      request({ host: '127.0.0.1', port, path, agent, headers, method }, resolve)
        .on('error', reject)
        .end(JSON.stringify(body));
    });
  }

  /** Rejects unless the request succeeds. */
  async send(path: string, body?: object): Promise<void> {
    const response = await this.open(this.agent, path, body);
    const content = await text(response);
    if (response.statusCode! >= 300) throw new Error(`${path}: ${response.statusCode} ${content}`);
  }

  /** Throws if a server has exited. */
  check(): void {
    for (const [name, child] of this.children) {
      if (!isRunning(child)) throw new Error(`${name} has exited: ${lastLine(logPath(this.directory, name))}`);
    }
  }

  async until(isReady: () => boolean | Promise<boolean>): Promise<void> {
    const endMs = performance.now() + START_MS;
    while (!(await isReady())) {
      this.check();
      if (performance.now() > endMs) throw new Error(`Kubernetes is not ready after ${START_MS / 1000} s`);
      await sleep(POLL_MS);
    }
  }

  /** Of all servers since their start. */
  cpuMs(): number {
    return [...this.children.values()].reduce((sum, { pid }) => {
      const [userTicks, systemTicks] = readFileSync(`/proc/${pid}/stat`, 'utf8').split(' ').slice(13);
      return sum + TICK_MS * (Number(userTicks) + Number(systemTicks));
    }, 0);
  }

  private write(name: string, content: string): string {
    const path = join(this.directory, name);
    writeFileSync(path, content, { mode: 0o600 });
    return path;
  }

  /** With GOGC, Go trades memory for fewer garbage collections. */
  private async start(name: string, args: readonly string[]): Promise<void> {
    const log = openSync(logPath(this.directory, name), 'w');
    const child = spawn(join(this.prefix, 'bin', name), args, { env: { GOGC: '400' }, stdio: ['ignore', log, log] });
    process.once('exit', () => child.kill('SIGKILL'));
    closeSync(log);
    await once(child, 'spawn');
    this.children.set(name, child);
  }
}

function isRunning({ exitCode, signalCode }: ChildProcess): boolean {
  return exitCode === null && signalCode === null;
}
