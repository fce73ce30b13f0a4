/** The npm package as a dependency of other projects. `npm run test:install` runs this file. */
import assert from 'node:assert/strict';
import { cpSync, existsSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { buildSync } from 'esbuild';
import { PROBLEMS } from '../../bench/problems.js';
import { COPYING_MODULES } from '../../scripts/lib/copied-packages.mjs';
import { ensureDist } from '../../scripts/lib/dist.mjs';
import { ROOT } from '../../scripts/lib/process.mjs';
import { portableObstacle } from '../../scripts/lib/portable-build.mjs';
import { filesBelow } from '../../scripts/lib/stamp.mjs';
import { runEveryCommand, runProblem } from './every-command.js';
import { InstalledProgram } from './installed-program.js';
import { assertLoadsInstalled } from './loaded-packages.js';
import { MAIN_USES } from './main-uses.js';
import { originalUwsArguments } from './original-uws.js';
import { PROGRAMS, SEEN } from './programs.js';
import { Project, tool } from './project.js';
import { assertLoadsOnOldestGlibc } from './symbol-versions.js';
import { TOOL_CHECKS } from './tools.js';
import { TYPE_CHECKS } from './types.js';

const PACKAGE = process.env['METE_INSTALL_PACKAGE'] ?? '';
/** Absent: the quick cases. */
const ONLY = process.env['METE_INSTALL_ONLY'];
const MAX_MB = 65;
const NODE = process.execPath;

function quick(name: string, run: (t: TestContext) => unknown): void {
  if (!name.includes(ONLY ?? '')) return;
  void test(name, async (t) => {
    await delay(50); // cases block the event loop, so the reporter gets time to print the previous one
    await run(t);
  });
}

function slow(name: string, run: (t: TestContext) => unknown): void {
  if (ONLY !== undefined) quick(name, run);
}

function install(t: TestContext, command: readonly string[], files: Record<string, string> = {}): Project {
  const project = new Project({ ...PROGRAMS, ...files });
  const { took, stderr } = project.time(command);
  assert.doesNotMatch(stderr, /EBADENGINE|deprecated/);
  t.diagnostic(`installed in ${took}`);
  return project;
}

let withNpm: Project | undefined;

/** The project that most cases share. */
function installed(t: TestContext): Project {
  return (withNpm ??= install(t, ['npm', 'install', '--ignore-scripts', PACKAGE]));
}

/** The tours succeed without a warning, and end by themselves. */
function assertTours(project: Project, node: readonly string[], names = ['tour.mjs', 'tour.cjs']): void {
  for (const name of names) {
    const { stdout, stderr } = project.run([...node, name]);
    assert.deepEqual([JSON.parse(stdout), stderr], [SEEN, '']);
  }
}

quick(`npm, install scripts off: at most ${MAX_MB} MB, and the command line has its native parts`, (t) => {
  const project = installed(t);
  const megabytes = parseInt(project.run(['du', '-sm', 'node_modules']).stdout);
  t.diagnostic(`${megabytes} MB`);
  assert.ok(megabytes <= MAX_MB, `${megabytes} MB`);
  const version = project.run(['node_modules/.bin/mete', 'version', '--verbose']).stdout;
  assert.match(version, /engine: native/);
  assert.match(project.run(['node_modules/.bin/mete', '--help']).stdout, /^Usage: mete/i);
  if (parseInt(process.versions.node) <= 22) assert.match(version, /the copy of uWebSockets\.js in mete/);
});

quick('no binary needs newer system libraries than Node', (t) => {
  const obstacle = portableObstacle();
  if (obstacle !== null) t.skip(`the package is only for this machine's glibc: ${obstacle}`);
  else assertLoadsOnOldestGlibc(installed(t));
});

quick('the package has the modules that the tests run', async (t) => {
  const folder = join(installed(t).folder, 'node_modules/mete');
  await ensureDist();

  const modules = filesBelow('dist').filter((path) => /\.c?js$/.test(path));
  assert.ok(modules.includes('dist/src/base/errors.js'));
  for (const path of modules) assert.ok(readFileSync(join(folder, path)).equals(readFileSync(join(ROOT, path))), path);
});

for (const [name, use] of Object.entries(MAIN_USES)) {
  quick(`main use: ${name}`, async (t) => use(await InstalledProgram.open(installed(t), t)));
}

slow('every command', async (t) => runEveryCommand(await InstalledProgram.open(installed(t), t)));

for (const problem of PROBLEMS) {
  slow(`every problem: ${problem.name}`, async (t) =>
    runProblem(await InstalledProgram.open(installed(t), t), problem),
  );
}

quick('the copies of packages load', (t) => {
  const project = installed(t);
  const modules = [...Object.values(COPYING_MODULES), 'src/platform/ha/etcd-package.ts'];
  const imports = modules.map((path) => `import './node_modules/mete/dist/${path.replace(/\.ts$/, '.js')}';`);
  project.run([NODE, '--input-type=module', '--eval', imports.join('\n')]);
});

quick('the library, daemons and executors load the packages that the project has installed', (t) => {
  assertLoadsInstalled(installed(t), t);
});

quick('an ES module', (t) => assertTours(installed(t), [NODE], ['tour.mjs']));

quick('CommonJS, where it cannot require ES modules', (t) => {
  assertTours(installed(t), [NODE, '--no-experimental-require-module'], ['tour.cjs']);
});

quick('CommonJS, where it can require ES modules: require and import give the same classes', (t) => {
  const code = "import('mete').then(({ MeteError }) => console.log(MeteError === require('mete').MeteError))";
  assert.equal(installed(t).run([NODE, '--eval', code]).stdout, 'true\n');
});

for (const [name, check] of Object.entries(TYPE_CHECKS)) quick(`types: ${name}`, (t) => check(installed(t)));

/** The only line of the product on standard error; Node adds one about --trace-warnings. */
function assertWarning(stderr: string, reason: RegExp): void {
  const lines = stderr
    .trimEnd()
    .split('\n')
    .filter((line) => !line.includes('--trace-warnings'));
  assert.equal(lines.length, 1, stderr);
  assert.match(lines[0]!, /mete uses its slower TypeScript engine: /);
  assert.match(lines[0]!, reason);
}

quick('without a binary for the platform, the TypeScript engine runs, with one warning', (t) => {
  const project = installed(t);
  const prebuilds = join(project.folder, 'node_modules/mete/prebuilds');
  renameSync(prebuilds, `${prebuilds}-away`);
  t.after(() => renameSync(`${prebuilds}-away`, prebuilds));
  const { stdout, stderr } = project.run([NODE, 'tour.mjs']);
  assert.deepEqual(JSON.parse(stdout), { ...SEEN, engine: 'typescript' });
  assertWarning(stderr, /no prebuilt one for /);
});

for (const [format, extension] of [
  ['cjs', 'cjs'],
  ['esm', 'mjs'],
] as const) {
  quick(`bundled as ${format}, beside the package and without it`, (t) => {
    const project = installed(t);
    const { warnings } = buildSync({
      absWorkingDir: project.folder,
      entryPoints: ['allocate.mjs', 'connect.mjs'],
      outdir: 'out',
      outExtension: { '.js': `.${extension}` },
      bundle: true,
      platform: 'node',
      format,
    });
    assert.deepEqual(warnings, []);
    const [allocate, connect] = [`out/allocate.${extension}`, `out/connect.${extension}`];
    const code = readFileSync(join(project.folder, allocate), 'utf8');
    t.diagnostic(`mete/allocator: ${Math.round(code.length / 1000)} kB`);
    assert.doesNotMatch(code, /node_modules\/(ws|msgpackr)\/|src\/protocol\//);
    const beside = project.run([NODE, allocate]);
    assert.deepEqual([beside.stdout, beside.stderr], ['native cpus:4; mem:64\n', '']);
    assert.equal(project.run([NODE, connect]).stdout, '42\n');

    const elsewhere = new Project();
    cpSync(join(project.folder, 'out'), join(elsewhere.folder, 'out'), { recursive: true });
    const alone = elsewhere.run([NODE, allocate]);
    assert.equal(alone.stdout, 'typescript cpus:4; mem:64\n');
    assertWarning(alone.stderr, /this program is a bundle/);
    assert.match(elsewhere.run([NODE, connect]).stdout, /^NOT_FOUND: .*is a bundle.*install it/);
  });
}

slow('npm, install scripts on: nothing is compiled', (t) => {
  const allowScripts = { mete: true, esbuild: true, 'msgpackr-extract': true };
  const project = install(t, ['npm', 'install', PACKAGE], { 'package.json': JSON.stringify({ allowScripts }) });
  assert.ok(!existsSync(join(project.folder, 'node_modules/mete/build-gyp')));
  assertTours(project, [NODE]);
});

const pnpm = (): string[] => [NODE, tool('pnpm@10.34.10', 'bin/pnpm.cjs')];
const classicYarn = (): string[] => [NODE, tool('yarn@1.22.22', 'bin/yarn.js')];
const yarn = (): string[] => [NODE, tool('@yarnpkg/cli-dist@4.19.0', 'bin/yarn.js')];
/** Yarn does not read the registry from the settings of npm. */
const registry = (): string => new Project().run(['npm', 'config', 'get', 'registry']).stdout.trim();
const yarnFiles = (): Record<string, string> => ({
  '.yarnrc': `registry "${registry()}"\n`,
  '.yarnrc.yml': `npmRegistryServer: "${registry()}"\nenableTelemetry: false\nenableScripts: false\n`,
});

slow('pnpm, install scripts off', (t) => {
  assertTours(install(t, [...pnpm(), 'add', '--ignore-scripts', PACKAGE]), [NODE]);
});

/** The command of docs/node/install.md, for the package under test. */
function documentedPnpmArguments(): string[] {
  const page = readFileSync(join(ROOT, 'docs/node/install.md'), 'utf8');
  const words = /^pnpm (add [^#\n]*)/m.exec(page)![1]!.trim().split(/ +/);
  return words.map((word) => (word.endsWith('.tgz') ? PACKAGE : word.replaceAll("'", '')));
}

slow('pnpm 12, as documented', (t) => {
  const pnpm12 = tool(`@pnpm/exe.${process.platform}-${process.arch}@12.31.0`, 'pnpm');
  const project = install(t, [pnpm12, ...documentedPnpmArguments()]);
  assertTours(project, [NODE]);

  // A fresh clone of the project installs, too.
  rmSync(join(project.folder, 'node_modules'), { recursive: true });
  project.run([pnpm12, 'install']);
});

slow('Yarn 1, install scripts off', (t) => {
  const files = { '.yarnrc': yarnFiles()['.yarnrc']! };
  assertTours(install(t, [...classicYarn(), 'add', '--ignore-scripts', `file:${PACKAGE}`], files), [NODE]);
});

slow("Yarn 4 with Plug'n'Play, install scripts off", (t) => {
  const project = install(t, [...yarn(), 'add', `mete@file:${PACKAGE}`], yarnFiles());
  assert.ok(existsSync(join(project.folder, '.pnp.cjs')));
  assertTours(project, [...yarn(), 'node']);
});

slow('Jest', (t) => {
  const { stderr } = installed(t).run([NODE, tool('jest@29.7.0', 'bin/jest.js'), 'tour.test.js']);
  assert.match(stderr, /Tests: +1 passed/);
  assert.doesNotMatch(stderr, /did not exit|Warning/);
});

for (const [name, check] of Object.entries(TOOL_CHECKS)) slow(`functions with ${name}`, (t) => check(installed(t)));

const otherNode = (version: string): string => tool(`node-${process.platform}-${process.arch}@${version}`, 'bin/node');

for (const version of ['22.18.0', '24.21.0']) {
  slow(`Node ${version}`, (t) => assertTours(installed(t), [otherNode(version)]));
}

/** The last commit of this clone. Package managers build it, which takes minutes. */
const GIT = `git+${pathToFileURL(ROOT).href}`;

slow('git URL with npm', (t) => assertTours(install(t, ['npm', 'install', GIT]), [NODE]));

const npm12 = (): string[] => [NODE, tool('npm@12.2.3', 'bin/npm-cli.js')];

slow('git URL with npm 12, as documented', async (t) => {
  const page = readFileSync(join(ROOT, 'docs/node/install.md'), 'utf8');
  const words = /npm (install [^`]*) git\+https/.exec(page)![1]!.split(' ');
  const project = install(t, [...npm12(), ...words, GIT]);

  for (const [name, use] of Object.entries(MAIN_USES)) {
    await t.test(name, async (inner) => use(await InstalledProgram.open(project, inner)));
  }
});

slow('a clone builds with the original uWebSockets.js, and uses it', () => {
  const clone = new Project();
  rmSync(join(clone.folder, 'package.json'));
  clone.run(['git', 'clone', ROOT, '.']);

  clone.run([...npm12(), ...originalUwsArguments(), '--ignore-scripts']);
  clone.run([...npm12(), 'ci', '--ignore-scripts']);
  clone.run([NODE, 'scripts/build.mjs', 'dist']);

  // The repository has the binaries of mete's copy, which load only on Node 22.
  const version = clone.run([otherNode('22.18.0'), 'dist/bin/mete.js', 'version', '--verbose']);
  assert.match(version.stdout, /uWebSockets\.js 20\.52\.0 in /);
});

slow('git URL with pnpm', (t) => {
  const files = { 'pnpm-workspace.yaml': 'dangerouslyAllowAllBuilds: true\n' };
  assertTours(install(t, [...pnpm(), 'add', GIT], files), [NODE]);
});

slow('git URL with Yarn 1', (t) => {
  const files = { '.yarnrc': yarnFiles()['.yarnrc']! };
  assertTours(install(t, [...classicYarn(), 'add', GIT], files), [NODE]);
});
