/**
 * Adds the facts that earlier releases did not store to the jobs of a registry. Format 3 had no `held`, `wasHealthy` and
 * `inputs`. Until 0.7.0, a field was left out if the message beside it said the same.
 */
import { NO_EXIT } from '../../messages/command-exit.js';
import { exitIn } from '../../messages/exit-text.js';
import {
  applyJobOperation,
  type Input,
  type JobEntry,
  type JobOperation,
  type JobRegistry,
  startedRunOf,
  type StoredInstance,
  type StoredJob,
} from '../jobs.js';
import type { Registry } from '../registry.js';
import { formerLeaderships, stampFields, withLaunchTimes } from './stamps.js';

const FAILED_WITH = /^it was stopped with its gang, since instance (\d+) /;

/** Returns the instance itself if its message adds nothing. */
function withEnd(instance: StoredInstance): StoredInstance {
  const { state, exitCode, signal, failedWith, message = '' } = instance;
  if ((exitCode ?? signal ?? failedWith) !== undefined) return instance;

  // The exit in a message about a health check is that of the check. SUCCEEDED implies the code 0.
  const exit = state === 'SUCCEEDED' || message.includes('its health check failed: ') ? NO_EXIT : exitIn(message);
  const index = FAILED_WITH.exec(message)?.[1];
  if (index !== undefined) return { ...instance, ...exit, failedWith: Number(index) };
  return exit === NO_EXIT ? instance : { ...instance, ...exit };
}

/** Whether a job of format 3 waits for its predecessors. */
function isHeld({ job: { spec, inputs, stopped }, instances }: JobEntry): boolean {
  return inputs === undefined && Object.keys(spec.after ?? {}).length > 0 && stopped !== true && instances.size === 0;
}

/** Whether a job of format 3, or its latest run, has succeeded; null until that is known. */
function resultOf({ job, instances }: JobEntry): boolean | null {
  const { schedule, restart, count = 1 } = job.spec;
  if (schedule !== undefined) {
    const { state = 'RUNNING' } = startedRunOf(job) ?? {};
    return state === 'RUNNING' ? null : state === 'SUCCEEDED';
  }

  const countIn = (state: StoredInstance['state']): number =>
    [...instances.values()].filter((instance) => instance.state === state).length;
  const [succeeded, failed] = [countIn('SUCCEEDED'), countIn('FAILED')];
  const mayStart = job.stopped !== true && (restart === 'always' || succeeded + failed < count);
  if (mayStart || countIn('LAUNCHED') > 0) return null;
  return failed === 0 && succeeded > 0 && succeeded >= count;
}

/** A follower that has started has used the results that there were. */
function inputsOf(entry: JobEntry, { jobs }: JobRegistry): Record<string, Input> {
  const inputs: Record<string, Input> = {};
  for (const name of Object.keys(entry.job.spec.after ?? {})) {
    const other = jobs.get(name);
    const succeeded = other === undefined || other.job.principal !== entry.job.principal ? null : resultOf(other);
    if (!isHeld(entry)) inputs[name] = { succeeded: succeeded ?? true, used: true };
    else if (succeeded !== null) inputs[name] = { succeeded, used: false };
  }
  return inputs;
}

function missingFields(entry: JobEntry, registry: JobRegistry): Partial<StoredJob> {
  const { spec, inputs, revision, onTrial, wasHealthy, notificationLost, message = '' } = entry.job;
  const fields: Partial<StoredJob> = {};
  if (isHeld(entry)) fields.held = true;
  if (inputs === undefined && Object.keys(spec.after ?? {}).length > 0) fields.inputs = inputsOf(entry, registry);

  const serves = [...entry.instances.values()].some((one) => one.healthy === true && one.revision === revision);
  if (wasHealthy !== true && serves && onTrial !== true && spec.restart === 'always') fields.wasHealthy = true;
  if (notificationLost !== true && message.includes('a notification was not delivered')) fields.notificationLost = true;
  return fields;
}

/** Changes the jobs, and returns these changes. */
export function migrateJobs(whole: Registry): JobOperation[] {
  const { jobs: registry } = whole;
  const operations = formerLeaderships(whole);
  for (const [name, entry] of registry.jobs) {
    const fields = { ...missingFields(entry, registry), ...stampFields(entry, whole) };
    if (Object.keys(fields).length > 0) operations.push({ type: 'SET_JOB', job: { ...entry.job, ...fields } });

    const instances = [...entry.instances.values()]
      .map((one) => withEnd(entry.job.id === undefined ? withLaunchTimes(one) : one))
      .filter((one) => one !== entry.instances.get(one.index));
    if (instances.length > 0) operations.push({ type: 'SET_INSTANCES', name, instances, removed: [] });
  }

  for (const operation of operations) applyJobOperation(registry, operation);
  return operations;
}
