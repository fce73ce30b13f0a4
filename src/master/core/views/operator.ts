/**
 * The large responses of the operator API, as lazy lists that serve both JSON and protobuf. The members of a list are
 * fixed when the list is created, but each member's state is read only when it is serialized.
 */
import type { Schema, ValueOf } from '../../../protocol/schema/schema.js';
import { inverseOffer, offer } from '../../../protocol/messages/offer.js';
import { agentInfo } from '../../../protocol/messages/framework.js';
import {
  getAgents,
  getExecutors,
  getFrameworks,
  getTasks,
  operatorAgent,
  type OperatorAgent,
  operatorExecutor,
  operatorFramework,
  type OperatorFramework,
} from '../../../protocol/messages/operator-shapes.js';
import { task } from '../../../protocol/messages/task.js';
import { strictMessage } from '../../../protocol/protobuf/strict.js';
import { printV1Json } from '../../../protocol/v1/json.js';
import {
  describeAgent,
  describeExecutor,
  describeFrameworkFully,
  describeInverseOffer,
  describeTask,
} from './describe.js';
import { offerMessage } from '../offers/offer-message.js';
import type { Agent, Executor, Framework, MasterState, Task } from '../state.js';
import { type Pieces, printItems, printNested, printWithLists } from './print.js';
import { type Visibility, visibleAgent, visibleFramework, visibleItems, visibleResources } from './visibility.js';
import { disjointOffersOf } from '../offers/offer-table.js';

/** A list field of an operator API message. */
export interface ViewList {
  /** The field's name in the schema (`completedTasks`). `v1Name` is its name in JSON (`completed_tasks`). */
  readonly name: string;
  readonly v1Name: string;
  readonly size: number;
  /** How many items one call of `describe` should convert. It is 1 for frameworks, whose resources are slow to sum. */
  readonly batch: number;
  /** Each item as one chunk of v1 JSON. */
  print(): Pieces;
  /** Converts the items from index `from` up to `to` into messages of the API. */
  describe(from: number, to: number): object[];
  /**
   * Returns the long lists within the item at `index`, such as a framework's offers, so that they too can be serialized
   * in chunks. The field is null if items contain no such lists.
   *
   * REQUIRES, if the field is set: `batch` is 1, and this list's position in `ViewMessage.lists`, counted from 1, is
   * its protobuf field number.
   */
  readonly inside: ((index: number) => ViewMessage) | null;
}

type Lists = typeof getTasks | typeof getExecutors | typeof getFrameworks | typeof getAgents;

/** The list fields of an operator API message, which are serialized lazily. The message may have other fields too. */
export interface ViewMessage {
  readonly schema: Lists | typeof operatorFramework;
  readonly lists: readonly ViewList[];
}

function asSent<D>({ settings }: MasterState, schema: Schema, described: D): D {
  return settings.strictMesosApi ? strictMessage(schema, described) : described;
}

