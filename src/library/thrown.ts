/** The errors that remote functions threw. */
import type { ThrownError, ThrownValue } from './remote-function.js';
import type { StackMapper } from '../framework/modules/shell/stack-mapper.js';

const TYPES = { EvalError, RangeError, ReferenceError, SyntaxError, TypeError, URIError };

function rebuild({ name, message, stack, fields, cause }: ThrownError, mapStack: StackMapper): Error {
  const Type = Object.hasOwn(TYPES, name) ? TYPES[name as keyof typeof TYPES] : Error;
  const error = new Type(message, cause === undefined ? {} : { cause: thrownValue(cause, mapStack) });
  if (error.name !== name) Object.defineProperty(error, 'name', { value: name, configurable: true, writable: true });
  // The last frame is that of the function which called it on the agent.
  error.stack = mapStack(stack).replace(/\n.*remote-function\.[jt]s:\d+\)?$/gm, '');
  return Object.assign(error, fields);
}

/** What the function threw, as it threw it. */
export function thrownValue(thrown: ThrownValue, mapStack: StackMapper): unknown {
  return 'error' in thrown ? rebuild(thrown.error, mapStack) : thrown.value;
}
