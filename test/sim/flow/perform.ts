/** Performs a play in virtual time: the real master core and job controller, with simulated agents and frameworks. */
import { chooseEngine } from '../../../src/allocator/native/create-engine.js';
import { watchAgents } from '../../../src/jobs/core/agent-watch.js';
import { createController } from '../../../src/jobs/core/create.js';
import { reduceController } from '../../../src/jobs/core/reduce.js';
import { createFindings } from '../../../src/jobs/core/restore/findings.js';
import type { Digest } from '../../../src/platform/runner/journal-digest.js';
import { createRunner } from '../../../src/platform/runner/runner.js';
import { timeZones } from '../../../src/platform/runner/time-zones.js';
import { encodeFrame } from '../../../src/protocol/codec/codec.js';
import { JOBS_REMOTE } from '../../../src/protocol/job-identity.js';
import { emptyRegistry } from '../../../src/protocol/stored/registry.js';
import { createWorld } from '../../../src/sim/cluster/world.js';
import type { Workload } from '../../../src/sim/workloads/model/workload.js';
import { Simulation, type SimulationOptions } from '../../../src/sim/workloads/simulation.js';
import { REAL_SETTINGS } from '../real-settings.js';
import { SAMPLE_MS } from './bounds.js';
import type { Ledger } from './ledger.js';
import { behaviorOf, MEM_PER_CPU, type Member, type Play } from './play.js';

const { factory: engine } = chooseEngine('auto');

/** How the master differs from the one that the play describes. */
export type Flow = Partial<Pick<SimulationOptions, 'master' | 'allocator'>>;

export const MESOS_FLOW: Flow = {
  master: { adaptiveOffers: false, reofferIntervalMs: undefined },
  allocator: { firstOffers: undefined },
};

function workloadOf({ agents, agentCpus, gpuAgents = 0, taskMem, reservedFor, roles, members }: Play): Workload {
  const amounts = (cpus: number, suffix = '') => `cpus${suffix}:${cpus};mem${suffix}:${cpus * MEM_PER_CPU}`;
  const byRole = (field: string, valueOf) =>
    Object.fromEntries(
      Object.entries(roles).flatMap(([name, role]) => (role[field] ? [[name, valueOf(role[field])]] : [])),
    );

  const frameworks = members.filter(({ kind }) => kind !== 'jobs');
  const batches = frameworks.flatMap(({ work, cpus, gpus }, framework) =>
    work.map((one, job) => ({ ...one, framework, job, need: { cpus, mem: cpus * taskMem, gpus } })),
  );
  const reserved = reservedFor === undefined ? [] : [{ count: 1, resources: amounts(agentCpus, `(${reservedFor})`) }];
  return {
    name: 'flow',
    agents: [
      { count: agents, resources: amounts(agentCpus) },
      { count: gpuAgents, resources: `${amounts(agentCpus)};gpus:1` },
      ...reserved,
    ],
    frameworks: frameworks.map((member) => ({ name: member.name, role: member.role, behavior: behaviorOf(member) })),
    weights: byRole('weight', Number),
    quotas: byRole('guarantee', (cpus) => `cpus:${cpus};mem:${cpus * taskMem}`),
    limits: byRole('limit', amounts),
    batches: () => batches.sort((a, b) => a.atMs - b.atMs),
  };
}

