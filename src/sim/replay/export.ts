/**
 * Exports a journal as a simulator scenario with the same agents, frameworks, timed calls, and task run times.
 * Unsupported events are counted and reported; docs/tools/journals.md lists them.
 */
import type { EngineFactory } from '../../allocator/engine/engine.js';
import type { MasterEffect, MasterEvent, OperatorCall } from '../../master/core/events.js';
import type { Agent, Framework } from '../../master/core/state.js';
import type { AttributeMessage } from '../../protocol/messages/common.js';
import type { DemandMessage } from '../../protocol/messages/demand.js';
import type { MessageOf, MessageType } from '../../protocol/messages/messages.js';
import type { OfferMessage } from '../../protocol/messages/offer.js';
import type { TaskId } from '../../protocol/schema/schema.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import { resourcesFromMessages } from '../../resources/message-form.js';
import { requestText } from '../scenarios/demand-text.js';
import { printMessageResources, printResources } from '../scenarios/names.js';
import { createMasterNames, type MasterNames } from './master-names.js';
import { ScriptWriter, timeText } from './script-writer.js';
import { type JournalOutcomes, readOutcomes, taskKey } from './outcomes.js';
import type { JournalReplay, Step } from './journal-replay.js';
import { findOffer } from '../../master/core/offers/offer-table.js';

export interface Exported {
  readonly text: string;
  /** Omitted events with their count. */
  readonly skipped: ReadonlyMap<string, number>;
  readonly follower: JournalReplay['follower'];
}

interface ExportContext {
  readonly writer: ScriptWriter;
  readonly names: MasterNames;
  readonly outcomes: JournalOutcomes;
  readonly replay: JournalReplay;
  /** Agents of the offers in this event, by name. */
  readonly offered: readonly string[];
  readonly atMs: number;
}

/** Scenarios must stay readable; longer ones are truncated. */
const MAX_COMMANDS = 10_000;

/** Time until a task runs on the simulated agent and executor. */
const START_MS = 33;

/** Time until a simulated master has offered a declined agent again. */
const REOFFER_MS = 10;

type ExportCall<M> = (context: ExportContext, framework: string, message: M) => void;

const CALLS: { readonly [K in MessageType]?: ExportCall<MessageOf<K>> } = {
  ACCEPT: exportAccept,
  DECLINE: (context, framework, { filters }) => {
    if (hasOtherOffers(context)) return context.writer.skip('declines of offers that this version does not make');

    const offers = offersOf(context, framework);
    if (offers === null) return;

    context.writer.add(`decline ${framework} ${offersText(context.writer, offers)}${refuseText(filters)}`);
  },
  REVIVE: ({ writer }, framework, { roles, demand }) => {
    if (demand === undefined) writer.add(['revive', framework, ...(roles ?? [])].join(' '));
    else exportDemand(writer, framework, demand);
  },
  SUPPRESS: ({ writer }, framework, { roles }) => void writer.add(['suppress', framework, ...(roles ?? [])].join(' ')),
  KILL: ({ writer }, framework, { taskId }) => {
    if (isLaunched(writer, framework, taskId)) writer.add(`kill ${framework} ${toWord(taskId)}`);
    else writer.skip(UNKNOWN_TASKS);
  },
  SHUTDOWN: ({ writer, names }, framework, { executorId, agentId }) => {
    writer.add(`shutdown ${framework} ${toWord(executorId)} ${names.agent(agentId)}`);
  },
  RECONCILE: ({ writer }, framework, { tasks = [] }) => {
    const known = tasks.filter(({ taskId }) => isLaunched(writer, framework, taskId));
    if (known.length < tasks.length) writer.skip(UNKNOWN_TASKS);
    // RECONCILE without tasks would request all tasks.
    if (known.length > 0 || tasks.length === 0) {
      writer.add(['reconcile', framework, ...known.map(({ taskId }) => toWord(taskId))].join(' '));
    }
  },
  TEARDOWN: ({ writer }, framework) => void writer.add(`teardown ${framework}`),
};

/** Calls that simulated frameworks and agents make automatically. */
const AUTOMATIC_CALLS = [
  'SUBSCRIBE',
  'ACKNOWLEDGE',
  'REGISTER_AGENT',
  'REREGISTER_AGENT',
  'STATUS_UPDATE',
  'PONG',
  'EXITED_EXECUTOR',
  'COMPLETED_TASKS',
];

