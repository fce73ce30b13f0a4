/**
 * A task whose launch the registry has lost ends only if the registry knows that its job was deleted. So a restored
 * registry, and its backups, keep the jobs that users delete while an agent may have an unreported task of them.
 */
import { defined } from '../../../base/defined.js';
import { isTerminal } from '../../../protocol/messages/task.js';
import { isService } from '../policies.js';
import { type ControllerState, type Job, roleOf } from '../state.js';
import { addDeleted, type Findings, type FoundTask, foundTasks } from './findings.js';

/** For this time after a restore, agents that the backup lacks are expected. */
const UNKNOWN_AGENTS_MS = 14 * 86_400_000;

function hasSilentAgents({ agents, unreachable }: ControllerState): boolean {
  if (agents === null || unreachable.size > 0) return true;

  return [...agents.values()].some(({ isConnected, isSilent }) => isSilent || !isConnected);
}

/** A later one-time job is other work than an earlier one of its name, and so is what a job has not taken. */
function ownsLostTasks(findings: Findings, { stored: { spec } }: Job): boolean {
  const isLeft = ({ task }: FoundTask): boolean => !isTerminal(task.state) && !findings.decided.has(task.id);
  return isService(spec) && !foundTasks(findings, spec.name).some(isLeft);
}

/** Call it when a user deletes a job. */
export function noteDeletion(state: ControllerState, job: Job): void {
  const { findings, nowMs, principal } = state;
  const { id, spec } = job.stored;
  if (findings === null || id === undefined) return;
  if (nowMs > findings.restoredMs + UNKNOWN_AGENTS_MS && !hasSilentAgents(state)) return;

  const role = roleOf(job);
  const scope = defined({
    principal: state.mayManage(role) ? undefined : (principal ?? ''),
    generation: ownsLostTasks(findings, job) ? findings.generation : undefined,
  });
  const deleted = { name: spec.name, role, id, ...scope };
  state.deletedJobs.push(deleted);
  addDeleted(findings.deleted, deleted);
}
