/** The runner of CI's stages, on stages that pass, fail, hang and skip. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { ROOT } from '../../scripts/lib/process.mjs';

const skip = process.platform === 'linux' ? false : 'CI needs the GNU versions of timeout and tail';

const STAGES = `
stage_setup() { true; }
stage_node_tests() { printf '%s\\n' '﹣ mounts (0.1ms) # needs root' 'ℹ pass 5' 'ℹ fail 0' 'ℹ skipped 1'; }
stage_clients() { printf '%s\\n' 'skipped Spark' '    no Java' '2 passed, 0 failed, 1 skipped'; }
stage_coloured() { printf '\\e[34mℹ pass 3\\e[39m\\r\\n'; }
stage_broken() { false; echo 'after the error'; }
stage_hanging() { sleep 600; }
`;

const directory = mkdtempSync(join(tmpdir(), 'mete-ci-'));
after(() => rmSync(directory, { recursive: true, force: true }));

function runStages(...stages: string[]) {
  const file = join(directory, 'stages.sh');
  writeFileSync(file, STAGES);
  const script = 'source .ci/runner.sh; run_stages "$@"';
  const { status, stdout } = spawnSync('bash', ['-uc', script, 'run', file, ...stages], {
    cwd: ROOT,
    encoding: 'utf8',
  });
  return { status, stdout, totals: stdout.trimEnd().split('\n').at(-1) };
}

test('adds up the totals of all stages, and prints each skip with its reason', { skip }, () => {
  const { status, stdout, totals } = runStages('setup:5', 'node-tests:5', 'clients:5');
  assert.equal(status, 0);
  assert.equal(totals, '7 passed, 0 failed, 2 skipped');
  assert.match(stdout, /^node-tests: .*mounts.*needs root\nclients: skipped Spark: no Java$/m);
});

test('counts totals that were printed for a terminal, as in a virtual machine', { skip }, () => {
  assert.equal(runStages('setup:5', 'coloured:5').totals, '3 passed, 0 failed, 0 skipped');
});

test('a stage fails at its first error or its time limit, and the later stages still run', { skip }, () => {
  const { status, stdout, totals } = runStages('setup:5', 'broken:5', 'hanging:0.01', 'node-tests:5');
  assert.equal(status, 1);
  assert.equal(totals, '5 passed, 2 failed, 1 skipped');
  assert.match(stdout, /^FAILED broken .*exit status 1\)\nFAILED hanging .*stopped at its limit.*\nok {5}node-tests/m);
  assert.doesNotMatch(stdout, /after the error/);
});

test('no stage runs if the setup has failed', { skip }, () => {
  const { status, totals } = runStages('broken:5', 'node-tests:5');
  assert.deepEqual([status, totals], [1, '0 passed, 1 failed, 0 skipped']);
});

test('.ci/run lists every stage that is defined, and no other', () => {
  const namesIn = (file: string, pattern: RegExp) =>
    [...readFileSync(join(ROOT, file), 'utf8').matchAll(pattern)].map(([, name]) => name!.replaceAll('_', '-')).sort();
  assert.deepEqual(namesIn('.ci/run', /([a-z][\w-]*):\d+$/gm), namesIn('.ci/stages.sh', /^stage_(\w+)\(\)/gm));
});
