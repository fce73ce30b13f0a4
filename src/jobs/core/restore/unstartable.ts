/** Ends the instances of a lost job that would wait for ever, so that clients waiting for the job see its end. */
import { describeEnd, setPhase } from '../instances.js';
import { isLost, isService } from '../policies.js';
import type { ControllerState, Instance, Job } from '../state.js';
import { markInstances } from './take-notes.js';

/** Fails those of these instances that wait. The mark lets a further restore give them the same result. */
export function failWaiting(state: ControllerState, instances: Iterable<Instance>): void {
  const waiting = [...instances].filter(({ phase }) => phase === 'ready' || phase === 'queued');
  markInstances(state, 'unstartable', waiting);

  for (const instance of waiting) {
    describeEnd(instance, 'it has no known result, and cannot start without its description');
    setPhase(state, instance, 'failed');
    state.changedInstances.add(instance);
  }
}

export function failUnstartable(state: ControllerState, { counts, instances, stored, awaitsAgents }: Job): void {
  if (!isLost(stored.spec) || isService(stored.spec) || awaitsAgents || counts.ready + counts.queued === 0) return;

  failWaiting(state, instances.values());
}
