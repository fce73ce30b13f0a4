/** Tests check-layers.ts with examples, then checks the project. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkCycles, checkLayers, checkIncludes } from './check-layers.js';
import { assertTidy, projectFiles, show, type Violation, type TextFile } from './sources.js';

type Check = (files: readonly TextFile[]) => Violation[];

const breaks = (check: Check, path: string, text: string, reason: RegExp): void => {
  const violations = check([{ path, text }]);
  assert.equal(violations.length, 1, `expected one violation, found: ${show(violations)}`);
  assert.match(violations[0]?.reason ?? '', reason);
};
const passes = (check: Check, path: string, text: string): void => {
  assert.equal(show(check([{ path, text }])), '');
};

const PLANTED: readonly [path: string, text: string, reason: RegExp][] = [
  ['src/base/x.ts', "import { a } from '../resources/resources.js';", /base may not import resources, which is above/],
  ['src/base/x.ts', "export * from '../resources/resources.js';", /resources, which is above/],
  ['src/base/x.ts', "export type X = import('../allocator/x.js').X;", /allocator, which is above/],
  ['src/resources/x.ts', "import type { J } from '../modules/job.js';", /folders of one layer/],
  ['src/allocator/x.ts', "import { readFileSync } from 'node:fs';", /allocator is pure/],
  ['src/allocator/x.ts', "const fs = await import('node:fs');", /allocator is pure/],
  ['src/resources/x.ts', "import ws from 'ws';", /may not import the package ws/],
  ['src/allocator/x.ts', "import { RE2JS } from 're2js';", /only allocator\/offer-constraints\*/],
  ['src/platform/runner/x.ts', "import { a } from '../../allocator/native/load-addon.js';", /imported only by/],
  ['src/library/x.ts', "import { a } from '../clients/cli/a.js';", /folders of one layer/],
  ['src/platform/http/x.ts', "import type { A } from '../../master/core/a.js';", /master, which is above/],
  ['src/agent/shell/x.ts', "import { a } from '../../master/core/a.js';", /folders of one layer/],
  ['src/master/shell/x.ts', "import { a } from '../../jobs/core/a.js';", /jobs, which is above/],
  ['src/master/core/x.ts', "import type { A } from '../shell/a.js';", /rank is not lower/],
  ['src/master/core/x.ts', "import { a } from '../../platform/http/a.js';", /master\/core is pure/],
  ['src/cellar/x.ts', "import { a } from '../base/a.js';", /in no module/],
  ['src/daemon/x.ts', "import { run } from '../../bench/run.js';", /leads to no module/],
  ['src/clients/ui/x.ts', "import { validate } from '../../protocol/offers.js';", /types only/],
  ['src/clients/ui/x.ts', "import type { R } from '../../resources/resources.js';", /ui may not import resources/],
  ['bench/x.ts', "import { oracle } from '../test/oracle/sorter.js';", /bench\/ may not import test/],
  ['scripts/x.mjs', "import * as fc from 'fast-check';", /scripts\/ may not import fast-check/],
];

for (const [path, text, reason] of PLANTED) {
  test(`finds a forbidden import: ${path}: ${text}`, () => breaks(checkLayers, path, text, reason));
}

const ALLOWED: readonly [path: string, text: string][] = [
  ['src/allocator/x.ts', "import { a } from '../base/a.js'; import { b } from './b.js';"],
  ['src/allocator/offer-constraints-x.ts', "import { RE2JS } from 're2js';"],
  ['src/allocator/native/create-engine.ts', "import { loadAddon } from './load-addon.js';"],
  ['src/jobs/shell/x.ts', "import { a } from '../../master/shell/a.js';"],
  ['src/allocator/native/x.ts', "import { existsSync } from 'node:fs';"],
  ['src/bin/x.ts', "import { run } from '../../bench/run.js';"],
  ['src/clients/ui/x.ts', "import type { O } from '../../protocol/o.js'; import { a } from '../columns/a.js';"],
  ['src/base/x.ts', "// import { a } from '../resources/resources.js';\nconst text = \"from 'node:fs'\";"],
];

for (const [path, text] of ALLOWED) {
  test(`accepts ${path}: ${text}`, () => passes(checkLayers, path, text));
}

test('finds an import cycle', () => {
  const circle = checkCycles([
    { path: 'src/base/a.ts', text: "import { b } from './b.js';" },
    { path: 'src/base/b.ts', text: "export { c } from './c.js';" },
    { path: 'src/base/c.ts', text: "import type { A } from './a.js';" },
  ]);
  assert.equal(circle.length, 1);
  assert.match(show(circle), /a\.ts -> src\/base\/b\.ts -> src\/base\/c\.ts -> src\/base\/a\.ts/);
});

test("finds Node's headers outside the binding, and forbidden includes of the core", () => {
  breaks(checkIncludes, 'native/core/x.cc', '#include <node_api.h>', /node_api\.h/);
  breaks(checkIncludes, 'native/test/x.cc', '  #  include "napi.h"', /napi\.h/);
  breaks(checkIncludes, 'native/core/x.h', '#include "binding/y.h"', /binding\/y\.h/);
  breaks(checkIncludes, 'native/core/x.h', '#include "x.h"', /name headers from native/);
  breaks(checkIncludes, 'native/attic/x.h', '#include <vector>', /in no folder/);
  passes(checkIncludes, 'native/binding/x.cc', '#include <napi.h>\n#include "core/mix32.h"\n#include <vector>');
});

test('the project imports only from lower layers', () => {
  assertTidy(checkLayers(projectFiles(/^(src|bench|scripts)\/.*\.(tsx?|mjs)$/)));
});

test('the project has no import cycles', () => {
  assertTidy(checkCycles(projectFiles(/^(src|bench|scripts|test)\/.*\.(tsx?|mjs)$/)));
});

test('the C++ of the project has no forbidden includes', () => {
  assertTidy(checkIncludes(projectFiles(/^native\/.*\.(cc|h)$/)));
});
