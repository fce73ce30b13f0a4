/**
 * Helpers for allocator scenarios: a cluster whose offers are lines of text, and `scenario`, which runs a test on every
 * engine. Options default to those of the allocator, so that tests cover the defaults.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EngineFactory } from '../../src/allocator/engine/engine.js';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import type { AgentOptions, Filters, FrameworkOptions, Offer } from '../../src/allocator/model.js';
import type { Quota } from '../../src/allocator/roles/role-tree.js';
import type { AllocatorOptions } from '../../src/allocator/state.js';
import { limitsFromRecord } from '../../src/resources/limits.js';
import { type Extras, scalar } from '../../src/resources/lot.js';
import { parseResources } from '../../src/resources/parse-text.js';
import { type Quantities, quantitiesFromRecord } from '../../src/resources/quantities.js';
import { Resources } from '../../src/resources/resources.js';
import { ENGINES } from './engines.js';

export type Numbers = Readonly<Record<string, number>>;

export function res(value: string | Resources): Resources {
  return typeof value === 'string' ? parseResources(value) : value;
}

/** Resources as printed by the allocator, without blanks. */
export function text(resources: Resources): string {
  return resources.toString().replaceAll(' ', '');
}

/** A lot of a scalar with reservations, disk info … */
export function lot(name: string, value: number, extras: Extras): Resources {
  return Resources.of([scalar(name, value, extras)]);
}

export function reserved(name: string, value: number, ...roles: string[]): Resources {
  return lot(name, value, { reservations: roles.map((role) => ({ type: 'DYNAMIC', role })) });
}

/** A persistent volume that is reserved for a role. */
export function volume(role: string, id: string, megabytes: number, shared = false): Resources {
  return lot('disk', megabytes, {
    reservations: [{ type: 'DYNAMIC', role }],
    disk: { persistence: { id }, volume: { mode: 'RW', container_path: id } },
    shared,
  });
}

export function quantities(record: Numbers): Quantities {
  return quantitiesFromRecord(record);
}

export function quota(guarantees: Numbers, limits: Numbers = {}): Quota {
  return { guarantees: quantitiesFromRecord(guarantees), limits: limitsFromRecord(limits) };
}

export type Options = Omit<AllocatorOptions, 'engine'>;

/** An allocator with its outstanding offers. */
export class Cluster {
  readonly allocator: HierarchicalAllocator;
  /** Outstanding offers in the order of their grants. */
  out: Offer[] = [];

  constructor(engine: EngineFactory, options: Options = {}) {
    this.allocator = new HierarchicalAllocator({ ...options, engine });
  }

  agent(id: string, total: string | Resources, more: Partial<AgentOptions> = {}): void {
    this.allocator.addAgent({ id, total: res(total), ...more });
  }

  agents(count: number, total: string): void {
    for (let i = 1; i <= count; i++) this.agent(`s${i}`, total);
  }

  /** Adds a framework; `roles` are separated by blanks. */
  framework(id: string, roles: string, more: Partial<FrameworkOptions> = {}): void {
    this.allocator.addFramework({ id, roles: roles.split(' '), capabilities: ['MULTI_ROLE'], ...more });
  }

  /** Advances the time and runs what is due. Returns `framework role agent resources` for each offer. */
  after(ms: number): string[] {
    const { offers } = this.allocator.run(this.allocator.clockMs + ms);
    this.out.push(...offers);
    return offers.map(({ frameworkId, role, agentId, resources }) => {
      return `${frameworkId} ${role} ${agentId} ${text(resources)}`;
    });
  }

  /** Runs what events have triggered, without advancing the time. */
  now(): string[] {
    return this.after(0);
  }

  /** Recovers the offers of a framework (default: all); null sets no filter. */
  recoverOffers(filters: Filters | null = null, frameworkId?: string, role?: string): void {
    const isMeant = (offer: Offer): boolean =>
      (frameworkId === undefined || offer.frameworkId === frameworkId) && (role === undefined || offer.role === role);
    for (const { frameworkId: id, agentId, role: offered, resources } of this.out.filter(isMeant)) {
      this.allocator.recoverResources(id, agentId, offered, resources, filters);
    }
    this.out = this.out.filter((offer) => !isMeant(offer));
  }

  metric(name: string): number | undefined {
    return this.allocator.metrics()[`allocator/mesos/${name}`];
  }

  /** The number of runs that `act` triggers, without advancing the time. */
  runsAsked(act: () => void): number {
    this.now();
    const before = this.metric('allocation_runs')!;
    act();
    this.now();
    return this.metric('allocation_runs')! - before;
  }
}

/** Counts the lines by their first word. */
export function countByFirst(lines: readonly string[], word = 0): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const line of lines) {
    const key = line.split(' ')[word]!;
    counts[key] = (counts[key] ?? 0) + 1;
  }
  return counts;
}

/** A test on each engine. */
export function onEngines(title: string, body: (engine: EngineFactory) => void | Promise<void>): void {
  for (const { name, factory } of ENGINES) test(`${title} (${name})`, () => body(factory));
}

/** Declares a test for each engine that gets a function to create clusters. */
export function scenario(title: string, body: (make: (options?: Options) => Cluster) => void): void {
  onEngines(title, (engine) => body((options) => new Cluster(engine, options)));
}

/** Compares lines in any order. */
export function sameLines(actual: readonly string[], expected: readonly string[], message?: string): void {
  assert.deepEqual([...actual].sort(), [...expected].sort(), message);
}
