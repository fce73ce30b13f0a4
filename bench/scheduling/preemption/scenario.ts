/** Preemption: the time of one check of the master on a full cluster. */
import { createEngineFactory } from '../../../src/allocator/native/create-engine.js';
import { reduceMaster } from '../../../src/master/core/reduce.js';
import { PREEMPTION_DEFAULTS } from '../../../src/master/core/preemption/settings.js';
import { encodeFrame } from '../../../src/protocol/codec/codec.js';
import type { DemandRequestMessage } from '../../../src/protocol/messages/demand.js';
import type { Message } from '../../../src/protocol/messages/messages.js';
import type { AgentId, FrameworkId, TaskId } from '../../../src/protocol/schema/schema.js';
import { BenchMaster } from '../../master/failover/master.js';
import { type Benchmark, ms, problem } from '../../harness/problem.js';

const ROLE = 'ads';
const AGENTS_PER_RACK = 20;
const OWNER = { id: 'batch' as FrameworkId, user: 'root', name: 'batch', role: ROLE, failoverTimeoutSeconds: 3600 };

type Size = Readonly<Record<'agents' | 'tasks', number>>;

function resourcesFor(cpus: number) {
  const amounts = Object.entries({ cpus, mem: 1024 * cpus });
  return amounts.map(([name, scalar]) => ({ name, type: 'SCALAR' as const, scalar }));
}

/** An agent that is full of tasks of different ages. */
function fullAgent(i: number, count: number, nowMs: number): Message {
  const agentId = `agent-${i}` as AgentId;
  const resources = resourcesFor(1).map((resource) => ({ ...resource, allocationInfo: { role: ROLE } }));
  const tasks = Array.from({ length: count }, (_, n) => {
    const common = { taskId: `task-${i}-${n}` as TaskId, state: 'TASK_RUNNING' as const };
    const statuses = [{ ...common, timestamp: nowMs / 1000 - (((i * count + n) * 7919) % 86_400) }];
    return { ...common, name: common.taskId, frameworkId: OWNER.id, agentId, resources, statuses };
  });
  const attributes = [{ name: 'rack', type: 'TEXT' as const, text: `r${Math.floor(i / AGENTS_PER_RACK)}` }];
  const agentInfo = { id: agentId, hostname: agentId, port: 5051, resources: resourcesFor(count), attributes };
  return { type: 'REREGISTER_AGENT', agentInfo, version: '1.11.0', tasks, frameworks: [OWNER] };
}

function requestsOf({ tasks }: Size): Record<string, DemandRequestMessage> {
  const of = (cpus: number) => ({ resources: { cpus, mem: 1024 * cpus }, priority: 1 });
  return {
    'one task': of(2),
    'many tasks': { ...of(2), count: 250 },
    gang: { ...of(tasks), count: AGENTS_PER_RACK / 2, gang: true, near: 'rack' },
  };
}

function runWith(engine: 'native' | 'typescript'): Benchmark<Size> {
  return (run, size) => {
    const preemption = { ...PREEMPTION_DEFAULTS, waitMs: 0 };
    const master = new BenchMaster(createEngineFactory(engine), 'master', { preemption });
    const send = (link: number, message: Message): void => master.receive(link, encodeFrame([message]));
    master.recover({ agents: [] });
    for (let link = 0; link <= size.agents; link++) master.open(link + 1);
    for (let i = 0; i < size.agents; i++) send(i + 2, fullAgent(i, size.tasks, master.nowMs));
    send(1, { type: 'SUBSCRIBE', frameworkInfo: { user: 'root', name: 'urgent', role: ROLE }, demand: { [ROLE]: [] } });
    const state = (requests: DemandRequestMessage[]): void => {
      send(1, { type: 'REVIVE', demand: { [ROLE]: requests } });
      master.endTurn();
      master.allocate();
      master.nowMs += 1000;
    };
    const check = (): void => {
      reduceMaster(master.state, { type: 'TimerFired', at: master.nowMs, timer: 'preemption' }, []);
    };
    const requests = Object.entries(requestsOf(size));
    // The first round is not timed: it compiles the code.
    for (const [at, [name, request]] of [...requests, ...requests].entries()) {
      state([request]);
      if (at < requests.length) check();
      else {
        run.once(name, check);
        const [running] = master.state.preemption!.running.values();
        run.report(`victims for ${name}`, running?.victims.length ?? 0);
      }
      state([]);
      check();
    }
    master.state.allocator.close();
  };
}

export default problem<Size>({
  name: 'preemption',
  title: 'Preemption: one search for victims, with its trial',
  shape:
    'All agents are full of tasks of one cpu with different ages, 20 agents in a rack. A framework of the same role ' +
    'states a request with a higher priority. The check of the master selects victims, tries them and holds the room.',
  parameters: { agents: 'agents of the cluster', tasks: 'tasks on each' },
  metrics: {
    'one task': ms('for one task of two cpus'),
    'many tasks': ms('for 250 such tasks'),
    gang: ms('for a gang of 10 whole agents in one rack'),
  },
  mainSteps: { 'one task': 'finding victims for a task' },
  scales: {
    tiny: [{ name: 'large', size: { agents: 20, tasks: 3 } }],
    quick: [{ name: 'large', size: { agents: 300, tasks: 10 }, repeats: 3 }],
    default: [{ name: 'large', size: { agents: 10_000, tasks: 10 }, repeats: 5 }],
  },
  contenders: { native: runWith('native'), typescript: runWith('typescript') },
});
