/** Tests check-file-calls.ts with examples, then checks the master. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkFileCalls } from './check-file-calls.js';
import { assertTidy, projectFiles } from './sources.js';

/** The modules of a master that may call `node:fs`, by the reason. */
const EXCEPTIONS = {
  'only at the start': [
    'allocator/native/load-addon',
    'base/package-folder',
    'daemon/access-options',
    'platform/http/web-routes',
    'platform/telemetry/audit-file',
    'platform/telemetry/logger',
    'platform/transport/load-uws',
  ],
  'at the start, or just after the disk has responded to a FileThread': [
    'daemon/reload',
    'daemon/settings/config',
    'platform/http/files',
    'platform/http/virtual-files',
    'platform/settings/credentials',
    'platform/settings/text-file',
    'platform/tls/identity-files',
    'platform/tls/tls',
  ],
  'the registry, its lock and the journal: a master must not continue without them': [
    'base/replace-file',
    'platform/runner/journal',
    'platform/storage/lmdb-backend',
    'platform/storage/lmdb-exclusive',
    'platform/storage/lmdb-pages',
    'platform/storage/pid-file',
    'platform/storage/process-lock',
    'platform/system/files',
  ],
  'files of the kernel': ['platform/system/processes', 'platform/system/system'],
  'in functions that a master does not call': ['platform/http/body'],
};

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

test('a master calls node:fs only where no silent file server can stop it', () => {
  const entries = ['src/daemon/master.ts', 'src/platform/telemetry/logger.ts'];
  const exceptions = Object.values(EXCEPTIONS).flatMap((names) => names.map((name) => `src/${name}.ts`));
  assertTidy(checkFileCalls(projectFiles(/^src\/.*\.ts$/), entries, exceptions));
});
