/**
 * A task from before a restore ends only if the registry knows that its job was deleted. So the registry, and its
 * backups, keep the jobs that users delete while an agent may have an unreported task of them.
 */
import { defined } from '../../../base/defined.js';
import { isTerminal } from '../../../protocol/messages/task.js';
import { isService } from '../policies.js';
import { type ControllerState, type Job, roleOf } from '../state.js';
import { addDeleted, type Findings, foundTasks } from './findings.js';

/** For this time after a restore, agents that the backup lacks are expected. */
const UNKNOWN_AGENTS_MS = 14 * 86_400_000;

function hasSilentAgents({ agents, unreachable }: ControllerState): boolean {
  if (agents === null || unreachable.size > 0) return true;

  return [...agents.values()].some(({ isConnected, isSilent }) => isSilent || !isConnected);
}

/** A later one-time job is other work than an earlier one of its name, and so is what a job has not taken. */
function ownsEarlierTasks(findings: Findings, { stored: { spec, createdMs } }: Job): boolean {
  const isLater = createdMs > findings.restoredMs && !isService(spec);
  const hasLeftTasks = foundTasks(findings, spec.name).some(
    ({ task }) => !isTerminal(task.state) && !findings.decided.has(task.id),
  );
  return !isLater && !hasLeftTasks;
}

/** Call it when a user deletes a job. */
export function noteDeletion(state: ControllerState, job: Job): void {
  const { findings, nowMs, principal, driver } = state;
  const isRecent = findings !== null && nowMs <= findings.restoredMs + UNKNOWN_AGENTS_MS;
  const lastLaunchMs = isRecent && ownsEarlierTasks(findings, job) ? findings.lastLaunchMs : undefined;
  if (lastLaunchMs === undefined && !hasSilentAgents(state)) return;

  const role = roleOf(job);
  const identity = defined({
    principal: state.mayManage(role) ? undefined : (principal ?? ''),
    number: job.stored.number,
    frameworkId: driver.frameworkId ?? undefined,
    lastLaunchMs,
  });
  const deleted = { name: job.stored.spec.name, role, ...identity };

  state.deletedJobs.push(deleted);
  if (findings !== null) addDeleted(findings.deleted, deleted);
}
