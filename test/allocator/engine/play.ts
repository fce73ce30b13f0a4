/** Executes programs on engines and records all results as text for comparison. */
import {
  type AllocationEngine,
  type EngineFactory,
  type EngineOptions,
  GRANT_STRIDE,
} from '../../../src/allocator/engine/engine.js';
import { TypeScriptEngine } from '../../../src/allocator/engine/typescript-engine.js';
import { NativeEngine } from '../../../src/allocator/native/native-engine.js';

/** A call of the engine. */
export type Step =
  | { readonly kind: 'apply'; readonly program: readonly number[] }
  | { readonly kind: 'cycle'; readonly run: number; readonly all: boolean }
  | { readonly kind: 'sort'; readonly root: number }
  | { readonly kind: 'shuffle'; readonly root: number; readonly salt: number }
  | { readonly kind: 'quota'; readonly role: number }
  | { readonly kind: 'read'; readonly node: number };

/** The exact text of a number, also of -0. */
function exact(value: number): string {
  return Object.is(value, -0) ? '-0' : String(value);
}

/** The grants of the last cycle, each with its packed value and the tasks of each request. */
export function grantsOf({ grants, amounts }: AllocationEngine, count: number): string[] {
  return Array.from({ length: count }, (_, g) => {
    const [client, agent, , offset] = grants.subarray(g * GRANT_STRIDE, (g + 1) * GRANT_STRIDE);
    const end = offset! + 1 + amounts[offset!]!;
    const tasks = amounts.subarray(end + 1, end + 1 + amounts[end]!);
    return [client!, agent!, ...amounts.subarray(offset, end), ...tasks].map(exact).join(' ');
  });
}

/** Executes a program and returns its output. The interface of engines has no length of it: callers know its form. */
export function outputOf(engine: AllocationEngine, program: readonly number[]): number[] {
  const output = engine instanceof TypeScriptEngine ? engine['tables'].output : null;
  output?.clear();
  engine.ops.set(program);
  engine.apply(program.length);

  const length = engine instanceof NativeEngine ? engine['native'].outputLength() : output!.length;
  return Array.from(engine.amounts.subarray(0, length));
}

const out = new Int32Array(1 << 16);

/** The output of a step: results, or the error. */
export function play(engine: AllocationEngine, step: Step): string {
  try {
    switch (step.kind) {
      case 'apply':
        return ['ok', ...outputOf(engine, step.program).map(exact)].join(' ');
      case 'cycle': {
        const count = engine.cycle(step.run, step.all);
        return [`grants ${count}`, ...grantsOf(engine, count)].join('\n');
      }
      case 'sort':
        return `sorted ${out.subarray(0, engine.sort(step.root, out)).join(' ')}`;
      case 'shuffle':
        return `shuffled ${out.subarray(0, engine.shuffle(step.root, step.salt, out)).join(' ')}`;
      case 'quota': {
        const left = new Float64Array(2 * engine.kinds);
        engine.readQuota(step.role, left);
        return `left ${Array.from(left, exact).join(' ')}`;
      }
      case 'read': {
        const state = new Float64Array(2 + engine.kinds);
        engine.readNode(step.node, state);
        return `state ${Array.from(state, exact).join(' ')}`;
      }
    }
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    return `${error.name}: ${error.message}`;
  }
}

/** The output of all steps, followed by the work counters. */
export function playAll(factory: EngineFactory, options: EngineOptions, steps: readonly Step[]): string[] {
  const engine = factory(options);
  const shown = steps.map((step, i) => `${i} ${describe(step)}: ${play(engine, step)}`);
  const counters = Object.entries(engine.counters()).map(([name, value]) => `${name} ${value}`);
  engine.close();
  return [...shown, `counters: ${counters.sort().join(', ')}`];
}

function describe(step: Step): string {
  return Object.values(step).map(String).join(' ');
}
