/**
 * Decides which test files share a process. Each process loads and compiles the tested modules anew, which takes longer
 * than most tests do.
 */
import { writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path/posix';
import { ROOT } from './process.mjs';
import { compiledTest } from './test-files.mjs';
import { isLight } from './test-suites.mjs';

/** In these folders, the files of the slower suites run long, or start programs that exit with the process. */
const SEPARATE = new Set([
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
]);

/**
 * Quick tests share a process for each folder directly below test/. These need their own: they signal their process,
 * replace its timers, have a hook for each test, or keep servers running from its start to its end.
 */
const OWN_GROUPS = [
  'agent/shell/agent.',
  'agent/shell/v1/',
  'agent/shell/',
  'clients/slurm/',
  'clients/ui/',
  'library/fake-timers/',
  'platform/storage/',
];

/** The quick tests of these folders spend much of their time loading modules, so they share one process. */
const SHORT_FOLDERS = [
  'authorizer',
  'base',
  'charts',
  'daemon',
  'features',
  'modules',
  'oracle',
  'resources',
  'scenarios',
];

/** The longest groups start first. Otherwise one of them would run alone at the end. */
const FIRST_GROUPS = ['library', 'platform', 'clients', 'allocator', 'master', 'jobs', 'containers', 'sim'];

/** @param {string} file as `test/base/errors.test.ts` */
function groupOf(file) {
  const path = file.slice('test/'.length);
  const folder = dirname(path);
  if (folder === 'e2e') return path;
  if (!isLight(file)) return SEPARATE.has(folder) ? path : folder;

  const own = OWN_GROUPS.find((start) => path.startsWith(start));
  if (own !== undefined) return own.slice(0, -1);

  const top = path.slice(0, path.indexOf('/'));
  return SHORT_FOLDERS.includes(top) ? 'short' : top;
}

/**
 * Returns a file for each process. For several tests, it writes one that imports them.
 * @param {string} tree the translated tests @param {readonly string[]} files @returns {string[]}
 */
export function writeGroups(tree, files) {
  /** @type {Map<string, string[]>} */
  const groups = new Map();
  for (const file of files) {
    const name = groupOf(file);
    groups.set(name, [...(groups.get(name) ?? []), join(tree, compiledTest(file))]);
  }

  return [...groups].flatMap(([name, members]) => {
    if (members.length === 1) return members;

    // Node's runner starts the files in the order of their paths.
    const prefix = FIRST_GROUPS.includes(name) ? `${FIRST_GROUPS.indexOf(name)}-` : '';
    const path = join(tree, 'test', `${prefix}${name}.test.mjs`);
    const imports = members.map((member) => `import './${relative(dirname(path), member)}';\n`);
    writeFileSync(join(ROOT, path), imports.join(''));
    return path;
  });
}