function listOf<T, S extends Schema>(
  state: MasterState,
  name: string,
  items: readonly T[],
  describeItem: (item: T) => ValueOf<S> & object,
  schema: S,
  batch = 32,
): ViewList {
  const describe = (item: T): ValueOf<S> & object => asSent(state, schema, describeItem(item));
  return {
    name,
    v1Name: name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`),
    size: items.length,
    batch,
    print: () => printItems(items, (item) => printV1Json(schema, describe(item))),
    describe: (from, to) => items.slice(from, to).map(describe),
    inside: null,
  };
}

/** Builds a list of frameworks. A framework may hold an offer for every agent, so offers are serialized in chunks. */
function listOfFrameworks(
  state: MasterState,
  name: string,
  frameworks: readonly Framework[],
  visibility: Visibility,
): ViewList {
  const describe = (item: Framework): OperatorFramework => visibleFramework(visibility, describeFrameworkFully(item));
  const print = (item: Framework): string =>
    printV1Json(operatorFramework, asSent(state, operatorFramework, describe(item)));
  const inside = (item: Framework): ViewMessage => ({
    schema: operatorFramework,
    lists: [
      listOf(state, 'offers', disjointOffersOf(item), (one) => offerMessage(state, one), offer),
      listOf(state, 'inverseOffers', [...item.inverseOffers], describeInverseOffer, inverseOffer),
    ],
  });
  return {
    ...listOf(state, name, frameworks, describe, operatorFramework, 1),
    print: () => printNested(frameworks.map((item) => printMessage(inside(item), () => print(item)))),
    inside: (index) => inside(frameworks[index]!),
  };
}

export function viewTaskLists(state: MasterState, visibility: Visibility = null): ViewMessage {
  const tasks: Task[] = [];
  const completed: Task[] = [];
  const unreachable: Task[] = [];
  const all = [...state.frameworks.values(), ...state.completedFrameworks.values()];
  const sees = (item: Task): boolean => visibility === null || visibility.task(item);
  for (const framework of visibleItems(visibility, 'framework', all)) {
    for (const item of framework.tasks.values()) if (sees(item)) tasks.push(item);
    for (const item of framework.unreachableTasks.values()) if (sees(item)) unreachable.push(item);
    for (const item of framework.completedTasks.toArray()) if (sees(item)) completed.push(item);
  }
  const lists = [
    listOf(state, 'tasks', tasks, describeTask, task),
    listOf(state, 'completedTasks', completed, describeTask, task),
    listOf(state, 'unreachableTasks', unreachable, describeTask, task),
  ];
  return { schema: getTasks, lists };
}

export function viewExecutorLists(state: MasterState, visibility: Visibility = null): ViewMessage {
  const executors: Executor[] = [];
  for (const framework of visibleItems(visibility, 'framework', state.frameworks.values())) {
    executors.push(...visibleItems(visibility, 'executor', framework.executors));
  }
  const list = listOf(state, 'executors', executors, describeExecutor, operatorExecutor);
  return { schema: getExecutors, lists: [list] };
}

export function viewFrameworkLists(state: MasterState, visibility: Visibility = null): ViewMessage {
  const list = (name: string, frameworks: Iterable<Framework>): ViewList =>
    listOfFrameworks(state, name, visibleItems(visibility, 'framework', frameworks), visibility);
  const { frameworks, completedFrameworks } = state;
  const lists = [list('frameworks', frameworks.values()), list('completedFrameworks', completedFrameworks.values())];
  return { schema: getFrameworks, lists };
}

export function viewAgentLists(state: MasterState, visibility: Visibility = null): ViewMessage {
  const describe = (agent: Agent): OperatorAgent => visibleAgent(visibility, describeAgent(state, agent));
  const agents = listOf(state, 'agents', [...state.agents.values()], describe, operatorAgent);
  const infos = [...state.recoveredAgents.values()].map((info) => {
    return visibility === null ? info : { ...info, resources: visibleResources(visibility, info.resources ?? []) };
  });
  const recovered = listOf(state, 'recoveredAgents', infos, (info) => info, agentInfo);
  return { schema: getAgents, lists: [agents, recovered] };
}

/** The parts of the full state, keyed by their names in v1 JSON. They are in the order of their protobuf fields. */
export function viewStateMessages(
  state: MasterState,
  visibility: Visibility = null,
): Readonly<Record<string, ViewMessage>> {
  return {
    get_tasks: viewTaskLists(state, visibility),
    get_executors: viewExecutorLists(state, visibility),
    get_frameworks: viewFrameworkLists(state, visibility),
    get_agents: viewAgentLists(state, visibility),
  };
}

/**
 * Prints a message as v1 JSON: first the fields that `head` returns, then the lists. Empty lists are omitted, as in
 * Mesos.
 */
export function* printMessage({ lists }: ViewMessage, head = (): string => '{}'): Generator<string> {
  const filled = lists.filter(({ size }) => size > 0).map((list) => [list.v1Name, list.print()] as const);
  if (filled.length === 0) yield head();
  else yield* printWithLists(head, Object.fromEntries(filled));
}

export function* printMessages(messages: Readonly<Record<string, ViewMessage>>): Generator<string> {
  let separator = '{';
  for (const [name, message] of Object.entries(messages)) {
    yield `${separator}"${name}":`;
    yield* printMessage(message);
    separator = ',';
  }
  yield '}';
}
