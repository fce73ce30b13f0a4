/** Both engines have identical results and error messages for any program. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../../property.js';
import { TypeScriptEngine } from '../../../src/allocator/engine/typescript-engine.js';
import type { EngineFactory } from '../../../src/allocator/engine/engine.js';
import { Operands } from '../../../src/allocator/engine/operands.js';
import { Op, ReleaseVerdict } from '../../../src/allocator/engine/opcodes.js';
import { loadAddon } from '../../../src/allocator/native/load-addon.js';
import { NativeEngine } from '../../../src/allocator/native/native-engine.js';
import { seedCount } from '../../seeds.js';
import { play, playAll, type Step } from './play.js';
import { crowdSteps, noise, numbers, numbersOf, options, prologue, sparseSteps, stepsOf } from './programs.js';

const loaded = loadAddon();
const skip = 'addon' in loaded ? false : `no addon on this machine: ${loaded.reasons.join('; ')}`;
const typescript: EngineFactory = (engineOptions) => new TypeScriptEngine(engineOptions);
const native: EngineFactory = (engineOptions) => {
  assert.ok('addon' in loaded);
  return new NativeEngine(loaded.addon, engineOptions);
};

const RUNS = Number(process.env['METE_TWIN_RUNS'] ?? seedCount(300));

test('engines agree on valid programs, including counters', { skip }, async () => {
  await fc.assert(
    fc.property(options(fc.boolean()), numbers(1500), (engineOptions, decisions) => {
      const steps = stepsOf(engineOptions, decisions);
      assert.deepEqual(playAll(native, engineOptions, steps), playAll(typescript, engineOptions, steps));
    }),
    { numRuns: RUNS },
  );
});

test('engines agree with hundreds of siblings and agents', { skip }, async () => {
  const crowd = fc.record({ size: fc.integer({ min: 100, max: 700 }), seed: fc.nat() });
  await fc.assert(
    fc.property(options(fc.boolean()), crowd, (engineOptions, { size, seed }) => {
      const two = { ...engineOptions, kinds: 2, randomFrameworks: false };
      const steps = crowdSteps(size, seed);
      assert.deepEqual(playAll(native, two, steps), playAll(typescript, two, steps));
    }),
    { numRuns: Math.ceil(RUNS / 20) },
  );
});

test('valid programs are accepted', async () => {
  await fc.assert(
    fc.property(options(fc.boolean()), numbers(1500), (engineOptions, decisions) => {
      const shown = playAll(typescript, engineOptions, stepsOf(engineOptions, decisions));
      assert.deepEqual(
        shown.filter((line) => line.includes('Error: ')),
        [],
      );
    }),
    { numRuns: RUNS },
  );
});

test('valid programs have every operation, and releases with every verdict', (t) => {
  const sorters = { randomRoles: false, randomFrameworks: false, hierarchicalRoles: false };
  const engineOptions = { kinds: 2, seed: 1, incremental: true, ...sorters };
  const worlds = [1, 2, 3, 4, 5, 6].map((seed) => stepsOf(engineOptions, numbersOf(seed, 3000)));

  const { mock } = t.mock.method(Operands.prototype, 'opcode');
  const opcodes = new Set<number | undefined>();
  const verdicts = new Set<number>();
  for (const steps of worlds) {
    const engine = typescript(engineOptions);
    for (const step of steps) {
      const shown = play(engine, step);
      const executed = mock.calls.map(({ result }) => result);
      mock.resetCalls();
      for (const opcode of executed) opcodes.add(opcode);
      if (executed.at(-1) === Op.RELEASE) verdicts.add(Number(shown.split(' ')[1]));
    }
  }

  assert.deepEqual(
    Object.entries(Op).filter(([, opcode]) => !opcodes.has(opcode)),
    [],
  );
  assert.deepEqual(verdicts, new Set(Object.values(ReleaseVerdict)));
});

/**
 * Drops the work counters, and the cells from the output of READ_MEMORY. Each offer that a cycle tests takes cells for
 * a moment, and the two kinds of cycles test different offers. The number of values stays.
 */