function startJobs({ world, master }: Simulation, { role, cpus, work }: Member, { seed, taskMem }: Play): void {
  const registry = emptyRegistry().jobs;
  const findings = createFindings(registry);
  const listAgents = watchAgents(master.state, () => findings);
  const push = (event) => void runner.push({ ...event, at: world.nowMs });
  const send = master.connect(JOBS_REMOTE, (messages) => {
    for (const message of messages) push({ type: 'MessageReceived', link: 1, message });
  });

  const runner = createRunner({
    core: { reduce: reduceController },
    state: createController({
      principal: null,
      user: 'root',
      master: 'master',
      timeZones,
      seed,
      nowMs: world.nowMs,
      registry,
      findings,
    }),
    clock: {
      nowMs: () => world.nowMs,
      wakeAt: (atMs, callback) => world.schedule(atMs, callback),
      defer: (callback) => world.after(0, callback),
    },
    perform({ sends, rest }) {
      for (const { messages } of sends) for (const message of messages) send(message);
      for (const effect of rest) {
        if (effect.type === 'ConnectMaster') push({ type: 'MasterLinkOpened', link: 1, master: effect.address });
        else if (effect.type === 'StoreJobs') push({ type: 'JobsStored', write: effect.write });
        else if (effect.type === 'ListAgents') push({ type: 'AgentsChanged', list: listAgents(true) });
        else if (effect.type === 'AnswerJobCall' && effect.status !== 200) throw new Error(effect.message);
      }
    },
  });
  push({ type: 'Started' });
  push({ type: 'AgentsChanged', list: listAgents(true) });

  const resources = { cpus, mem: cpus * taskMem };
  for (const [request, { atMs, count, lengthMs }] of work.entries()) {
    const spec = {
      name: `job${request}`,
      role,
      count,
      resources,
      restart: 'never',
      command: `sleep ${lengthMs / 1000}`,
    };
    world.schedule(world.startMs + atMs, () => push({ type: 'JobCalled', request, call: { type: 'CREATE', spec } }));
  }
}

/** Simulated frameworks all have GPU_RESOURCES. Real ones have it only if they need GPUs. */
function withOwnCapabilities({ members }: Play, message) {
  if (message.type !== 'SUBSCRIBE') return message;

  const { frameworkInfo } = message;
  const member = members.find(({ name }) => name === frameworkInfo.name);
  if (member === undefined || member.gpus > 0) return message;

  const capabilities = frameworkInfo.capabilities.filter(({ type }) => type !== 'GPU_RESOURCES');
  return { ...message, frameworkInfo: { ...frameworkInfo, capabilities } };
}

/**
 * Starts the ledger's play. The ledger gets each message that the master receives or sends. The returned function
 * continues the play while a condition holds. `digest` gets each sent message with its time and receiver.
 */
export function perform(ledger: Ledger, flow: Flow = {}, digest?: Digest): (goesOn: () => boolean) => void {
  const { play } = ledger;
  const { seed, firstOffers, offerBudget, members } = play;
  const frameworks = members.filter(({ kind }) => kind !== 'jobs');
  const world = createWorld();
  const simulation = new Simulation({
    workload: workloadOf(play),
    subscribeAtMs: frameworks.map(({ subscribeAtMs = 0 }) => subscribeAtMs),
    pauses: frameworks.map(({ pause }) => pause),
    world,
    seed,
    runsIdleTime: true,
    allocator: { ...REAL_SETTINGS.allocator, engine, firstOffers, ...flow.allocator },
    master: { ...(offerBudget === undefined ? {} : { offerBudget }), ...flow.master },
    toMaster: (message) => withOwnCapabilities(play, message),
    observe(event, effects, from) {
      ledger.advance(event.at - world.startMs);
      if (event.type === 'MessageReceived') ledger.received(event.link, event.message);
      for (let i = from; i < effects.length; i++) {
        const effect = effects[i];
        if (effect.type !== 'Send') continue;

        ledger.sent(effect.link, effect.message);
        digest?.add([event.at, effect.link, encodeFrame([effect.message])]);
      }
      ledger.endStep();
    },
  });

  const jobs = members.find(({ kind }) => kind === 'jobs');
  if (jobs !== undefined) world.after(10, () => startJobs(simulation, jobs, play));

  return (goesOn) => {
    while (goesOn()) {
      simulation.advance(SAMPLE_MS);
      ledger.sample(world.nowMs - world.startMs);
    }
  };
}
