/** Installing a clone prints no warning on any supported version of Node. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

interface Locked {
  readonly engines?: { readonly node?: string };
}

/** Whether a version range of a package (`^20.19.0 || >=22`) includes a version of Node 20. */
function allowsNode20(range: string): boolean {
  return range.split('||').some((part) => {
    const [, operator = '', major = '*'] = /^\s*(\^|~|>=|>)?\s*v?(\d+|\*)/.exec(part) ?? [];
    return major === '*' || (operator.startsWith('>') ? Number(major) <= 20 : Number(major) === 20);
  });
}

test('no package in the lock file excludes Node 20', () => {
  assert.deepEqual(['>=22', '^22.1 || >=24', '^20.19.0 || >=22', '>= 0.4', '20 || >=22', '*'].map(allowsNode20), [
    ...[false, false, true, true, true, true],
  ]);
  const { packages } = JSON.parse(readFileSync('package-lock.json', 'utf8')) as { packages: Record<string, Locked> };
  const refusing = Object.entries(packages).filter(([, { engines }]) => !allowsNode20(engines?.node ?? '*'));
  // npm adds `engines` again when it resolves uWebSockets.js again: remove them there (docs/adr/0007).
  assert.deepEqual(
    refusing.map(([path]) => path),
    [],
  );
});
