/** Frameworks on an agent. They are added with their first task and removed when nothing of them is left. */
import { hasCapability } from '../../protocol/messages/framework-capabilities.js';
import type { FrameworkInfo } from '../../protocol/messages/framework.js';
import type { MessageOf } from '../../protocol/messages/messages.js';
import type { FrameworkId } from '../../protocol/schema/schema.js';
import { checkpointFramework } from './checkpoint.js';
import type { Effects } from './events.js';
import { forwardUpdates } from './forwarding.js';
import { log } from './send.js';
import type { AgentState, Framework } from './state.js';
import { resumeStreams } from './status-updates.js';

function setInfo(framework: Framework, info: FrameworkInfo, effects: Effects): void {
  framework.info = info;
  framework.partitionAware = hasCapability(info, 'PARTITION_AWARE');
  if (framework.stored) checkpointFramework(framework, effects);
}

/** Takes the FrameworkInfo of a launch. The master sends no updates while it knows no task of the framework here. */
export function refreshFramework(framework: Framework, info: FrameworkInfo, effects: Effects): void {
  const isSame = JSON.stringify(info) === JSON.stringify(framework.info);
  if (!isSame) setInfo(framework, info, effects);
}

/** The framework of a new task, created if needed with the history of its earlier tasks. */
export function ensureFramework(state: AgentState, id: FrameworkId, info: FrameworkInfo): Framework {
  const known = state.frameworks.get(id);
  if (known !== undefined) return known;
  const former = state.completedFrameworks.get(id);
  state.completedFrameworks.delete(id);
  const framework: Framework = {
    id,
    info,
    partitionAware: hasCapability(info, 'PARTITION_AWARE'),
    terminating: false,
    stored: false,
    executors: new Map(),
    tasks: new Map(),
    keptMessages: { messages: new Set(), bytes: 0, hasDropped: false },
    completedExecutors: former?.completedExecutors ?? [],
  };
  state.frameworks.set(id, framework);
  return framework;
}

/** A framework was updated or reconnected. Its updates are resent at once, since it may now acknowledge them. */
export function updateFramework(
  state: AgentState,
  message: MessageOf<'UPDATE_FRAMEWORK_INFO'>,
  effects: Effects,
): void {
  const { frameworkInfo } = message;
  const framework = frameworkInfo.id === undefined ? undefined : state.frameworks.get(frameworkInfo.id);
  if (state.phase !== 'RUNNING') {
    state.counters.invalidFrameworkMessages++;
    log(effects, 'warn', 'ignoring an update of a framework', { phase: state.phase });
    return;
  }
  if (framework === undefined || framework.terminating) {
    log(effects, 'info', 'ignoring an update of an unknown or terminating framework', {
      frameworkId: frameworkInfo.id,
    });
    return;
  }
  setInfo(framework, frameworkInfo, effects);
  forwardUpdates(state, resumeStreams(state.streams, state.nowMs, framework.id), effects);
}
