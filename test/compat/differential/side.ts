/** One allocator of a comparison. It makes calls, and reports what each returned or threw as lines of text. */
import type { HierarchicalAllocator } from '../../../src/allocator/hierarchical-allocator.js';
import type { Allocation, AllocatorOffer, OfferRows } from '../../../src/allocator/model.js';
import type { Steer } from '../../../src/allocator/offers/steered-cycle.js';
import type { AgentSet } from '../../../src/allocator/engine/agent-set.js';
import type { OpenOffers } from '../../../src/allocator/scheduler/pass/open-offers.js';
import type { AllocatorSnapshot } from '../../../src/allocator/snapshot/snapshot-format.js';
import { MeteError } from '../../../src/base/errors.js';
import type { PlainOptions } from '../../allocator/model/options.js';
import type { Build } from './builds.js';
import { linesOf, textOf } from './text.js';

/** `method` is a path in the allocator, as `steering.skip`, or a method of `Side`, as `side.fork`. */
export interface Call {
  readonly method: string;
  readonly args: readonly unknown[];
}

export function call(method: string, ...args: unknown[]): Call {
  return { method, args };
}

/** An argument that each side takes from its own allocator, such as an offer: its identity may select a fast path. */
export class Own {
  constructor(
    private readonly text: string,
    readonly of: (side: Side) => unknown,
  ) {}

  toText(): string {
    return this.text;
  }
}

/** One visit of a steered cycle: the method of `steering` that names its agents, or null for the candidates. */
export interface Visit {
  readonly agents: Call | null;
  readonly allowsOverdraft: boolean;
  readonly withoutLeftovers: boolean;
}

/** The calls that return offers. */
export const RUNS = ['run', 'allocate', 'runRows', 'allocateRows', 'side.steeredRun'];

/** The beginning of the line for an exception other than a MeteError. */
export const CRASH = 'crashes with ';

type Part = 'side' | 'steering' | 'optimistic' | 'queue' | 'preemption';

type Methods = Record<string, (...args: readonly unknown[]) => unknown>;

export class Side {
  allocator: HierarchicalAllocator;
  /** The results of all runs. */
  readonly tables: (Allocation | OfferRows)[] = [];
  /** The stack of the last exception. */
  stack = '';

  constructor(
    readonly name: string,
    private readonly build: Build,
    private readonly options: PlainOptions & { readonly engine: 'native' | 'typescript' },
  ) {
    this.allocator = new build.library.HierarchicalAllocator(build.adopt(options));
  }

  play({ method, args }: Call): string[] {
    this.stack = '';
    try {
      const ownArgs = this.build.adopt(args, (instance) => (instance instanceof Own ? instance.of(this) : instance));
      const result = this.invoke({ method, args: ownArgs });
      if (RUNS.includes(method)) return this.keep(result as Allocation | OfferRows);

      return method.startsWith('side.') ? ((result ?? []) as string[]) : [textOf(result)];
    } catch (error) {
      const { name, message, stack = '' } = error as Error;
      this.stack = stack;
      return [error instanceof MeteError ? `throws ${name} ${error.code} (${message})` : `${CRASH}${name}`];
    }
  }

  offers(table: number): AllocatorOffer[] {
    const result = this.tables[table]!;
    return 'offers' in result ? result.offers : Array.from({ length: result.count }, (_, row) => result.offer(row));
  }

  offer(table: number, row: number): AllocatorOffer {
    const result = this.tables[table]!;
    return 'offers' in result ? result.offers[row]! : result.offer(row);
  }

  /** The offers of an earlier run, which later calls must not have changed. */
  readTable(table: number): string[] {
    const result = this.tables[table]!;
    const lines = linesOf('run', { offers: this.offers(table), inverseOffers: result.inverseOffers });
    if ('offers' in result) return lines;

    const fields = ['frameworkId', 'role', 'agentId', 'resources', 'gang', 'planned'] as const;
    for (let row = 0; row < result.count; row++) lines.push(textOf(fields.map((field) => result[field](row))));
    return lines;
  }

  readRow(table: number, field: 'resources' | 'offer' | 'agentId', row: number): string[] {
    return [textOf((this.tables[table] as OfferRows)[field](row))];
  }

  contains(offers: OfferRows, ...args: Parameters<OfferRows['contains']>): string[] {
    return [textOf(offers.contains(...args))];
  }

  /** All views, the metrics and the snapshot. */
  readState(): string[] {
    const { allocator } = this;
    const { agents, frameworks, roles } = allocator.list();
    const { clockMs, isPaused, isPlanning, agentsUntilRun } = allocator;
    return [
      textOf({ agents, clockMs, isPaused, isPlanning, agentsUntilRun, nextDeadlineMs: allocator.nextDeadlineMs() }),
      ...agents.flatMap((id) => linesOf(`agent ${id}`, allocator.agent(id))),
      ...frameworks.flatMap((id) => linesOf(`framework ${id}`, allocator.framework(id))),
      ...roles.sort().map((role) => textOf(allocator.role(role))),
      ...linesOf('metrics', allocator.metrics()).sort(),
      textOf(allocator.inverseOfferStatuses()),
      textOf(allocator.roleUsages()),
      ...linesOf('snapshot', allocator.snapshot()).sort(),
    ];
  }

  /** Continues with a fork. */
  fork(): void {
    this.continueWith(this.allocator.fork());
  }

  /** Runs a fork, which must leave this allocator alone. */
  runFork(atMs: number): string[] {
    const fork = this.allocator.fork();
    const lines = linesOf('fork', fork.allocate(atMs));
    fork.close();
    return lines;
  }

  /** Continues from the JSON of a snapshot; by default of its own. */
  restore(json = JSON.stringify(this.allocator.snapshot())): void {
    const { HierarchicalAllocator } = this.build.library;
    const snapshot = JSON.parse(json) as AllocatorSnapshot;
    this.continueWith(HierarchicalAllocator.restore(snapshot, this.build.adopt(this.options)));
  }

  /** A run as a master makes it. */
  steeredRun(atMs: number, open: readonly OpenOffers[], visits: readonly Visit[], shutOut: string): OfferRows {
    const { steering } = this.allocator;
    const steer: Steer = {
      isShutOut: (client) => client.framework.id === shutOut,
      direct: (cycle) => {
        for (const { agents, allowsOverdraft, withoutLeftovers } of visits) {
          const named = agents === null ? cycle.candidates : (this.invoke(agents) as AgentSet | AgentSet[]);
          const visit = (): void => [named].flat().forEach((set) => cycle.visit(set, allowsOverdraft));
          if (withoutLeftovers) steering.withoutLeftovers(open, visit);
          else visit();
        }
      },
    };
    return steering.steer(open, steer, () => this.allocator.runRows(atMs));
  }

  private invoke({ method, args }: Call): unknown {
    const [name, part] = method.split('.').reverse() as [string, Part?];
    return (this.targetOf(part) as Methods)[name]!(...args);
  }

  private targetOf(part: Part | undefined): object {
    if (part === 'side') return this;
    return part === undefined ? this.allocator : this.allocator[part];
  }

  /** Rows are read only by a later call: a table that makes its values on demand must still have them then. */
  private keep(result: Allocation | OfferRows): string[] {
    this.tables.push(result);
    return 'offers' in result ? linesOf('run', result) : [`${result.count} rows`];
  }

  private continueWith(allocator: HierarchicalAllocator): void {
    this.allocator.close();
    this.allocator = allocator;
  }
}