const AGENT_CALLS = ['DEACTIVATE_AGENT', 'REACTIVATE_AGENT', 'DRAIN_AGENT', 'MARK_AGENT_GONE'];

const UNKNOWN_TASKS = 'calls for tasks that the simulator does not have';

function isLaunched({ scenario }: ScriptWriter, framework: string, taskId: string): boolean {
  return scenario.cluster.frameworks.get(framework)?.state.tasks.has(toWord(taskId) as TaskId) === true;
}

/** Converts names and ids to words of a script. */
function toWord(text: string): string {
  return text.replace(/[^\w.-]+/g, '-');
}

function refuseText(filters: { refuseSeconds?: number | undefined } | undefined): string {
  const seconds = filters?.refuseSeconds;
  return seconds === undefined ? '' : ` refuse=${timeText(seconds * 1000)}`;
}

/** The part between name and amount in `disk(reservations: [(DYNAMIC,db)])[id:path]:100`. */
const RESERVATIONS_AND_VOLUME = /\((?:[^()]|\([^()]*\))*\)(?:\[[^\]]*\])?/g;

/** Resources in script syntax. Reservations are removed, because parentheses have another meaning there. */
function amounts(text: string, writer: ScriptWriter): string {
  if (!text.includes('(')) return text;
  writer.skip('reservations of resources');
  return text.replace(RESERVATIONS_AND_VOLUME, '');
}

/** Whether the offer ids in the journal no longer mean the offers of the replay. */
function hasOtherOffers({ replay }: ExportContext): boolean {
  return (replay.follower?.firstDifference ?? null) !== null;
}

/** The simulated offers that a framework has of these agents. */
function heldBy(
  { scenario: { cluster, names } }: ScriptWriter,
  framework: string,
  agents: readonly string[],
): OfferMessage[] {
  const offers = [...(cluster.frameworks.get(framework)?.state.offers.values() ?? [])];
  return offers.filter(({ agentId }) => agents.includes(names.agent(agentId)));
}

function offersText({ scenario: { names } }: ScriptWriter, offers: readonly OfferMessage[]): string {
  return offers.map(({ id }) => names.offer(id)).join(',');
}

/** One ACCEPT may use only offers of one role. Returns those of the role with the most cpus. */
function ofLargestRole(offers: readonly OfferMessage[]): OfferMessage[] {
  const cpusIn = (some: OfferMessage[]): number =>
    resourcesFromMessages(some.flatMap(({ resources }) => resources)).get('cpus');
  const byRole = Map.groupBy(offers, ({ allocationInfo }) => allocationInfo?.role);
  return [...byRole.values()].sort((a, b) => cpusIn(b) - cpusIn(a))[0]!;
}

/** Gets the framework an offer of a recorded agent: it revives, and the others decline that agent. */
function claimAgent({ writer, offered }: ExportContext, framework: string): void {
  const others = [...writer.scenario.cluster.frameworks.keys()].filter((name) => name !== framework);
  const holds = (name: string): boolean => heldBy(writer, name, offered).length > 0;
  writer.add(`revive ${framework}`);

  for (let turn = 0; turn <= others.length; turn++) {
    const holders = others.filter(holds);
    for (const name of holders) writer.add(`decline ${name} ${offersText(writer, heldBy(writer, name, offered))}`);
    writer.add(`advance ${timeText(REOFFER_MS)}`);

    writer.waitFor(() => holds(framework) || others.some(holds));
    if (!others.some(holds)) return;
  }
}

/** Simulated offers of the framework for the agents in the recorded offers; null if there are none in time. */
function offersOf({ writer, offered }: ExportContext, framework: string): OfferMessage[] | null {
  const held = (): OfferMessage[] => heldBy(writer, framework, offered);
  if (writer.waitFor(() => held().length > 0)) return held();
  writer.skip('responses to offers that the simulator does not make');
  return null;
}

function taskText({ writer, outcomes, atMs, replay }: ExportContext, frameworkId: string, task: TaskInfo): string {
  const end = outcomes.taskEnds.get(taskKey(frameworkId, task.taskId));
  const parts = [amounts(printMessageResources(task.resources), writer)];
  if (end !== undefined && /FINISHED|FAILED/.test(end.state)) {
    parts.push(`for:${timeText(end.atMs - replay.startMs - atMs - START_MS)}`);
    parts.push(`end:${end.state === 'TASK_FINISHED' ? 'finish' : 'fail'}`);
  }
  if (task.executor !== undefined) parts.push(`executor:${toWord(task.executor.executorId)}`);
  if ((task.executor?.resources ?? []).length > 0) writer.skip('resources of executors');
  return `${toWord(task.taskId)}(${parts.join(' ')})`;
}

