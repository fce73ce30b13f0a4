/** Assertions for value types. */
import assert from 'node:assert/strict';
import { MeteError } from '../../../src/base/errors.js';
import type { ValueType } from '../../../src/platform/settings/setting.js';

/** Asserts that a value is rejected with the flag, a reason and a hint. */
export function refuses<T>(kind: ValueType<T>, value: unknown, reason: RegExp, hint = /./): void {
  assert.throws(
    () => kind.read(value, '--flag'),
    (error) => {
      assert.ok(error instanceof MeteError, String(error));
      assert.match(error.code, /^INVALID_(ARGUMENT|RESOURCES|ROLE)$/);
      assert.match(error.field, /--flag/);
      assert.match(error.reason, reason);
      assert.match(error.hint, hint);
      return true;
    },
    `for ${JSON.stringify(value)}`,
  );
}

/** Asserts the results for valid values. */
export function reads<T>(kind: ValueType<T>, rows: readonly (readonly [unknown, T])[]): void {
  for (const [value, expected] of rows) {
    assert.deepEqual(kind.read(value, '--flag'), expected, `for ${JSON.stringify(value)}`);
  }
}
