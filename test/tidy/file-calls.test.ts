/** Tests check-file-calls.ts with examples, then checks master and agent. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkFileCalls } from './check-file-calls.js';
import { OF_AGENT, OF_MASTER } from './file-call-exceptions.js';
import { assertTidy, projectFiles } from './sources.js';

test('finds file calls in all that an entry loads, and needless exceptions', () => {
  const files = [
    { path: 'src/main.ts', text: "import './a.js'; import('./b.js'); import type { C } from './c.js';" },
    { path: 'src/a.ts', text: "import { statSync } from 'node:fs'; import './d.js'; import './e.js';" },
    { path: 'src/b.ts', text: "import * as fs from 'fs/promises';" },
    { path: 'src/c.ts', text: "import { statSync } from 'node:fs';" },
    { path: 'src/d.ts', text: "import { statSync } from 'node:fs';" },
    { path: 'src/e.ts', text: "import type { Stats } from 'node:fs';" },
  ];
  const paths = checkFileCalls(files, ['src/main.ts'], ['src/d.ts', 'src/e.ts']).map(({ path }) => path);
  assert.deepEqual(paths, ['src/a.ts', 'src/b.ts', 'src/e.ts']);
});

const MASTER = ['src/daemon/master.ts', 'src/platform/telemetry/logger.ts'];
const sources = projectFiles(/^src\/.*\.ts$/);

function pathsIn(exceptions: Record<string, string[]>): string[] {
  return Object.values(exceptions).flatMap((names) => names.map((name) => `src/${name}.ts`));
}

test('a master calls node:fs only where no silent file server can stop it', () => {
  assertTidy(checkFileCalls(sources, MASTER, pathsIn(OF_MASTER)));
});

test('an agent calls node:fs only on disks that must be local', () => {
  assertTidy(checkFileCalls(sources, [...MASTER, 'src/daemon/agent.ts'], [OF_MASTER, OF_AGENT].flatMap(pathsIn)));
});
