/**
 * `npm test`: shows within minutes whether a checkout works: every part of the product, both engines, real processes.
 * `--servers` and `--long` run the other suites of lib/test-suites.mjs instead, `--all` runs all three.
 *
 * Arguments without a dash select test files by a part of their path; options are passed to Node's test runner
 * (`npm test -- allocator --test-name-pattern=A27`). A test process times out after ten minutes. Most files of a folder
 * share a process, because loading the tested modules takes longer than the tests. lib/test-files.mjs translates them.
 */
import { rmSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { dirname, join } from 'node:path';
import { ensureDist } from './lib/dist.mjs';
import { ensureModules } from './lib/modules.mjs';
import { ensureAddon } from './lib/native.mjs';
import { ROOT, run, say, withholdExtraCertificates } from './lib/process.mjs';
import { filesBelow } from './lib/stamp.mjs';
import { compiledTest, translateTests } from './lib/test-files.mjs';
import { suiteOf } from './lib/test-suites.mjs';

const WITH_VALUE = [
  '--test-name-pattern',
  '--test-reporter',
  '--test-reporter-destination',
  '--test-concurrency',
  '--test-timeout',
  '--test-shard',
];

/** Folders with a process per file: these tests run long, or start programs that exit with the process. */
const SEPARATE = new Set(
  [
    'agent/shell',
    'allocator',
    'bench',
    'clients/ui',
    'containers',
    'e2e',
    'examples',
    'faults',
    'mesos-clients',
    'modules',
    'scripts',
    'sim',
    'vectors',
  ].map((folder) => `test/${folder}`),
);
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
  if (arg === '--all') suites = ['quick', 'servers', 'long'];
  else if (arg === '--servers' || arg === '--long') suites = [arg.slice(2)];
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
  return words.length === 0 ? suites.includes(suiteOf(path)) : words.some((word) => path.includes(word));
});
if (files.length === 0) {
  say(`no test file matches ${words.join(' or ')} (${all.length} files in test/)`);
  process.exit(64);
}
const given = (/** @type {string} */ name) => options.some((option) => option.startsWith(name));
if (!given('--test-reporter')) options.unshift('--test-reporter=spec');
// Without a timeout, a failed test with open handles would block the runner forever.
if (!given('--test-timeout')) options.unshift('--test-timeout=600000');
// One more than the number of processors, because some tests wait.
if (!given('--test-concurrency')) options.unshift(`--test-concurrency=${availableParallelism() + 1}`);
try {
  await translateTests(TREE);
  process.exitCode = await run(process.execPath, ['--enable-source-maps', '--test', ...options, ...inGroups(files)]);
} finally {
  rmSync(join(ROOT, TREE), { recursive: true, force: true });
}

/** Groups test files that share a process: the runner gets a generated file that imports them.
 * @param {string[]} chosen @returns {string[]} */
function inGroups(chosen) {
  /** @type {Map<string, string[]>} */
  const groups = new Map();
  for (const file of chosen) {
    const folder = dirname(file);
    const name = SEPARATE.has(folder) ? file : folder;
    groups.set(name, [...(groups.get(name) ?? []), file]);
  }
  return [...groups].map(([name, members]) => {
    if (members.length === 1) return `${TREE}/${compiledTest(members[0] ?? '')}`;
    const path = `${TREE}/${name.replaceAll('/', '.')}.test.mjs`;
    writeFileSync(join(ROOT, path), members.map((file) => `import './${compiledTest(file)}';\n`).join(''));
    return path;
  });
}
