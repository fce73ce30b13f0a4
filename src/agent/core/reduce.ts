/** Dispatches events and messages to their handlers. Messages of the master are only accepted on its connection. */
import type { LinkId } from '../../base/core.js';
import type { AgentEvent as AgentMessage, ExecutorCall } from '../../protocol/messages/messages.js';
import { listCompletedTasks } from './completed-tasks.js';
import { devicesChecked, settleDevices, standaloneHolds } from './devices.js';
import { checkpointStalled, diskPressureChanged } from './disk-pressure.js';
import { drain } from './drain.js';
import type { AgentEvent, Effects } from './events.js';
import {
  deadlinesTimerFired,
  executorExited,
  executorFailedToStart,
  executorLimited,
  executorLinkClosed,
  executorStarted,
  subscribe,
} from './executors.js';
import { updatesTimerFired } from './forwarding.js';
import { updateFramework } from './frameworks.js';
import { killTask } from './kill-task.js';
import { messageToExecutor } from './messages-to-executor.js';
import { masterStopping, messageAcknowledged, messageToFramework } from './messages-to-framework.js';
import { operationAcknowledged, operationsTimerFired } from './operation-statuses.js';
import { checkpointResources, operationArrived } from './resource-operations.js';
import { recoveryBegan, recoveryTimerFired } from './recovery.js';
import {
  masterDetected,
  masterLinkClosed,
  masterLinkOpened,
  masterUnreachable,
  ping,
  pingTimerFired,
  registered,
  registerTimerFired,
  reregistered,
  useAccess,
  conflictReported,
} from './registration.js';
import { runTask, runTaskGroup } from './run-task.js';
import { dropMessage } from './send.js';
import { shutdownAsked, shutdownExecutorAsked, shutdownFrameworkAsked, shutdownRequested } from './shutdown.js';
import { type AgentState, TIMERS } from './state.js';
import { executorUpdate, updateAcknowledged } from './task-status.js';

type TimerHandler = (state: AgentState, effects: Effects) => void;

const TIMER_HANDLERS: Readonly<Record<string, TimerHandler>> = {
  [TIMERS.register]: registerTimerFired,
  [TIMERS.ping]: pingTimerFired,
  [TIMERS.updates]: updatesTimerFired,
  [TIMERS.executors]: deadlinesTimerFired,
  [TIMERS.recovery]: recoveryTimerFired,
  [TIMERS.operations]: operationsTimerFired,
};

/** The reducer of the agent core: updates `state` and appends effects. No effects follow `Exit`. */
export function reduceAgent(state: AgentState, event: AgentEvent, effects: Effects): void {
  if (state.exited) return;
  if (event.at > state.nowMs) state.nowMs = event.at;
  handle(state, event, effects);
  if (state.devices.all.length > 0 && !state.exited) settleDevices(state, effects);
}

function handle(state: AgentState, event: AgentEvent, effects: Effects): void {
  switch (event.type) {
    case 'MessageReceived':
      return messageReceived(state, event.link, event.message, effects);
    case 'TimerFired':
      return TIMER_HANDLERS[event.timer]?.(state, effects);
    case 'LinkOpened':
      return;
    case 'LinkClosed':
      if (!masterLinkClosed(state, event.link, event.reason, effects)) {
        executorLinkClosed(state, event.link, effects);
      }
      return;
    case 'MasterDetected':
      return masterDetected(state, event, effects);
    case 'MasterLinkOpened':
      return masterLinkOpened(state, event, effects);
    case 'MasterUnreachable':
      return masterUnreachable(state, effects);
    case 'RecoveryBegan':
      return recoveryBegan(state, effects);
    case 'ExecutorStarted':
      return executorStarted(state, event, effects);
    case 'ExecutorFailedToStart':
      return executorFailedToStart(state, event, effects);
    case 'ExecutorExited':
      return executorExited(state, event, effects);
    case 'ExecutorLimited':
      return executorLimited(state, event, effects);
    case 'CheckpointStalled':
      return checkpointStalled(state, event.isStalled, effects);
    case 'DiskPressureChanged':
      return diskPressureChanged(state, event, effects);
    case 'DevicesChecked':
      return devicesChecked(state, event.devices, effects);
    case 'StandaloneDevices':
      return standaloneHolds(state.devices, event);
    case 'ShutdownRequested':
      return shutdownRequested(state, event, effects);
    default:
  }
}

