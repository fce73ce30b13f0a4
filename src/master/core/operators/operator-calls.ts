/**
 * Handles operator calls. Each call is validated, written to the registry if needed, performed and answered. Validation
 * errors use the same messages as Mesos. Status codes: 200 done, 202 accepted, 400 invalid, 404 not found, 409 in use
 * or conflict, 503 temporarily unavailable.
 */
import { MeteError } from '../../../base/errors.js';
import { UPDATE_ACCESS } from './access.js';
import { OPERATOR_AGENT_CALLS } from './agents.js';
import type { MasterEffect, OperatorCall } from '../events.js';
import { removeFramework } from '../frameworks/frameworks.js';
import { type CallResult, type CallOf, DONE, type OperatorHandler, refused } from './handler.js';
import { OPERATOR_MAINTENANCE_CALLS } from './maintenance.js';
import { OPERATOR_RESOURCE_CALLS, PROBE_AGENT } from './resources.js';
import { OPERATOR_ROLE_CALLS } from './roles.js';
import type { MasterState } from '../state.js';
import { storeInRegistry } from '../registry-writes.js';
import { warn } from '../send.js';
import { replaceInfo } from '../frameworks/subscribe.js';
import { killTask } from '../tasks/kill.js';
import { taskIdOfIndex } from '../tasks/ranges.js';

type Handlers = { readonly [T in OperatorCall['type']]: OperatorHandler<CallOf<T>> };

const NO_FRAMEWORK = 'No framework found with specified ID';
const NO_TASK = 'No active task found with specified ID';

const HANDLERS: Handlers = {
  ...OPERATOR_ROLE_CALLS,
  ...OPERATOR_RESOURCE_CALLS,
  ...OPERATOR_MAINTENANCE_CALLS,
  ...OPERATOR_AGENT_CALLS,
  UPDATE_ACCESS,
  PROBE_AGENT,
  TEARDOWN: {
    check: (state, { frameworkId }) => refused(state.frameworks.has(frameworkId) ? null : NO_FRAMEWORK),
    act(state, { frameworkId }, effects) {
      state.counters.plain.messages_unregister_framework++;
      removeFramework(state, state.frameworks.get(frameworkId)!, effects);
      return DONE;
    },
  },
  KILL_TASK: {
    check: (state, { frameworkId, taskId }) => {
      const framework = state.frameworks.get(frameworkId);
      if (framework === undefined) return refused(NO_FRAMEWORK);
      if (framework.tasks.has(taskIdOfIndex(framework, taskId))) return null;
      return refused(framework.unreachableTasks.has(taskId) ? 'The agent of the task is unreachable' : NO_TASK);
    },
    act(state, { frameworkId, taskId, killPolicy }, effects) {
      const framework = state.frameworks.get(frameworkId)!;
      killTask(framework.tasks.get(taskIdOfIndex(framework, taskId))!, killPolicy, effects);
      return DONE;
    },
  },
  UPDATE_FRAMEWORK: {
    act(state, call, effects) {
      const framework = state.frameworks.get(call.frameworkId);
      if (framework === undefined) return { status: 400, body: 'Framework cannot be found' };
      framework.counters.calls.UPDATE_FRAMEWORK++;
      const refusal = replaceInfo(state, framework, call.update, effects);
      return refusal === null ? DONE : { status: refusal.status, body: refusal.rejection.message };
    },
  },
  UPDATE_WHITELIST: {
    act(state, { hostnames }, effects) {
      state.allocator.updateWhitelist(hostnames);
      const agents = [...state.agents.values()];
      if (agents.length > 0 && !agents.some(({ id }) => state.allocator.agent(id).whitelisted)) {
        warn(effects, 'no agent is on the whitelist', { hostname: agents[0]!.info.hostname });
      }
      return DONE;
    },
  },
  WATCH: {
    act(state, { watching }) {
      state.changes = watching ? (state.changes ?? []) : null;
      return DONE;
    },
  },
};

function handlerOf(call: OperatorCall): OperatorHandler<OperatorCall> {
  return HANDLERS[call.type];
}

/** Validates a call without side effects; null if it is valid. */
export function refusalOf(state: MasterState, call: OperatorCall): CallResult | null {
  return rejectOnError(() => handlerOf(call).check?.(state, call) ?? null);
}

export function operatorCalled(state: MasterState, request: number, call: OperatorCall, effects: MasterEffect[]): void {
  const answer = rejectOnError(() => {
    const handler = handlerOf(call);
    const refusal = handler.check?.(state, call) ?? null;
    if (refusal !== null) return refusal;
    const operation = handler.store?.(state, call) ?? null;
    if (operation === null) return handler.act(state, call, effects, request);
    storeInRegistry(state, operation, { type: 'operator', request, call }, effects);
    return null;
  });
  if (answer !== null) effects.push({ type: 'AnswerOperator', request, ...answer });
}

/** Continues an operator call after its registry write. `ok` is false if the registry could not apply the change. */
export function operatorStored(
  state: MasterState,
  request: number,
  call: OperatorCall,
  ok: boolean,
  effects: MasterEffect[],
): void {
  const conflict = { status: 409, body: 'No longer in the registry' };
  const answer = ok ? rejectOnError(() => handlerOf(call).act(state, call, effects, request)) : conflict;
  if (answer !== null) effects.push({ type: 'AnswerOperator', request, ...answer });
}

function rejectOnError(work: () => CallResult | null): CallResult | null {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    return { status: error.code === 'NOT_AVAILABLE' ? 409 : 400, body: error.message };
  }
}
