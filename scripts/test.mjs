/**
 * `npm test`: shows within minutes whether a checkout works: every part of the product, both engines, real processes.
 * `--more`, `--servers` and `--long` run the other suites of lib/test-suites.mjs instead, `--all` runs all four.
 *
 * Arguments without a dash select test files by a part of their path; options are passed to Node's test runner
 * (`npm test -- allocator --test-name-pattern=A27`). A test process times out after ten minutes. lib/test-files.mjs
 * translates the tests, and lib/test-groups.mjs says which of them share a process.
 */
import { rmSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { ensureDist } from './lib/dist.mjs';
import { ensureModules } from './lib/modules.mjs';
import { ensureAddon } from './lib/native.mjs';
import { ROOT, run, say, withholdExtraCertificates } from './lib/process.mjs';
import { filesBelow } from './lib/stamp.mjs';
import { translateTests } from './lib/test-files.mjs';
import { writeGroups } from './lib/test-groups.mjs';
import { isLight, runsIn } from './lib/test-suites.mjs';

const WITH_VALUE = [
  '--test-name-pattern',
  '--test-reporter',
  '--test-reporter-destination',
  '--test-concurrency',
  '--test-timeout',
  '--test-shard',
];

/**
 * Quick tests run much code a few times each, so V8's defaults spend a third of their CPU time on optimizing and
 * collecting.
 */
const QUICK_V8_FLAGS = [
  '--min-semi-space-size=32',
  '--max-semi-space-size=32',
  '--initial-old-space-size=512',
  '--single-threaded-gc',
];

/** The tests as JavaScript. */
const TREE = `build-tests-${process.pid}`;

/** @type {string[]} */
const options = [];
/** @type {string[]} */
const words = [];
const args = process.argv.slice(2);
let suites = ['quick'];
for (let i = 0; i < args.length; i++) {
  const arg = args[i] ?? '';
  if (arg === '--all') suites = ['quick', 'more', 'servers', 'long'];
  else if (['--more', '--servers', '--long'].includes(arg)) suites = [arg.slice(2)];
  else if (!arg.startsWith('-')) words.push(arg.replace(/^\.\//, ''));
  else if (WITH_VALUE.includes(arg) && i + 1 < args.length) options.push(`${arg}=${args[++i]}`);
  else options.push(arg);
}

await ensureModules();
await ensureDist();
ensureAddon();
withholdExtraCertificates();

const all = filesBelow('test').filter((path) => path.endsWith('.test.ts'));
const files = all.filter((path) => {
  return words.length === 0 ? suites.some((suite) => runsIn(path, suite)) : words.some((word) => path.includes(word));
});
if (files.length === 0) {
  say(`no test file matches ${words.join(' or ')} (${all.length} files in test/)`);
  process.exit(64);
}
const given = (/** @type {string} */ name) => options.some((option) => option.startsWith(name));
if (!given('--test-reporter')) options.unshift('--test-reporter=spec');
// Without a timeout, a failed test with open handles would block the runner forever.
if (!given('--test-timeout')) options.unshift('--test-timeout=600000');

if (words.length === 0 && suites.join() === 'quick') process.env['METE_FEW_SEEDS'] ??= '1';

const isQuick = files.every(isLight);
if (isQuick) options.unshift(...QUICK_V8_FLAGS);
// More than the number of processors, because some tests wait. Most of the slower tests start several processes.
const concurrency = availableParallelism() + (isQuick ? 2 : 1);
if (!given('--test-concurrency')) options.unshift(`--test-concurrency=${concurrency}`);

// A daemon that a test starts without a work directory must not write to the default one of this user.
process.env['XDG_STATE_HOME'] = join(ROOT, TREE, 'state');

try {
  await translateTests(TREE);
  const groups = writeGroups(TREE, files);
  process.exitCode = await run(process.execPath, ['--enable-source-maps', '--test', ...options, ...groups]);
} finally {
  rmSync(join(ROOT, TREE), { recursive: true, force: true });
}