function messageReceived(
  state: AgentState,
  link: LinkId,
  message: AgentMessage | ExecutorCall,
  effects: Effects,
): void {
  switch (message.type) {
    case 'EXECUTOR_SUBSCRIBE':
    case 'EXECUTOR_UPDATE':
    case 'EXECUTOR_SEND':
    case 'EXECUTOR_HEARTBEAT':
      return executorCall(state, link, message, effects);
    default:
      if (link === state.masterLink) return masterMessage(state, message, effects);
      dropMessage(state, effects, 'ignoring a message that is not from the master', { type: message.type, link });
      effects.push({ type: 'CloseLink', link, reason: 'not the master' });
  }
}

function executorCall(state: AgentState, link: LinkId, call: ExecutorCall, effects: Effects): void {
  if (call.type === 'EXECUTOR_SUBSCRIBE' && link !== state.masterLink) {
    return subscribe(state, link, call, effects);
  }
  const executor = state.links.get(link);
  if (executor === undefined) {
    dropMessage(state, effects, 'ignoring a call of an executor that has not subscribed', { type: call.type, link });
    if (link !== state.masterLink) effects.push({ type: 'CloseLink', link, reason: 'the executor has not subscribed' });
    return;
  }
  if (call.type === 'EXECUTOR_UPDATE') executorUpdate(state, executor, link, call.status, effects);
  else if (call.type === 'EXECUTOR_SEND') messageToFramework(state, executor, call.data, effects);
}

function masterMessage(state: AgentState, message: AgentMessage, effects: Effects): void {
  switch (message.type) {
    case 'AGENT_REGISTERED':
      return registered(state, message, effects);
    case 'AGENT_REREGISTERED':
      return reregistered(state, message, effects);
    case 'AGENT_CONFLICT':
      return conflictReported(state, message, effects);
    case 'RUN_TASK':
      return runTask(state, message, effects);
    case 'RUN_TASK_GROUP':
      return runTaskGroup(state, message, effects);
    case 'KILL_TASK':
      return killTask(state, message, effects);
    case 'SHUTDOWN_EXECUTOR':
      return shutdownExecutorAsked(state, message, effects);
    case 'SHUTDOWN_FRAMEWORK':
      return shutdownFrameworkAsked(state, message, effects);
    case 'FRAMEWORK_TO_EXECUTOR':
      return messageToExecutor(state, message, effects);
    case 'MESSAGE_ACKNOWLEDGEMENT':
      return messageAcknowledged(state, message, effects);
    case 'MASTER_STOPPING':
      return masterStopping(state);
    case 'UPDATE_FRAMEWORK_INFO':
      return updateFramework(state, message, effects);
    case 'CHECKPOINT_RESOURCES':
      return checkpointResources(state, message, effects);
    case 'APPLY_OPERATION':
      return operationArrived(state, message, effects);
    case 'OPERATION_STATUS_ACKNOWLEDGEMENT':
      return operationAcknowledged(state, message, effects);
    case 'STATUS_UPDATE_ACKNOWLEDGEMENT':
      return updateAcknowledged(state, message, effects);
    case 'SHUTDOWN_AGENT':
      return shutdownAsked(state, message, effects);
    case 'DRAIN':
      return drain(state, message.config, effects);
    case 'LIST_COMPLETED_TASKS':
      return listCompletedTasks(state, message.limit, effects);
    case 'UPDATE_ACCESS':
      return useAccess(message, effects);
    case 'PING':
      return ping(state, message.connected, effects);
    default:
      return unknownMessage(message, effects);
  }
}

function unknownMessage(message: never, effects: Effects): void {
  effects.push({ type: 'Log', level: 'warn', text: `ignoring a message: ${JSON.stringify(message)}` });
}
