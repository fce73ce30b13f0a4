/**
 * dist/: src and bench as JavaScript for Node. Types are not checked here, since that takes a minute: `npm run check`
 * does it. The directory structure is kept (dist/src, dist/bench), so that relative imports also work in compiled code,
 * and `mete bench` in the installed package. package.json refers to the entry points at the top (index.js,
 * bin/mete.js, …). Packages are imported from node_modules; docs/adr/0015 explains the bundles and copies.
 * package-parts.mjs adds what only the npm package needs.
 */
import { cpSync, existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ENTRY_POINTS } from './entry-points.mjs';
import { ROOT, say } from './process.mjs';
import { filesBelow, hashOf, readJson, writeJson } from './stamp.mjs';

const BUNDLERS = ['client-file', 'common-js-files', 'executor-files', 'copied-packages', 'ui-files', 'uws-files'];
const SCRIPTS = ['dist', 'node-bundle', 'cached-script', 'licences', 'entry-points', ...BUNDLERS].map(
  (name) => `scripts/lib/${name}.mjs`,
);
const INPUTS = ['src', 'bench', 'tsconfig.json', 'tsconfig.build.json', 'package-lock.json', ...SCRIPTS];
const STAMP = 'dist/stamp.json';

/** Starts the bundle of a command, if it has one. It is CommonJS, which Node starts faster than an ES module.
 * @param {readonly string[]} client commands in dist/client @param {readonly string[]} server those in dist/cjs */
const programWith = (client, server) => `#!/usr/bin/env node
const [, , command, ...rest] = process.argv;
const isPlainExecutor = command === 'executor' && rest.every((argument) => argument === '--jobs');
const isClient = ${JSON.stringify(client)}.includes(command) || (command === 'run' && rest.includes('--'));
// An agent resolves the modules of these options for its executors, as only an ES module can.
const hasImports = process.execArgv.some((option) => /^--(import|loader)/.test(option));
const isServer = ${JSON.stringify(server)}.includes(command) && !hasImports;
if (isClient) require('../client/start.cjs');
else if (isPlainExecutor) require('../executor/main.js');
else if (isServer) require('../cjs/program.cjs');
else import('../src/bin/mete.js');
`;

/** The entry points that import CommonJS packages, such as ws. */
const NEED_REQUIRE = ['index', 'testing'];

/** If a user bundles a program as an ES module, CommonJS packages in it need a global `require` for modules of Node. */
const BUNDLE_REQUIRE = `import { createRequire } from 'node:module';
const { url } = import.meta;
if (url !== undefined && !url.includes('/dist/bundle-require.js')) globalThis.require ??= createRequire(url);
`;

/** Translates every module by itself; messages go to standard error. @param {string} outdir */
async function translate(outdir) {
  // Loaded here because it may not be installed when this file is loaded.
  const { build } = await import('esbuild');
  const isModule = (/** @type {string} */ path) => path.endsWith('.ts') && !path.startsWith('src/clients/ui/');
  await build({
    absWorkingDir: ROOT,
    entryPoints: ['src', 'bench'].flatMap(filesBelow).filter(isModule),
    outbase: ROOT,
    outdir,
    format: 'esm',
    platform: 'node',
    // Whitespace would add more than 1 MB to an installation.
    minifyWhitespace: true,
    lineLimit: 120,
    sourcemap: true,
    tsconfig: 'tsconfig.build.json',
    logLevel: 'warning',
  });
}

/** Builds a temporary directory, which replaces dist/ when it is complete.
 * @returns {Promise<boolean>} false if the sources have syntax errors */
export async function buildDist() {
  const hash = hashOf(INPUTS);
  const fresh = `build-dist-${process.pid}`;
  try {
    const isTranslated = await translate(fresh).then(
      () => true,
      () => false,
    );
    if (!isTranslated) return false;
    addBenchData(join(ROOT, fresh, 'bench'));
    const { buildClientFile, CLIENT_COMMANDS } = await import('./client-file.mjs');
    await buildClientFile(join(ROOT, fresh, 'client'));
    const { buildCommonJsFiles, SERVER_COMMANDS } = await import('./common-js-files.mjs');
    await buildCommonJsFiles(join(ROOT, fresh, 'cjs'));
    addEntryPoints(join(ROOT, fresh), programWith(CLIENT_COMMANDS, SERVER_COMMANDS));
    const { buildExecutorFiles } = await import('./executor-files.mjs');
    await buildExecutorFiles(join(ROOT, fresh, 'executor'));
    const { copyPackages } = await import('./copied-packages.mjs');
    await copyPackages(join(ROOT, fresh));
    const { copyUwsFiles } = await import('./uws-files.mjs');
    copyUwsFiles(join(ROOT, fresh));
    const { buildUiFiles } = await import('./ui-files.mjs');
    await buildUiFiles(join(ROOT, fresh, 'ui'));
    writeJson(`${fresh}/stamp.json`, { hash });
    rmSync(join(ROOT, 'dist'), { recursive: true, force: true });
    renameSync(join(ROOT, fresh), join(ROOT, 'dist'));
    return true;
  } finally {
    rmSync(join(ROOT, fresh), { recursive: true, force: true });
  }
}

/** @param {string} folder the compiled tree @param {string} program */
function addEntryPoints(folder, program) {
  mkdirSync(join(folder, 'bin'), { recursive: true });
  writeFileSync(join(folder, 'bin/mete.js'), program, { mode: 0o755 });
  writeFileSync(join(folder, 'bin/package.json'), '{ "type": "commonjs" }\n');
  writeFileSync(join(folder, 'bundle-require.js'), BUNDLE_REQUIRE);

  for (const [name, { module }] of Object.entries(ENTRY_POINTS)) {
    const first = NEED_REQUIRE.includes(name) ? "import './bundle-require.js';\n" : '';
    writeFileSync(join(folder, `${name}.js`), `${first}export * from './${module}.js';\n`);
    // For a package, types-file.mjs replaces it.
    writeFileSync(join(folder, `${name}.d.ts`), `export * from '../${module}.js';\n`);
  }
}

/** Copies the data files of benchmarks. @param {string} folder */
function addBenchData(folder) {
  if (!existsSync(join(ROOT, 'bench'))) return;
  const data = (/** @type {string} */ path) => !/\.[cm]?tsx?$/.test(path);
  cpSync(join(ROOT, 'bench'), folder, { recursive: true, filter: data });
}

/** Builds dist/ if its inputs changed; ends the process if they do not compile. */
export async function ensureDist() {
  const stamp = readJson(STAMP);
  if (stamp?.hash === hashOf(INPUTS)) return;
  say(`${stamp === null ? 'dist is missing' : 'sources changed'}: compiling TypeScript to dist`);
  if (await buildDist()) return;
  say('TypeScript compilation failed; fix the errors above, then retry');
  process.exit(1);
}