function withoutCosts(shown: readonly string[]): string[] {
  const memory = new RegExp(`([ ,]${Op.READ_MEMORY}: ok \\d+) \\d+$`);
  return shown.slice(0, -1).map((line) => line.replace(memory, '$1'));
}

test('incremental and complete cycles make the same grants', async () => {
  await fc.assert(
    fc.property(options(fc.constant(true)), numbers(1500), (engineOptions, decisions) => {
      const steps = stepsOf(engineOptions, decisions);
      const incremental = playAll(typescript, engineOptions, steps);
      const naive = playAll(typescript, { ...engineOptions, incremental: false }, steps);
      assert.deepEqual(withoutCosts(incremental), withoutCosts(naive));
    }),
    { numRuns: RUNS },
  );
});

test('walks that skip most clients make the grants of complete cycles, in both engines', async () => {
  await fc.assert(
    fc.property(options(fc.constant(true)), fc.nat(), (engineOptions, seed) => {
      const steps = sparseSteps(engineOptions, seed);
      const incremental = playAll(typescript, engineOptions, steps);
      const naive = playAll(typescript, { ...engineOptions, incremental: false }, steps);
      assert.deepEqual(withoutCosts(incremental), withoutCosts(naive));
      if (skip === false) assert.deepEqual(playAll(native, engineOptions, steps), incremental);
    }),
    { numRuns: Math.ceil(RUNS / 5) },
  );
});

/** Reads all state that random programs may have created. */
function aftermath(run: number): Step[] {
  const nodes = [0, 1, 2, 3, 4, 5, 6, 7];
  return [
    { kind: 'cycle', run, all: true },
    { kind: 'cycle', run: run + 1, all: false },
    { kind: 'apply', program: [Op.READ_MEMORY] },
    ...nodes.flatMap((node): Step[] => [
      { kind: 'apply', program: [Op.READ_FREE, node] },
      { kind: 'apply', program: [Op.READ_HOLDINGS, node] },
      { kind: 'read', node },
      { kind: 'quota', role: node },
      { kind: 'sort', root: node },
      { kind: 'shuffle', root: node, salt: 7 },
    ]),
  ];
}

test('engines agree on corrupted programs', { skip }, async () => {
  const spoil = fc.array(fc.tuple(fc.nat(), noise), { minLength: 1, maxLength: 12 });
  await fc.assert(
    fc.property(options(fc.boolean()), numbers(800), spoil, (engineOptions, decisions, spoilt) => {
      const steps = stepsOf(engineOptions, decisions);
      for (const [at, number] of spoilt) {
        const step = steps[at % steps.length]!;
        if (step.kind === 'apply' && step.program.length > 0) {
          (step.program as number[])[(at >>> 8) % step.program.length] = number;
        }
      }
      const all = [...steps, ...aftermath(1e6)];
      assert.deepEqual(playAll(native, engineOptions, all), playAll(typescript, engineOptions, all));
    }),
    { numRuns: RUNS },
  );
});

test('engines agree on random numbers', { skip }, async () => {
  const program = fc.array(noise, { maxLength: 60, size: 'max' });
  await fc.assert(
    fc.property(options(fc.boolean()), fc.array(program, { maxLength: 30, size: 'max' }), (engineOptions, programs) => {
      const steps: Step[] = [{ kind: 'apply', program: prologue(engineOptions.kinds) }];
      programs.forEach((noisy, i) => {
        steps.push({ kind: 'apply', program: noisy });
        if (i % 4 === 3) steps.push({ kind: 'cycle', run: i, all: i % 8 === 3 });
      });
      steps.push(...aftermath(1000));
      assert.deepEqual(playAll(native, engineOptions, steps), playAll(typescript, engineOptions, steps));
    }),
    { numRuns: RUNS },
  );
});
