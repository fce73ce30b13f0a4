/** The generated reference of the library. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apiPage } from '../../scripts/lib/api-page.mjs';
import * as library from '../../src/index.js';
import * as testing from '../../src/library/testing/testing.js';

const page = apiPage();
const entryOf = (name: string): string => page.split(`\n### ${name}\n`)[1]?.split('\n##')[0] ?? '';

test('every exported value has an entry', () => {
  assert.deepEqual(
    Object.keys({ ...library, ...testing }).filter((name) => entryOf(name) === ''),
    [],
  );
});

test('entries have comments and inherited members, but no code and nothing private', () => {
  assert.match(entryOf('connect'), /^Connects to a cluster\.[^]*^function connect\(.*\): Promise<Cluster>;$/m);
  assert.match(entryOf('HierarchicalAllocator'), /^ {2}addAgent\(.*;$/m);
  assert.match(entryOf('CallOptions'), /^interface CallOptions extends TaskOptions /m);
  assert.match(entryOf('TaskOptions'), /\/\*\* Default 1\. \*\/\n {2}readonly cpus\?: number;/);
  assert.doesNotMatch(entryOf('FairGate'), /private|dispatch|return /);
  assert.match(entryOf('TaskInfo'), /protocol\.md/);
  assert.equal(entryOf('FrameworkRecord'), '');
});
