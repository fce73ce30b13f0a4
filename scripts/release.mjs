/**
 * `npm run release -- VERSION [--repository URL]`: commits and tags a release, and writes what publishing needs to
 * build-release/. It neither pushes nor publishes; it prints the commands for that.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { ensureModules } from './lib/modules.mjs';
import { COMPILER, portableObstacle } from './lib/portable-build.mjs';
import { capture, npmCommand, ROOT, run, say } from './lib/process.mjs';
import { checkVersion, cutChangelog, digestOf, provenanceOf } from './lib/release-notes.mjs';
import { readJson, writeJson } from './lib/stamp.mjs';

const USAGE = 'usage: npm run release -- VERSION [--repository git+https://HOST/OWNER/mete.git]';
const OUT = 'build-release';

/** @param {string} path */
const read = (path) => readFileSync(join(ROOT, path));

/** The output of a program that must succeed. @param {string} program @param {readonly string[]} args */
function output(program, args) {
  const { code, text } = capture(program, args);
  if (code !== 0) throw new Error(`${program} ${args.join(' ')} failed: ${text.trim()}`);
  return text.trim();
}

const git = (/** @type {string[]} */ ...args) => output('git', args);

/** @param {string[]} args */
async function npm(...args) {
  say(`npm ${args.join(' ')}`);
  if ((await run(...npmCommand(args))) !== 0) throw new Error(`npm ${args[0]} failed`);
}

/** Replaces the first match in a file. @param {string} path @param {RegExp} pattern @param {string} text */
function replaceIn(path, pattern, text) {
  writeFileSync(
    join(ROOT, path),
    read(path)
      .toString()
      .replace(pattern, () => text),
  );
}

/** Checks everything that can be checked before a file is changed. */
function plan() {
  const { values, positionals } = parseArgs({
    options: { repository: { type: 'string' }, help: { type: 'boolean' } },
    allowPositionals: true,
  });
  const [version, ...more] = positionals;
  if (values.help === true) return null;
  if (version === undefined || more.length > 0) throw new Error(USAGE);
  const manifest = readJson('package.json');
  checkVersion(version, manifest.version);
  /** @type {string} */
  const repository = values.repository ?? manifest.repository?.url ?? '';
  if (!/^git\+https:\/\/[^\s@"\\]+$/.test(repository)) {
    throw new Error(`provenance needs the public URL of the repository, without credentials\n${USAGE}`);
  }
  const obstacle = portableObstacle();
  if (obstacle !== null) throw new Error(`the binaries of the package cannot be built: ${obstacle}`);
  if (git('status', '--porcelain') !== '') throw new Error('there are uncommitted changes; commit or remove them');
  if (git('tag', '--list', `v${version}`) !== '') throw new Error(`the tag v${version} exists`);
  const today = new Date().toISOString().slice(0, 10);
  return { version, repository, ...cutChangelog(read('CHANGELOG.md').toString(), version, today) };
}

/** @typedef {NonNullable<ReturnType<typeof plan>>} Plan */

/** @param {Plan} release */
function writeVersion({ version, repository, changelog }) {
  writeFileSync(join(ROOT, 'CHANGELOG.md'), changelog);
  writeJson('package.json', { ...readJson('package.json'), version, repository: { type: 'git', url: repository } });
  const lock = readJson('package-lock.json');
  lock.version = lock.packages[''].version = version;
  writeJson('package-lock.json', lock);
  replaceIn('java/pom.xml', /^ {2}<version>.*<\/version>/m, `  <version>${version}</version>`);
}

/** @param {Plan} release @param {string} name of the package */
function writeDocuments({ version, repository, notes }, name) {
  const packed = read(`${OUT}/${name}`);
  const tools = {
    node: process.version,
    npm: output(...npmCommand(['--version', '--silent'])),
    compiler: output(COMPILER, ['--version']).split('\n')[0] ?? '',
  };
  const build = { version, packed, repository, commit: git('rev-parse', 'HEAD'), lockFile: read('package-lock.json') };
  writeJson(`${OUT}/provenance.json`, provenanceOf({ ...build, tools }));
  writeFileSync(join(ROOT, OUT, 'SHA256SUMS'), `${digestOf('sha256', packed)}  ${name}\n`);
  writeFileSync(join(ROOT, OUT, 'NOTES.md'), notes);
}

/** @param {Plan} release */
async function make(release) {
  const { version } = release;
  const name = `mete-${version}.tgz`;
  const publish = ['publish', `./${OUT}/${name}`, '--tag', version.includes('-') ? 'next' : 'latest'];
  await ensureModules();
  // Nothing of earlier builds gets into the package.
  for (const folder of [OUT, 'dist', 'prebuilds']) rmSync(join(ROOT, folder), { recursive: true, force: true });
  mkdirSync(join(ROOT, OUT));
  try {
    writeVersion(release);
    await npm('pack', '--silent', '--pack-destination', OUT);
    await npm('run', '--silent', 'test:install', '--', '--package', `${OUT}/${name}`);
    await npm(...publish, '--dry-run', '--loglevel=warn');
    git('commit', '--all', '--message', `Release ${version}`);
  } catch (error) {
    git('checkout', 'HEAD', '--', 'CHANGELOG.md', 'package.json', 'package-lock.json', 'java/pom.xml');
    throw error;
  }
  git('tag', '--annotate', '--message', `mete ${version}`, `v${version}`);
  writeDocuments(release, name);
  say(`${OUT}/ has ${name}, SHA256SUMS, NOTES.md and provenance.json. Nothing is published. To publish:

  git push origin HEAD v${version}
  npm ${publish.join(' ')}

In GitHub Actions or GitLab CI, add --provenance: npm then signs a statement of its own.`);
}

try {
  const release = plan();
  if (release === null) console.log(USAGE);
  else await make(release);
} catch (error) {
  say(error instanceof Error ? error.message : String(error));
  process.exitCode = 1;
}