function exportAccept(context: ExportContext, framework: string, { operations, filters }: MessageOf<'ACCEPT'>): void {
  const { writer, replay, names } = context;
  const known = [...replay.state.frameworks.keys()].find((id) => names.framework(id) === framework) ?? '';
  const tasks = (operations ?? []).flatMap((operation) => {
    const { type, launch, launchGroup } = operation;
    if (type !== 'LAUNCH') writer.skip(`operations ${type}${type === 'LAUNCH_GROUP' ? ' (with its tasks)' : ''}`);
    return launch?.taskInfos ?? launchGroup?.taskGroup.tasks ?? [];
  });
  const accept = (own: ExportContext, some: readonly TaskInfo[]): void => {
    const offers = offersOf(own, framework);
    if (offers === null) return;
    const texts = some.map((task) => taskText(own, known, task));
    const ids = offersText(writer, ofLargestRole(offers));
    writer.add(`accept ${framework} ${ids}${refuseText(filters)} ${texts.join(' ')}`.trimEnd());
  };
  if (!hasOtherOffers(context)) return accept(context, tasks);

  const launched = tasks.filter(({ taskId }) => replay.state.frameworks.get(known as never)?.tasks.has(taskId));
  if (launched.length < tasks.length) writer.skip('rejected launches');

  for (const [agent, some] of Map.groupBy(launched, ({ agentId }) => names.agent(agentId))) {
    const own = { ...context, offered: [agent] };
    claimAgent(own, framework);
    accept(own, some);
  }
}

function attributeText({ name, scalar, ranges, text }: AttributeMessage): string {
  const list = ranges?.map(({ begin, end }) => `${begin}-${end}`).join(',');
  return `${name}:${text ?? scalar ?? `[${list}]`}`;
}

function exportAgent({ writer, names }: ExportContext, agent: Agent): void {
  const attributes = (agent.info.attributes ?? []).map(attributeText).join(';').replaceAll(' ', '');
  const total = amounts(printResources(agent.total), writer);
  writer.add(`agent ${names.agent(agent.id)} ${total}${attributes === '' ? '' : ` attributes=${attributes}`}`);
}

function exportFramework({ writer, names }: ExportContext, { id, info, roles, suppressedRoles }: Framework): void {
  const name = names.framework(id);
  const capabilities = (info.capabilities ?? []).map(({ type }) => type).filter((type) => type !== 'MULTI_ROLE');
  const words = [`framework ${name} roles=${[...roles].join(',')}`, 'no-reconnects'];
  if (info.failoverTimeoutSeconds) words.push(`failover=${timeText(info.failoverTimeoutSeconds * 1000)}`);
  if (capabilities.length > 0) words.push(`capabilities=${capabilities.join(',')}`);
  if (info.checkpoint === true) words.push('checkpoint');
  writer.add(words.join(' '));
  if (suppressedRoles.size > 0) writer.add(`suppress ${name} ${[...suppressedRoles].join(' ')}`);
}

function exportDemand(writer: ScriptWriter, framework: string, demand: DemandMessage): void {
  for (const [role, requests] of Object.entries(demand)) {
    const more = requests.some(({ constraints, agentId, gang }) => constraints ?? agentId ?? gang);
    if (more) writer.skip('constraints and gangs of stated demand');
    writer.add(['demand', framework, `role=${role}`, ...requests.map(requestText)].join(' '));
  }
}

function exportOperatorCall({ writer, names }: ExportContext, call: OperatorCall): void {
  if (call.type === 'UPDATE_WEIGHTS') {
    writer.add(`weight ${call.weights.map(({ role, weight }) => `${role}=${weight}`).join(' ')}`);
  } else if (call.type === 'UPDATE_QUOTA') {
    const others = call.configs.some(({ guarantees = {}, limits = {} }) => {
      return Object.keys(guarantees).some((name) => name !== 'cpus') || Object.keys(limits).length > 0;
    });
    if (others) writer.skip('quota limits, and guarantees of other resources than cpus');
    writer.add(`quota ${call.configs.map(({ role, guarantees }) => `${role}=${guarantees?.['cpus'] ?? 0}`).join(' ')}`);
  } else if (call.type === 'TEARDOWN') {
    writer.add(`operator-teardown ${names.framework(call.frameworkId)}`);
  } else if (AGENT_CALLS.includes(call.type) && 'agentId' in call) {
    writer.add(`operator-agent ${call.type.toLowerCase().replaceAll('_', '-')} ${names.agent(call.agentId)}`);
  } else if (call.type !== 'WATCH') writer.skip(`operator calls ${call.type}`);
}

