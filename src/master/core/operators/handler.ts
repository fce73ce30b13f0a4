/** The interface of handlers for operator calls. */
import type { RegistryOperation } from '../../../protocol/stored/registry.js';
import type { MasterEffect, OperatorCall } from '../events.js';
import type { MasterState } from '../state.js';

export interface CallResult {
  readonly status: number;
  readonly body?: string;
}

export type CallOf<T extends OperatorCall['type']> = Extract<OperatorCall, { readonly type: T }>;

/** Handles one type of operator call. If a method throws MeteError, the call is rejected with that error. */
export interface OperatorHandler<C> {
  /** Validates the call without side effects; null if it is valid. */
  check?(state: MasterState, call: C): CallResult | null;
  /** The operation to store in the registry before the call takes effect; null if nothing must be stored. */
  store?(state: MasterState, call: C): RegistryOperation | null;
  /** Performs the call. Returns null if it responds later, with an `AnswerOperator` effect for `request`. */
  act(state: MasterState, call: C, effects: MasterEffect[], request: number): CallResult | null;
}

export const DONE: CallResult = { status: 200 };

/** Turns a reason for rejection into a response with status 400; null if there is no reason. */
export function refused(reason: string | null): CallResult | null {
  return reason === null ? null : { status: 400, body: reason };
}
