/** Checks the invariants that model.ts and requests/records.ts document. Used by tests and simulations. */
import { MeteError } from '../../base/errors.js';
import type { AllocatorState } from '../state.js';
import type { SchedulerCache } from './model.js';
import { isBefore } from './order.js';

function check(holds: boolean, reason: string): void {
  if (holds) return;
  throw new MeteError('INTERNAL', { field: 'scheduler', value: 'its state', reason, hint: 'report this as a bug' });
}

/** Throws MeteError (INTERNAL) if the scheduler's records contradict each other. */
export function checkSchedulerInvariants({ scheduler, agents }: AllocatorState): void {
  for (const { byId, bySerial, users } of scheduler.queues.byClient.values()) {
    check(byId.size === bySerial.size, 'a queue has different requests by id and by serial number');

    const counted = [...users.values()].reduce((sum, { records }) => sum + records, 0);
    check(counted === byId.size, 'the users of a queue miscount their requests');

    for (const { id, count, wanted, offered } of byId.values()) {
      const inOffers = [...offered.values()].reduce((sum, tasks) => sum + tasks, 0);
      check(wanted >= 0 && count - wanted === inOffers, `request ${id} miscounts its offered tasks`);
    }
  }

  for (const [index, ends] of scheduler.ends) {
    const isValid = ends.length > 0 && ends.every(({ endMs, amounts }) => endMs < Infinity && amounts.size > 0);
    check(isValid && agents.has(agents.ids[index]!), 'a known end is empty, or on an agent that is gone');
  }

  if (scheduler.cache === null) return;
  checkClasses(scheduler.cache);
  checkHosts(scheduler.cache);
}

function checkClasses({ queues, classes, claims, entries }: SchedulerCache): void {
  const inQueues = [...queues.values()].flatMap((queue) => queue.classes);
  check(inQueues.length === classes.size, 'a task class is in no queue');

  for (const queue of queues.values()) {
    const heads = queue.classes.map((taskClass) => taskClass.entries[0]!);
    check(
      heads.length > 0 && heads.every((head, at) => at === 0 || isBefore(heads[at - 1]!, head)),
      'task classes are not in order',
    );
  }

  for (const taskClass of classes.values()) {
    const sorted = taskClass.entries.filter((entry) => entry !== taskClass.claimGroup.claim?.owner);
    check(
      sorted.every((entry, at) => at === 0 || isBefore(sorted[at - 1]!, entry)),
      'a task class is not in order',
    );

    const isOwn = taskClass.entries.every(
      (entry) => entry.taskClass === taskClass && entry.left > 0 && entries.has(entry.serial),
    );
    check(isOwn, 'a task class has a request that does not wait there');
  }

  for (const claim of claims) {
    const { taskClass } = claim.owner;
    check(
      taskClass?.claimGroup.claim === claim && taskClass.entries[0] === claim.owner,
      'a claim is not for the head of a task class',
    );
  }
}

function checkHosts({ hosts, hostOf, free, names, claims }: SchedulerCache): void {
  check(
    hosts.length === hostOf.size && hosts.every((host, at) => at === 0 || hosts[at - 1]!.rank < host.rank),
    'hosts are not in order',
  );

  names.forEach((name, kind) => {
    check(free[kind] === hosts.reduce((sum, host) => sum + host.free[kind]!, 0), `the sum of free ${name} is wrong`);
  });

  for (const host of hosts) {
    const starts = host.parts.filter(({ claim }) => claim.kind === 'start');
    check(starts.length <= 1 && starts.every(({ claim }) => claims.has(claim)), 'an agent has a wrong claim');

    const fits = host.free.every((amount, at) => host.parts.reduce((sum, { kept }) => sum + kept[at]!, 0) <= amount);
    check(fits, 'claims keep more than is free');
  }
}