function sent<K extends MessageType>(effects: readonly MasterEffect[], type: K): MessageOf<K> | undefined {
  const found = effects.find((effect) => effect.type === 'Send' && effect.message.type === type);
  return found?.type === 'Send' ? (found.message as unknown as MessageOf<K>) : undefined;
}

function exportMessage(
  context: ExportContext,
  event: Extract<MasterEvent, { type: 'MessageReceived' }>,
  step: Step,
): void {
  const { writer, names, replay } = context;
  const { message } = event;
  const from = names.link(event.link);
  if (message.type === 'SUBSCRIBE') {
    const subscribed = sent(step.effects, 'SUBSCRIBED');
    const framework = replay.state.frameworks.get(subscribed?.frameworkId as never);
    if (framework === undefined) writer.skip('rejected subscriptions');
    else if (message.frameworkId === undefined) {
      exportFramework(context, framework);
      exportDemand(writer, names.framework(framework.id), message.demand ?? {});
    } else {
      const name = names.framework(framework.id);
      const isLinked = writer.scenario.cluster.frameworks.get(name)?.state.link !== null;
      writer.add(`${isLinked ? 'failover' : 'connect'} ${name}`);
    }
    return;
  }
  const exportCall = CALLS[message.type] as ExportCall<typeof message> | undefined;
  if (exportCall !== undefined && from !== null) exportCall(context, from, message);
  else if (!AUTOMATIC_CALLS.includes(message.type)) writer.skip(`messages ${message.type}`);
}

function exportStep(context: ExportContext, step: Step, owner: 'agent' | 'framework' | null): void {
  const { writer, names, replay, outcomes } = context;
  const { event, effects } = step;
  const registered = sent(effects, 'AGENT_REGISTERED');
  if (registered !== undefined) exportAgent(context, replay.state.agents.get(registered.agentId)!);
  if (event.type === 'MessageReceived') exportMessage(context, event, step);
  else if (event.type === 'OperatorCalled') exportOperatorCall(context, event.call);
  else if (event.type === 'RegistryRecovered' && event.registry.agents.length > 0) {
    writer.skip('agents of the registry at the start');
  } else if (event.type === 'LinkClosed' && owner !== null) {
    const name = names.link(event.link)!;
    const comesBack = [...outcomes.reregisteredMs].some(([id, atMs]) => names.agent(id) === name && atMs > event.at);
    if (owner === 'framework') writer.add(`disconnect ${name}`);
    else writer.add(comesBack ? `break ${name} master` : `crash ${name}`);
  }
}

/** `open` restarts the journal; it is read twice. */
export function exportScenario(open: () => JournalReplay, engine: EngineFactory): Exported {
  const first = open();
  const outcomes = readOutcomes(first);
  first.close();
  const replay = open();
  const { settings } = replay.state;
  const { program } = replay.header;
  const writer = new ScriptWriter(engine, [`Exported from the journal of a master of mete ${program}.`]);
  const reoffer = settings.reofferIntervalMs === undefined ? '' : ` reoffer=${timeText(settings.reofferIntervalMs)}`;
  writer.add(`cluster ping=${timeText(settings.agentPingTimeoutMs)}${reoffer}`);
  writer.add('hide executors');
  const names = createMasterNames(replay.state);
  for (let event = replay.peek(); event !== null; event = replay.peek()) {
    if (writer.commands >= MAX_COMMANDS) {
      writer.skip(`everything after ${MAX_COMMANDS} commands`);
      break;
    }
    const { state } = replay;
    const owner = event.type === 'LinkClosed' ? (state.links.get(event.link)?.owner?.type ?? null) : null;
    const ids = event.type === 'MessageReceived' && 'offerIds' in event.message ? event.message.offerIds : [];
    const offered = ids.map((id) => names.agent(findOffer(state, id)?.agentId));
    const step = replay.next()!;
    names.follow(step);
    const atMs = event.at - replay.startMs;
    writer.at(atMs);
    exportStep({ writer, names, outcomes, replay, offered, atMs }, step, owner);
  }
  replay.close();
  return { text: writer.finish(), skipped: writer.skipped, follower: replay.follower };
}
