/** Converts a request to its shape: the requirements of one task, with resource names replaced by their indexes. */
import { quantitiesFromRecord } from '../../../resources/quantities.js';
import { topLevelRole } from '../../../resources/role-name.js';
import type { Client, RequestRecord } from '../../model.js';
import { lacksOf } from '../../program/send.js';
import type { SchedulerCache, Shape } from '../model.js';
import { isQueued, type LayoutFields } from './records.js';

type Needs = Pick<Shape, 'kinds' | 'amounts' | 'least' | 'layout'>;

const NO_PORTS: readonly number[] = [];

function plainNeeds({ names }: SchedulerCache, { resources }: RequestRecord): Needs {
  const needs = [...resources].map(([name, amount]) => ({ kind: names.indexOf(name), amount }));
  needs.sort((a, b) => a.kind - b.kind);

  const kinds = needs.some(({ kind }) => kind < 0) ? null : needs.map(({ kind }) => kind);
  const amounts = needs.map(({ amount }) => amount);
  return { kinds, amounts, least: amounts, layout: null };
}

function needsWithLayout({ names }: SchedulerCache, { resources, wanted }: RequestRecord, fields: LayoutFields): Needs {
  const { whole = [], minAgents, maxAgents = Infinity } = fields;
  const perAgent = quantitiesFromRecord(fields.perAgent ?? {});
  const needed = [...resources.keys(), ...[...perAgent].flatMap(([name, amount]) => (amount > 0 ? [name] : []))];
  const own = names.filter((name) => needed.includes(name) || whole.includes(name));

  return {
    kinds: needed.every((name) => names.includes(name)) ? own.map((name) => names.indexOf(name)) : null,
    amounts: own.map((name) => resources.get(name) ?? 0),
    least: own.map((name) => Math.max(resources.get(name) ?? 0, perAgent.get(name) ?? 0)),
    layout: {
      isWhole: own.map((name) => whole.includes(name)),
      agents: minAgents === undefined ? null : { min: Math.min(minAgents, wanted), max: maxAgents },
      start: null,
    },
  };
}

export function shapeOf(cache: SchedulerCache, client: Client, record: RequestRecord): Shape {
  const queued = isQueued(record) ? record.queued : null;
  const needs =
    queued?.layout === undefined ? plainNeeds(cache, record) : needsWithLayout(cache, record, queued.layout);
  const hasGpus = needs.kinds !== null && (needs.least[needs.kinds.indexOf(cache.names.indexOf('gpus'))] ?? 0) > 0;

  return {
    client,
    sample: record,
    kinds: needs.kinds,
    amounts: needs.amounts,
    least: needs.least,
    layout: needs.layout,
    gpuModel: hasGpus ? (queued?.gpuModel ?? null) : null,
    ports: queued?.ports ?? NO_PORTS,
    durationMs: record.durationMs ?? Infinity,
    gangSize: record.gang === true ? record.wanted : 1,
    maxPerAgent: queued?.maxPerAgent ?? Infinity,
    isService: queued?.isService ?? false,
    // Only jobs say in advance whether their tasks are protected from preemption. Other frameworks do so with a label
    // at launch, so assume that all their tasks are protected.
    isProtected: queued === null || queued.isProtected === true,
    lacks: lacksOf(client.framework, client.role.name),
    quotaRole: topLevelRole(client.role.name),
  };
}
