/**
 * Environment variables for one function and the callbacks that descend from it, while other code of the process runs
 * in between. They are swapped in and out of `process.env` itself, so child processes and `TZ` see them, too.
 */
import { createHook, executionAsyncResource } from 'node:async_hooks';

/** The values that are not in `process.env` now: those of the function, or while it runs, those of the process. */
type Scope = Map<string, string | undefined>;

const open = new Set<Scope>();
const scopeOfResource = new WeakMap<object, Scope>();
/** The scopes of the callbacks around the running one. */
const outer: (Scope | undefined)[] = [];
let current: Scope | undefined;

function swap(scope: Scope | undefined): void {
  if (scope === undefined) return;
  for (const [name, value] of scope) {
    scope.set(name, process.env[name]);
    if (value === undefined) delete process.env[name];
    else process.env[name] = value;
  }
}

function switchTo(scope: Scope | undefined): void {
  const next = scope !== undefined && open.has(scope) ? scope : undefined;
  if (next === current) return;
  swap(current);
  swap(next);
  current = next;
}

const hook = createHook({
  init(_id, _type, _trigger, resource) {
    if (current === undefined) scopeOfResource.delete(resource);
    else scopeOfResource.set(resource, current);
  },
  before() {
    outer.push(current);
    switchTo(scopeOfResource.get(executionAsyncResource()));
  },
  after: () => switchTo(outer.pop()),
});

/** Calls `start`. It and its callbacks have the variables, and those of no other scope, until `end` is called. */
export function withVariables<T>(variables: Readonly<Record<string, string>>, start: () => T): [T, end: () => void] {
  const scope: Scope = new Map(Object.entries(variables));
  if (scope.size > 0) {
    open.add(scope);
    hook.enable();
  }
  const end = (): void => {
    if (current === scope) switchTo(undefined);
    if (!open.delete(scope) || open.size > 0) return;
    hook.disable();
    outer.length = 0;
  };
  const before = current;
  switchTo(scope);
  try {
    return [start(), end];
  } finally {
    switchTo(before);
  }
}
