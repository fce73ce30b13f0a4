/**
 * Which effects of an agent wait while a full disk keeps records from being stored: those that confirm such a record,
 * start work, or depend on an effect that waits. The others keep the agent connected, and let it kill tasks.
 */
import type { LinkId } from '../../base/core.js';
import type { EffectBatch } from '../../platform/runner/runner.js';
import type { CheckpointWrite } from '../../platform/storage/agent-store.js';
import type { AgentCall, ExecutorEvent } from '../../protocol/messages/messages.js';
import { isTerminal } from '../../protocol/messages/task.js';
import { KEYS, runPath } from '../core/checkpoint.js';
import type { AgentEffect } from '../core/events.js';
import { isOfRuns } from './checkpoint-writer.js';

export type Out = AgentCall | ExecutorEvent;
export type Turn = EffectBatch<AgentEffect, Out>;
type Effect = Turn['rest'][number];

/** The effects that wait during one lack of space. */
export class HeldEffects {
  readonly turns: Turn[] = [];
  /** The executors for which a launch waits. */
  private readonly links = new Set<LinkId>();
  private readonly containers = new Set<string>();

  /** Keeps the effects of a turn that must wait, and returns the others. */
  sift(turn: Turn, unstored: readonly CheckpointWrite[]): Turn {
    const sends: Record<'passed' | 'held', Turn['sends'][number][]> = { passed: [], held: [] };
    for (const { link, messages } of turn.sends) {
      for (const message of messages) {
        if (message.type === 'LAUNCH' || message.type === 'LAUNCH_GROUP') this.links.add(link);

        const fate = this.links.has(link) ? 'held' : fateOf(message, unstored);
        // The token in a pong may not be stored.
        const sent = message.type === 'PONG' ? { type: message.type } : message;
        if (fate !== 'dropped') sends[fate].push({ link, messages: [sent] });
      }
    }

    const rest: Record<'passed' | 'held', Effect[]> = { passed: [], held: [] };
    for (const effect of turn.rest) {
      if (effect.type === 'LaunchExecutor') this.containers.add(effect.containerId);
      rest[this.mustWait(effect, unstored) ? 'held' : 'passed'].push(effect);
    }

    if (sends.held.length + rest.held.length > 0) this.turns.push({ sends: sends.held, rest: rest.held });
    return { sends: sends.passed, rest: rest.passed };
  }

  private mustWait(effect: Effect, unstored: readonly CheckpointWrite[]): boolean {
    switch (effect.type) {
      case 'Checkpoint':
      case 'Log':
      case 'ConnectMaster':
      case 'CloseLink':
      case 'UseClusterAcls':
      case 'RevokeCertificates':
      case 'Exit':
        return false;
      case 'DestroyExecutor': {
        // After a restart of the agent, only the executor would know the results of its tasks.
        const run = runPath(effect.containerId);
        const isResult = ({ key, record }: CheckpointWrite): boolean =>
          key.startsWith(run) && record?.type === 'UPDATE' && isTerminal(record.update.status.state);
        return this.containers.has(effect.containerId) || unstored.some(isResult);
      }
      default:
        return true;
    }
  }
}

function fateOf(message: Out, unstored: readonly CheckpointWrite[]): 'passed' | 'held' | 'dropped' {
  switch (message.type) {
    case 'REGISTER_AGENT':
    case 'REREGISTER_AGENT':
      // They state the token, the volumes and the operations. The agent repeats them until it gets a response.
      return unstored.every(({ key }) => isOfRuns(key) || key === KEYS.drain) ? 'passed' : 'dropped';
    case 'STATUS_UPDATE':
    case 'ACKNOWLEDGED': {
      const taskId = message.type === 'ACKNOWLEDGED' ? message.taskId : message.update.status.taskId;
      const isUnstored = unstored.some(
        ({ record }) => record?.type === 'UPDATE' && record.update.status.taskId === taskId,
      );
      return isUnstored ? 'held' : 'passed';
    }
    case 'UPDATE_AGENT':
      return message.totalResources === undefined ? 'passed' : 'held';
    case 'PONG':
    case 'UNREGISTER_AGENT':
    case 'COMPLETED_TASKS':
    case 'EXECUTOR_TO_FRAMEWORK':
    case 'EXECUTOR_SUBSCRIBED':
    case 'EXECUTOR_KILL':
    case 'EXECUTOR_SHUTDOWN':
    case 'EXECUTOR_ERROR':
    case 'FRAMEWORK_MESSAGE':
      return 'passed';
    default:
      return 'held';
  }
}
