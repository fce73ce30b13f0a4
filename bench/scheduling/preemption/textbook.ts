/**
 * The textbook rule, for comparison: when a role has been below its share for the waiting time, kill the youngest tasks
 * of the largest role until they add up to what it lacks. Entitlements and waiting time are those of mete. The rule does not
 * look at agents, and the freed resources go to the next allocation.
 */
import { isLive, sumOf } from '../../../src/master/core/preemption/task-facts.js';
import { type Entitlement, shareEntitlement } from '../../../src/master/core/preemption/entitlements.js';
import { Ledger } from '../../../src/master/core/preemption/ledger.js';
import type { MasterState, Task } from '../../../src/master/core/state.js';
import type { Simulation } from '../../../src/sim/workloads/simulation.js';
import type { ToMaster } from '../../../src/sim/workloads/virtual-master.js';

/** The first fair-share entitlement of each role that is below this part of its fair share. */
function starvedRoles(state: MasterState, part: number): { ledger: Ledger; entitlements: Entitlement[] } {
  const calls = state.allocator.preemption;
  const shortages = calls.shortages();
  const ledger = new Ledger(state, { released: new Set(), taken: [] }, calls.wantedByRoles(shortages));
  const entitlements = [...Map.groupBy(shortages, ({ role }) => role).values()].flatMap((own) => {
    return own.flatMap((one) => shareEntitlement(ledger, one, one.request, part) ?? []).slice(0, 1);
  });
  return { ledger, entitlements };
}

export class Textbook {
  private readonly killed = new Set<string>();
  private sinceMs = new Map<string, number>();

  constructor(
    private readonly part: number,
    private readonly waitMs: number,
  ) {}

  /** Gives killed tasks the reason for which their framework launches them again. */
  readonly toMaster = (message: ToMaster): ToMaster => {
    if (message.type !== 'STATUS_UPDATE') return message;
    const { status } = message.update;
    if (status.state !== 'TASK_KILLED' || !this.killed.has(status.taskId)) return message;
    return { ...message, update: { ...message.update, status: { ...status, reason: 'REASON_CONTAINER_PREEMPTED' } } };
  };

  check({ master, world: { nowMs } }: Simulation): void {
    const { ledger, entitlements } = starvedRoles(master.state, this.part);
    this.sinceMs = new Map(entitlements.map(({ role }) => [role, this.sinceMs.get(role) ?? nowMs]));
    for (const entitlement of entitlements) {
      if (nowMs - this.sinceMs.get(entitlement.role)! < this.waitMs) continue;
      this.sinceMs.delete(entitlement.role);
      for (let lacking = entitlement.tasks * entitlement.request.resources.get('gpus')!; lacking > 0;) {
        const tasks = this.youngestOfLargest(master.state, ledger, entitlement);
        if (tasks === undefined) break;
        for (const { id: taskId, framework, role, resources } of tasks) {
          this.killed.add(taskId);
          master.operate({ type: 'KILL_TASK', frameworkId: framework.id, taskId });
          ledger.change(role, resources, -1);
          lacking -= resources.get('gpus');
        }
      }
    }
  }

  /** The tasks of one job. */
  private youngestOfLargest({ frameworks }: MasterState, ledger: Ledger, entitlement: Entitlement): Task[] | undefined {
    const shareOf = (role: string): number => ledger.shareOf(ledger.chainOf(role)[0]!);
    const largest = [...frameworks.values()].sort((a, b) => shareOf(b.info.name) - shareOf(a.info.name));
    for (const { tasks } of largest) {
      const live = [...tasks.values()].filter((task) => isLive(task) && !this.killed.has(task.id));
      const jobs = [...Map.groupBy(live, ({ name }) => name).values()];
      const youngest = jobs.findLast((job) => entitlement.allows(job[0]!.role, sumOf(job)));
      if (youngest !== undefined) return youngest;
    }
    return undefined;
  }
}
