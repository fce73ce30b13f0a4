/** Tests check-reach.ts with examples, then checks the project. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkReach, importEdges, includeEdges, listedSources, manifestEntries } from './check-reach.js';
import { assertTidy, projectFiles, show } from './sources.js';

test('finds a file without importers; imports, re-exports and workers count', () => {
  const files = [
    { path: 'src/index.ts', text: "export * from './base/a.js'; new URL('./worker.js', import.meta.url);" },
    { path: 'src/worker.ts', text: "const b = import('./base/b.js');" },
    { path: 'src/base/a.ts', text: "import type { C } from './c.js';" },
    { path: 'src/base/b.ts', text: '' },
    { path: 'src/base/c.ts', text: '' },
    { path: 'src/base/dead.ts', text: "import { a } from './a.js'; // './dead-too.js'" },
    { path: 'src/base/dead-too.ts', text: '' },
  ];
  const violations = checkReach(files, ['src/index.ts'], importEdges);
  assert.deepEqual(
    violations.map((violation) => violation.path),
    ['src/base/dead.ts', 'src/base/dead-too.ts'],
  );
});

test('finds a missing entry point', () => {
  assert.match(show(checkReach([], ['src/index.ts'], importEdges)), /entry point that is not there/);
});

test('finds a C++ file missing in the list of sources, and an unused header', () => {
  const files = [
    { path: 'native/core/a.cc', text: '#include "core/a.h"\n#include <vector>' },
    { path: 'native/core/a.h', text: '' },
    { path: 'native/core/b.cc', text: '' },
    { path: 'native/core/c.h', text: '' },
  ];
  const violations = checkReach(files, listedSources('# native/core/b.cc\nnative/core/a.cc\n'), includeEdges);
  assert.deepEqual(
    violations.map((violation) => violation.path),
    ['native/core/b.cc', 'native/core/c.h'],
  );
});

test('entries are read from the commands of a manifest', () => {
  const manifest = { scripts: { test: 'node scripts/test.mjs', gold: 'node --import tsx test/gold.ts --write' } };
  assert.deepEqual(manifestEntries(JSON.stringify(manifest)), ['scripts/test.mjs', 'test/gold.ts']);
});

test('all files of src, bench, scripts and test are used', () => {
  const files = projectFiles(/^(src|bench|scripts|test)\/.*\.(tsx?|mjs)$/);
  const entryPattern = /^src\/(bin\/[^/]+\.ts|index\.ts|clients\/ui\/main\.tsx)$/;
  const entryPoints = files.map((file) => file.path).filter((path) => entryPattern.test(path));
  const tests = files.map((file) => file.path).filter((path) => path.endsWith('.test.ts'));
  const programs = ['bench/run.ts', 'test/vectors/run.ts', 'test/protocol/write-document.ts', 'test/e2e/large.ts'];
  programs.push(
    'bench/curves/serve-relay.ts',
    'bench/curves/serve-subject.ts',
    'bench/master/cluster/no-op.ts',
    'bench/agent/command-tasks/peers/measure.ts',
    'bench/scheduling/preemption/philly.ts',
  );
  // They are bundled by their names, and sent to agents.
  const runners = [
    'src/framework/modules/worker/module-runner.ts',
    'src/framework/modules/worker/package-hooks.ts',
    'src/library/calls/leases/lease-worker.ts',
  ];
  programs.push('bench/against/run.ts', ...runners, 'test/e2e/popular-packages.ts');
  programs.push('test/e2e/node-reference/real-packages.ts');
  programs.push('test/daemon/settings/write-page.ts', 'test/agent/shell/v1/executor-script.mjs');
  programs.push('test/agent/shell/agent-child.ts', 'test/faults/suite.ts', 'test/mesos-clients/real/run.ts');
  programs.push('test/mesos-clients/mesos-framework-executor.mjs', 'test/mesos-clients/seed-executor.mjs');
  programs.push(
    'test/e2e/returning-executor.mjs',
    'test/compat/record-release.ts',
    'test/protocol/mesos-api/record.mjs',
  );
  programs.push('test/faults/soak.ts', 'test/faults/gc-on-signal.mjs', 'test/weeks/run.ts', 'test/sim/flow/run.ts');
  programs.push('test/compat/allocator-snapshot.mjs', 'test/compat/held-tasks.mjs', 'test/install/matrix.ts');
  programs.push('test/compat/differential/run.ts');
  const manifest = projectFiles(/^package\.json$/)[0]?.text ?? '{}';
  const testsReach = checkReach(files, [...tests, ...programs, ...manifestEntries(manifest)], importEdges);
  const shipped = files.filter((file) => /^(src|bench)\//.test(file.path));
  const benchEntryPoints = [
    'bench/run.ts',
    'bench/curves/serve-relay.ts',
    'bench/curves/serve-subject.ts',
    'bench/master/cluster/no-op.ts',
    'bench/agent/command-tasks/peers/measure.ts',
  ];
  benchEntryPoints.push('bench/figures/write.ts', 'bench/scheduling/preemption/philly.ts', 'bench/against/run.ts');
  const shippedEntryPoints = [...entryPoints, ...runners, 'src/library/testing/testing.ts', ...benchEntryPoints];
  const shippedReach = checkReach(shipped, shippedEntryPoints, importEdges);
  const helpers = testsReach.filter((violation) => /^(test|scripts)\//.test(violation.path));
  assertTidy([...shippedReach, ...helpers]);
});

test('all C++ files are used', () => {
  const files = projectFiles(/^native\/.*\.(cc|h)$/);
  const byFolder = files.map((file) => file.path).filter((path) => /^native\/(test|fuzz)\/[^/]+\.cc$/.test(path));
  const list = projectFiles(/^native\/sources\.txt$/)[0]?.text ?? '';
  assertTidy(checkReach(files, [...listedSources(list), ...byFolder], includeEdges));
});
