/** Makes gangs of the jobs of a generated workload, and gives them priorities. */
import { createRandom } from '../../../base/random.js';
import { amountsOf } from './amounts.js';
import { type AgentGroup, type Need, type TaskBatch, withBehavior, type Workload } from './workload.js';

export interface JobTraits {
  /** The share of the jobs with several tasks that are gangs. */
  readonly gangs?: number | undefined;
  /** Each gang runs in one rack. */
  readonly near?: 'rack' | undefined;
  /** Each job has a random priority from 0 to one less than this. */
  readonly priorities?: number | undefined;
}

/** A larger gang would need a nearly idle cluster or rack, so its tasks start one by one. */
const LARGEST_GANG = 0.5;

/** How many tasks fit at once on idle agents; with `near`, in the rack that has most room. */
export type GangRoom = (need: Need, near: string | undefined) => number;

export function gangRoomOf(groups: readonly AgentGroup[]): GangRoom {
  const kinds = groups.map(({ count, resources, attributes }) => ({ count, attributes, has: amountsOf(resources) }));
  return (need, near) => {
    const rooms = new Map<string | undefined, number>();
    for (const { count, attributes, has } of kinds) {
      const fits = Object.entries(need).map(([name, amount]: [string, number]) => {
        return amount === 0 ? Infinity : Math.floor(Math.round((has[name] ?? 0) * 1000) / Math.round(amount * 1000));
      });
      const place = near === undefined ? undefined : attributes;
      rooms.set(place, (rooms.get(place) ?? 0) + count * Math.min(...fits));
    }
    return [...rooms.values()].reduce((most, room) => Math.max(most, room), 0);
  };
}

export function effectiveTraits(
  traits: JobTraits,
): JobTraits & { readonly gangs: number; readonly priorities: number } {
  const { near, gangs = near === undefined ? 0 : 1, priorities = 1 } = traits;
  return { near, gangs, priorities };
}

/** Frameworks then state their demand, because the master learns gangs and priorities from it. */
export function withJobTraits(workload: Workload, traits: JobTraits, seed: number): Workload {
  const { near, gangs, priorities } = effectiveTraits(traits);
  if (gangs === 0 && priorities === 1) return workload;
  const roomOf = gangRoomOf(workload.agents);
  function* batches(): Generator<TaskBatch> {
    const random = createRandom(seed).split('traits');
    for (const batch of workload.batches()) {
      const isGang = random.chance(gangs) && batch.count > 1 && batch.count <= LARGEST_GANG * roomOf(batch.need, near);
      const gang = isGang ? { isGang, ...(near === undefined ? {} : { near }) } : {};
      yield { ...batch, ...gang, priority: random.whole(0, priorities - 1) };
    }
  }
  return { ...withBehavior(workload, { statesDemand: true }), batches };
}
