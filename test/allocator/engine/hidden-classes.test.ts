/** V8 compiles code for the hidden classes of objects. If each engine had its own, every new engine would start slow. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { runInThisContext } from 'node:vm';
import { TypeScriptEngine } from '../../../src/allocator/engine/typescript-engine.js';

const SORTERS = { randomRoles: false, randomFrameworks: false, hierarchicalRoles: false };

test('the tables of all TypeScript engines have the same hidden class', () => {
  setFlagsFromString('--allow-natives-syntax');
  const haveSameClass = runInThisContext('(one, other) => %HaveSameMap(one.tables, other.tables)');
  const engines = Array.from(
    { length: 30 },
    () => new TypeScriptEngine({ kinds: 2, seed: 1, incremental: true, ...SORTERS }),
  );

  assert.ok(haveSameClass(engines.at(-2), engines.at(-1)));
});
