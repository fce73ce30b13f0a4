/** A master with many services: its CPU time for an array, while nothing happens, and after the loss of an agent. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Link } from '../../../src/base/link.js';
import { decodeFrame, encodeFrame } from '../../../src/protocol/codec/codec.js';
import type { JobSummary } from '../../../src/protocol/job-responses.js';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import type { AgentCall, AgentEvent } from '../../../src/protocol/messages/messages.js';
import { resourcesToMessages } from '../../../src/resources/message-form.js';
import { parseResources } from '../../../src/resources/parse-text.js';
import { linkUrl } from '../../../src/platform/transport/transport.js';
import { wsTransport } from '../../../src/platform/transport/ws-transport.js';
import {
  agentReceives,
  createSimulatedAgent,
  registration,
  type SimulatedAgent,
} from '../../../src/sim/workloads/model/simulated-agent.js';
import { cpuMsOf, POLL_MS, requestJson, startService, TICK_MS } from '../../agent/agent-restart/processes.js';
import { type Benchmark, ms, problem } from '../../harness/problem.js';

interface ServicesSize extends Record<string, number> {
  readonly services: number;
  readonly instances: number;
  readonly perAgent: number;
  readonly idleSeconds: number;
  readonly entries: number;
}

/** Calls that are in progress at once. */
const CALLS = 50;

interface Connected {
  readonly agent: SimulatedAgent;
  readonly link: Link;
}

/** An agent with room for so many instances. */
async function connectAgent(master: string, ordinal: number, room: number): Promise<Connected> {
  const resources = resourcesToMessages(parseResources(`cpus:${room};mem:${128 * room};ports:[20000-29999]`));
  const agent = createSimulatedAgent({ ordinal, resources });
  const [host = '', port] = master.split(':');
  const frame = (from: Link, bytes: Uint8Array): void => {
    const calls: AgentCall[] = [];
    const outlet = { send: (call: AgentCall): void => void calls.push(call), setTimer: (): void => undefined };
    for (const message of decodeFrame(bytes)) agentReceives(agent, Date.now(), message as AgentEvent, outlet);
    if (calls.length > 0) from.send(encodeFrame(calls));
  };
  const handlers = { frame, closed: (): void => undefined };
  const link = await wsTransport.connect({ url: linkUrl(host, Number(port)), handlers });
  link.send(encodeFrame([registration(agent)]));
  await until(() => agent.isRegistered);
  return { agent, link };
}

async function until(isDone: () => boolean | Promise<boolean>, pollMs = POLL_MS): Promise<void> {
  while (!(await isDone())) await sleep(pollMs);
}

async function post(master: string, path: string, body: object): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  const response = await fetch(`http://${master}/${path}`, { method: 'POST', headers, body: JSON.stringify(body) });
  const text = await response.text();
  if (!response.ok) throw new Error(`POST /${path}: ${response.status} ${text}`);
}

async function submit(master: string, { services, instances }: ServicesSize): Promise<void> {
  const common = { command: 'sleep infinity', restart: 'always', count: instances / services } as const;
  const specs = Array.from({ length: services }, (_, n): JobSpec => ({ ...common, name: `web-${n}`, ports: ['http'] }));
  for (let from = 0; from < services; from += CALLS) {
    await Promise.all(specs.slice(from, from + CALLS).map((spec) => post(master, 'jobs', spec)));
  }
}

async function sumOf(master: string, field: 'running' | 'healthy' | 'succeeded'): Promise<number> {
  const { jobs } = await requestJson<{ jobs: JobSummary[] }>(master, 'jobs');
  return jobs.reduce((sum, job) => sum + job[field], 0);
}

function acknowledgedOn({ tasks }: SimulatedAgent): number {
  return [...tasks.values()].filter(({ first }) => first === null).length;
}

const benchmark: Benchmark<ServicesSize> = async (run, size) => {
  const { instances, perAgent, idleSeconds, entries } = size;
  const directory = mkdtempSync(join(tmpdir(), 'mete-bench-services-'));
  const flags = ['--ip', '127.0.0.1', '--port', '0', '--log-level', 'error', '--work-dir', directory];
  const master = await startService('master', ...flags);
  const { address } = master;
  const agents: Connected[] = [];
  const timeMaster = async (metric: string, step: () => Promise<void>, operations = 1): Promise<void> => {
    const beforeMs = cpuMsOf(master.pid);
    await step();
    run.addCpuSample(metric, cpuMsOf(master.pid) - beforeMs, TICK_MS, operations);
  };
  try {
    while (agents.length < instances / perAgent) agents.push(await connectAgent(address, agents.length, perAgent));
    await timeMaster('array', async () => {
      await post(address, 'jobs', { name: 'array', command: 'sleep 0', count: entries });
      await until(async () => (await sumOf(address, 'succeeded')) === entries, 20 * POLL_MS);
    });
    await timeMaster('start', async () => {
      await submit(address, size);
      await until(() => agents.every(({ agent }) => acknowledgedOn(agent) === perAgent), 10 * POLL_MS);
    });
    const spare = await connectAgent(address, agents.length, perAgent);
    agents.push(spare);
    if (idleSeconds > 0) await until(async () => (await sumOf(address, 'healthy')) === instances, 1000);
    await timeMaster('idle', () => sleep(idleSeconds * 1000), idleSeconds || 1);
    const lostMs = performance.now();
    await timeMaster('loss', async () => {
      const call = { type: 'MARK_AGENT_GONE', mark_agent_gone: { agent_id: { value: agents[0]!.agent.id } } };
      await post(address, 'api/v1', call);
      await until(() => acknowledgedOn(spare.agent) === perAgent);
    });
    run.addSample('running again', performance.now() - lostMs);
    run.report('instances that run', await sumOf(address, 'running'));
  } finally {
    for (const { link } of agents) link.close('the benchmark has ended');
    await master.end('SIGTERM');
    rmSync(directory, { recursive: true, force: true });
  }
};

export default problem<ServicesSize>({
  name: 'services',
  title: 'Services: a master looks after many instances, and replaces those of a lost agent',
  shape:
    'A master process with LMDB, and simulated agents on sockets. An array runs. Then services with a port each ' +
    'fill all agents but one. When all instances are healthy, the master idles. Then an agent is marked gone.',
  parameters: {
    services: 'services',
    instances: 'instances of all services',
    perAgent: 'instances on an agent',
    idleSeconds: 'seconds without changes',
    entries: 'instances of the array',
  },
  metrics: {
    array: ms('CPU time of the master until all instances of the array have succeeded'),
    start: ms('CPU time of the master to store all services and start their instances'),
    idle: ms('CPU time of the idle master per second'),
    loss: ms('CPU time of the master until the instances of the lost agent run again'),
    'running again': ms('until they run again'),
  },
  mainSteps: {
    start: "the master's work to start all services",
    'running again': 'replacing the instances of a lost agent',
  },
  scales: {
    tiny: [{ name: 'services', size: { services: 2, instances: 4, perAgent: 2, idleSeconds: 0, entries: 4 } }],
    quick: [{ name: 'services', size: { services: 40, instances: 400, perAgent: 200, idleSeconds: 1, entries: 400 } }],
    default: [
      {
        name: 'services',
        size: { services: 2000, instances: 20_000, perAgent: 1000, idleSeconds: 130, entries: 100_000 },
      },
    ],
  },
  contenders: { cluster: benchmark },
});
