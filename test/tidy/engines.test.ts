/** Installing a clone prints no warning on any supported version of Node. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

interface Locked {
  readonly engines?: { readonly node?: string };
}

/** Whether a version range of a package (`^20.19.0 || >=22`) includes a version of Node 22. */
function allowsNode22(range: string): boolean {
  return range.split('||').some((part) => {
    const [, operator = '', major = '*'] = /^\s*(\^|~|>=|>)?\s*v?(\d+|\*)/.exec(part) ?? [];
    return major === '*' || (operator.startsWith('>') ? Number(major) <= 22 : Number(major) === 22);
  });
}

test('no package in the lock file excludes Node 22', () => {
  assert.deepEqual(['>=24', '^20.1 || >=24', '^22.18.0 || >=24', '>= 0.4', '22 || >=24', '*'].map(allowsNode22), [
    ...[false, false, true, true, true, true],
  ]);
  const { packages } = JSON.parse(readFileSync('package-lock.json', 'utf8')) as { packages: Record<string, Locked> };
  const refusing = Object.entries(packages).filter(([, { engines }]) => !allowsNode22(engines?.node ?? '*'));
  assert.deepEqual(
    refusing.map(([path]) => path),
    [],
  );
});
