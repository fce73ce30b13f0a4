/** A cluster of real processes on loopback, which tests can suspend or kill, with access to the master's state. */
import { chmodSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { type HttpResponse, sendRequest } from '../../src/platform/tls/fetch.js';
import { availableEngines } from '../allocator/engines.js';
import { whyNoUws } from '../platform/transport/uws-here.js';
import { type Ground, type LivingProcess, PROGRAM, type Running, type SpawnOptions, waitFor } from './ground.js';
import { OPEN, type Person, prepareSite, type Setup, type Site } from './setups.js';

/** The engine and network driver of a cluster; `missing` is the reason if one is unavailable. */
export interface Kind {
  readonly engine: 'native' | 'typescript';
  readonly transport: 'uws' | 'ws';
  readonly missing: string | false;
}

/** What a cluster uses by default. In CI, a missing native engine is an error. */
export const FAST: Kind = {
  engine: 'native',
  transport: (await whyNoUws()) === false ? 'uws' : 'ws',
  missing: !availableEngines().some(({ name }) => name === 'native') && 'the native engine is not built here',
};
export const PORTABLE: Kind = { engine: 'typescript', transport: 'ws', missing: false };
export const KINDS: readonly Kind[] = [FAST, PORTABLE];

export interface AgentProcess {
  readonly address: string;
  readonly workDir: string;
  readonly running: Running;
}

export interface TaskView {
  readonly id: string;
  readonly framework_id: string;
  readonly slave_id: string;
  readonly executor_id: string;
  readonly state: string;
}

export interface AgentView {
  readonly id: string;
  readonly pid: string;
  readonly port: number;
  readonly active: boolean;
  readonly used_resources: Readonly<Record<string, unknown>>;
  readonly offered_resources: Readonly<Record<string, unknown>>;
}

export interface FrameworkView {
  readonly id: string;
  readonly name: string;
  readonly active: boolean;
  readonly connected: boolean;
  readonly tasks: readonly TaskView[];
}

export interface StateView {
  readonly activated_slaves: number;
  readonly slaves: readonly { readonly id: string }[];
  readonly unreachable_slaves: number;
  readonly frameworks: readonly FrameworkView[];
  readonly completed_frameworks: readonly FrameworkView[];
}

export interface Cluster {
  readonly ground: Ground;
  readonly site: Site;
  /** `host:port` of the master. */
  readonly master: string;
  readonly agents: AgentProcess[];
  addAgent(flags?: readonly string[], options?: SpawnOptions): Promise<AgentProcess>;
  /** Kills the master, by default with SIGKILL, and starts it again with the same address; `program`: another version. */
  restartMaster(program?: string, meanwhile?: () => Promise<unknown>, signal?: NodeJS.Signals): Promise<void>;
  /** Restarts an agent with the same address and directory. */
  restart(agent: AgentProcess, flags?: readonly string[]): Promise<AgentProcess>;
  /** A request of a person to the master, or to this agent; with a body, a POST of a form or JSON. */
  request(person: Person, path: string, body?: unknown, agent?: AgentProcess): Promise<HttpResponse>;
  /** The JSON response of the master to an operator. */
  ask<T>(path: string): Promise<T>;
  state(): Promise<StateView>;
  agentViews(): Promise<readonly AgentView[]>;
  /** Waits until so many agents are active, and no frameworks, allocations, executors or commands are left. */
  isIdle(agents?: number): Promise<void>;
  /** Running executors. A command has none: it is a child of the command host. */
  executorsOf(agent: AgentProcess): number[];
}

export interface ClusterOptions {
  /** Default: open. */
  readonly setup?: Setup;
  readonly agents?: number;
  readonly resources?: string;
  readonly masterFlags?: readonly string[];
  readonly agentFlags?: readonly string[];
}

const SERVING = /^mete (?:master|agent) on https?:\/\/(\S+)$/m;

/** The address that a service prints when it is ready. */
async function addressOf(running: Running, what: string): Promise<string> {
  const { output, child } = running;
  const look = (): string | boolean => SERVING.exec(output.stdout)?.[1] ?? child.exitCode !== null;
  const address = await waitFor(`${what} to serve`, look, () => output);
  if (typeof address === 'string') return address;
  throw new Error(`${what} ended with ${child.exitCode}: ${output.stderr}`);
}

/** Whether all amounts are zero. */
export function isNothing(resources: Readonly<Record<string, unknown>>): boolean {
  return Object.values(resources).every((amount) => amount === 0 || amount === '' || amount === undefined);
}

function requestsTo(master: string, site: Site): Cluster['request'] {
  return (person, path, body, agent) => {
    const tls = site.tlsOf(person);
    const json = { headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
    const post = { method: 'POST', ...(body instanceof URLSearchParams ? { body } : json) };
    const url = `${tls === null ? 'http' : 'https'}://${agent?.address ?? master}${path}`;
    return sendRequest(tls, url, body === undefined ? {} : post);
  };
}

/** Starts a master and agents; `ground.close` stops them. */
export async function startCluster(ground: Ground, kind: Kind, options: ClusterOptions = {}): Promise<Cluster> {
  const common = ['--ip', '127.0.0.1', '--transport', kind.transport, '--log-level', 'warn'];
  const site = await prepareSite(ground, options.setup ?? OPEN, options.masterFlags);
  const masterFlags = ['--engine', kind.engine, ...site.masterFlags, ...(options.masterFlags ?? [])];
  const startMaster = (port: string, program = PROGRAM): Running =>
    ground.start(['master', ...common, '--port', port, ...masterFlags], { ...site.masterOptions, program });
  let masterProcess = startMaster('0');
  const master = await addressOf(masterProcess, 'the master');
  const restartMaster: Cluster['restartMaster'] = async (program, meanwhile, signal = 'SIGKILL') => {
    masterProcess.child.kill(signal);
    await masterProcess.ended;
    await meanwhile?.();
    masterProcess = startMaster(master.split(':')[1]!, program);
    await addressOf(masterProcess, 'the master');
  };
  const agents: AgentProcess[] = [];
  const resources = options.resources ?? 'cpus:1;mem:1024;disk:100;ports:[31000-31009]';
  const request = requestsTo(master, site);
  const ask = async <T>(path: string): Promise<T> => (await request('ops', path)).json() as Promise<T>;
  const state = (): Promise<StateView> => ask<StateView>('/state');
  const agentViews = async (): Promise<readonly AgentView[]> =>
    (await ask<{ slaves: readonly AgentView[] }>('/slaves')).slaves;
  const inSandboxesOf = ({ workDir }: AgentProcess): LivingProcess[] =>
    ground.processes().filter(({ environment }) => environment.includes(`MESOS_DIRECTORY=${workDir}/`));
  const executorsOf = (agent: AgentProcess): number[] =>
    inSandboxesOf(agent)
      .filter(({ command }) => / executor( --jobs)?$/.test(command))
      .map(({ pid }) => pid);
  const workDirs: string[] = [];
  const startAgent = async (
    workDir: string,
    flags: readonly string[],
    spawnOptions?: SpawnOptions,
  ): Promise<AgentProcess> => {
    if (!workDirs.includes(workDir)) workDirs.push(workDir);
    if (options.setup?.name === 'secured') chmodSync(workDir, 0o755);
    const secured = site.agentFlags(workDirs.indexOf(workDir));
    const own = ['--master', master, '--work-dir', workDir, '--resources', resources, ...secured];
    const backoff = ['--registration-backoff-factor', '50ms'];
    const all = ['agent', ...common, '--port', '0', ...own, ...backoff, ...(options.agentFlags ?? []), ...flags];
    const running = ground.start(all, spawnOptions);
    return { address: await addressOf(running, 'an agent'), workDir, running };
  };
  const addAgent: Cluster['addAgent'] = async (flags = [], spawnOptions) => {
    const agent = await startAgent(mkdtempSync(join(ground.directory, 'agent-')), flags, spawnOptions);
    agents.push(agent);
    return agent;
  };
  const restart: Cluster['restart'] = async (agent, flags = []) => {
    const again = await startAgent(agent.workDir, flags);
    agents[agents.indexOf(agent)] = again;
    return again;
  };
  await Promise.all(Array.from({ length: options.agents ?? 2 }, () => addAgent()));
  const wanted = options.agents ?? 2;
  await waitFor('agents to register', async () => (await state()).activated_slaves === wanted, state);
  return {
    ground,
    site,
    request,
    master,
    agents,
    addAgent,
    restartMaster,
    restart,
    ask,
    state,
    agentViews,
    executorsOf,
    isIdle: async (count = agents.length) => {
      const idle = async (): Promise<boolean> => {
        const { frameworks, activated_slaves: active } = await state();
        const views = await agentViews();
        const isFree = views.every((view) => isNothing(view.used_resources) && isNothing(view.offered_resources));
        // The framework of the master's jobs stays.
        const isAlone = frameworks.every(({ name, tasks }) => name === 'mete jobs' && tasks.length === 0);
        return isAlone && active === count && isFree && agents.flatMap(inSandboxesOf).length === 0;
      };
      const seen = async (): Promise<unknown> => [await state(), ground.processes().map(({ command }) => command)];
      await waitFor('the cluster to be idle', idle, seen);
    },
  };
}
