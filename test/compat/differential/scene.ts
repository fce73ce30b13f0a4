/** The input for random choices. It reads only the release, so the calls of a seed do not depend on the tested code. */
import type { AllocatorOffer } from '../../../src/allocator/model.js';
import type { Decisions } from '../../allocator/model/decisions.js';
import type { Subject } from '../../allocator/model/subject.js';
import { World } from '../../allocator/model/world.js';
import { CURRENT } from './builds.js';
import { type Call, Own, type Side } from './side.js';

/** Chooses calls. Each is made before the next is chosen. */
export type Move = (scene: Scene, decide: Decisions) => Iterable<Call>;

export interface ClientName {
  readonly frameworkId: string;
  readonly role: string;
}

export class Scene extends World {
  /** What was launched and has not ended. Other calls may have taken it away since. */
  readonly tasks: Pick<AllocatorOffer, 'frameworkId' | 'agentId' | 'role' | 'resources'>[] = [];

  constructor(
    readonly release: Side,
    intervalMs: number,
  ) {
    const views: Partial<Subject> = {
      list: () => release.allocator.list(),
      nextDeadlineMs: () => release.allocator.nextDeadlineMs(),
      agent: (id) => CURRENT.adopt(release.allocator.agent(id)),
      framework: (id) => CURRENT.adopt(release.allocator.framework(id)),
    };
    super(views as Subject, intervalMs);
  }

  /** The number of the latest run; -1 before the first. */
  get lastTable(): number {
    return this.release.tables.length - 1;
  }

  offers(table: number): AllocatorOffer[] {
    return table < 0 ? [] : CURRENT.adopt(this.release.offers(table));
  }

  hasRows(table: number): boolean {
    return table >= 0 && 'count' in this.release.tables[table]!;
  }

  /** The frameworks in the roles to which they are subscribed. */
  clients(): ClientName[] {
    return this.frameworks.flatMap((frameworkId) =>
      this.release.allocator.framework(frameworkId).roles.map((role) => ({ frameworkId, role })),
    );
  }

  /** Advances the time. */
  later(decide: Decisions): number {
    this.nowMs += decide.pick([0, 1, 500, this.intervalMs, this.intervalMs, 5000]);
    return this.nowMs;
  }
}

export function ownClient({ frameworkId, role }: ClientName): Own {
  return new Own(`client('${frameworkId}', '${role}')`, (side) => side.allocator.steering.clientOf(frameworkId, role));
}
