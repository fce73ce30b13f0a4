/** The sizes of a request's tasks, for preemption. With a layout or a GPU model, they depend on the agent. */
import { type Quantities, quantitiesToRecord } from '../../resources/quantities.js';
import { Resources } from '../../resources/resources.js';
import { takeForTask } from '../../resources/task-resources.js';
import type { RequestRecord } from '../model.js';
import { freeGpusOfModel, usesSomeGpus } from '../scheduler/cluster/gpus.js';
import { needOn } from '../scheduler/cluster/needs.js';
import { leavePorts } from '../scheduler/cluster/ports.js';
import { startAmounts } from '../scheduler/cluster/quotas.js';
import type { SchedulerCache, Host, Shape } from '../scheduler/model.js';
import { isQueued } from '../scheduler/requests/records.js';
import { shapeOf } from '../scheduler/requests/shapes.js';
import { entryOf } from '../scheduler/views/view.js';
import type { AllocatorState } from '../state.js';

export interface Sizes {
  /** The names of the resources that the request's tasks may take. */
  readonly names: readonly string[];
  /** Returns what this many tasks take on an agent. The field is null if the request has no layout. */
  readonly needOn: ((agentId: string, tasks: number) => Quantities) | null;
  /** The fixed port numbers that each task needs. */
  readonly ports: readonly number[];
  /** The least and the most agents that the request's tasks may use. */
  readonly agents: { readonly min: number; readonly max: number };
  /** The most tasks on one agent. */
  readonly mostPerAgent: number;
  /** If the request may use only some of the agent's GPUs, returns their model and free thousandths. Otherwise null. */
  gpusOn(agentId: string): { readonly model: string; readonly free: number } | null;
}

const ANY_AGENTS = { min: 1, max: Infinity };

/** Returns the shape of a request with a layout or a GPU model. Null for other requests, and for unknown resources. */
function resolvedShapeOf(state: AllocatorState, record: RequestRecord): Shape | null {
  const { cache } = state.scheduler;
  if (cache === null || !isQueued(record) || (record.queued.layout ?? record.queued.gpuModel) === undefined)
    return null;

  const shape = entryOf(state, record)?.taskClass ?? shapeOf(cache, record.client, record);
  return shape.kinds === null ? null : shape;
}

function named({ names }: SchedulerCache, { kinds }: Shape, amounts: readonly number[]): Quantities {
  return new Map(amounts.flatMap((amount, at) => (amount > 0 ? [[names[kinds![at]!]!, amount] as const] : [])));
}

/** What one task takes on average, for the shares and guarantees that entitle it to preempt. */
export function averageOf(state: AllocatorState, record: RequestRecord): Quantities {
  const shape = resolvedShapeOf(state, record);
  if (shape === null || shape.layout === null) return record.resources;

  const cache = state.scheduler.cache!;
  const amounts = startAmounts(cache, shape).map((amount) => Math.ceil(amount / shape.gangSize));
  return named(cache, shape, amounts);
}

export function sizesOf(state: AllocatorState, record: RequestRecord): Sizes {
  const shape = resolvedShapeOf(state, record);
  const ports = (isQueued(record) ? record.queued.ports : undefined) ?? [];
  const plain = {
    names: [...record.resources.keys()],
    ports,
    needOn: null,
    agents: ANY_AGENTS,
    mostPerAgent: Infinity,
  };
  if (shape === null) return { ...plain, gpusOn: () => null };

  // An agent that has joined since the last pass is not in the scheduler's cache yet.
  const cache = state.scheduler.cache!;
  const hostOf = (agentId: string): Host | undefined => cache.hostOf.get(state.agents.indexOf(agentId));
  const { layout, gpuModel, amounts, least } = shape;

  const gpusOn: Sizes['gpusOn'] = (agentId) => {
    const host = hostOf(agentId);
    if (host === undefined || !usesSomeGpus(shape, host) || layout?.isWhole.includes(true) === true) return null;
    return { model: gpuModel!, free: freeGpusOfModel(cache, shape, host) };
  };
  if (layout === null) return { ...plain, gpusOn };

  return {
    names: shape.kinds!.map((kind) => cache.names[kind]!),
    ports,
    needOn(agentId, tasks) {
      const host = hostOf(agentId);
      const needs = amounts.map((amount, at) => {
        return host === undefined ? Math.max(least[at]!, tasks * amount) : needOn(cache, shape, host, at, tasks);
      });
      return named(cache, shape, needs);
    },
    agents: layout.agents ?? ANY_AGENTS,
    mostPerAgent: layout.agents === null ? 1 : Infinity,
    gpusOn,
  };
}

/** Removes from `resources` what this many tasks do not need. Stated demand keeps all ports, as it may need any. */
export function partFor(state: AllocatorState, record: RequestRecord, tasks: number, resources: Resources): Resources {
  const scalars = resources.scalarQuantities();
  const needed = [...record.resources].filter(([name]) => scalars.has(name));
  const amounts = new Map(needed.map(([name, each]) => [name, tasks * each]));
  const taken = takeForTask(resources, Resources.fromScalars(quantitiesToRecord(amounts))) ?? Resources.EMPTY;
  const part = resources.filter(({ descriptor }) => !amounts.has(descriptor.name)).plus(taken);
  if (!isQueued(record) || !record.resources.has('ports')) return part;

  const { ports: fixed = [] } = record.queued;
  const any = (tasks * record.resources.get('ports')!) / 1000 - fixed.length;
  return leavePorts(part, { any, fixed }, { any: Infinity, fixed: [...state.scheduler.queues.fixedPorts.keys()] });
}
