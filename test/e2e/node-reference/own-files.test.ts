/** A path means one file, on an agent that lacks the project, has an old version of it, or shares its disk. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { canHide, moduleText, type Project } from '../project.js';
import { assertEqual, compare, openComparison } from './comparison.js';

const skip = !canHide && 'hiding the project from the agent needs root and unshare';

const START = `import fs from 'node:fs'; import { execFileSync, execSync } from 'node:child_process'; import { dirname, join } from 'node:path';
  import { fileURLToPath } from 'node:url';
  const script = fileURLToPath(new URL('./client/widget.js', import.meta.url)), folder = dirname(script);
  const read = (path) => fs.readFileSync(path, 'utf8');`;

/** The bodies of functions that use the script above. */
const USES: Record<string, string> = {
  lists: `return [fs.statSync(folder).isDirectory(), fs.readdirSync(folder), await fs.promises.readdir(folder),
    await new Promise((done) => fs.readdir(folder, (_, names) => done(names))),
    fs.readdirSync(folder, { withFileTypes: true }).map((one) => [one.name, one.parentPath ?? one.path, one.isFile()])];`,
  reads: `return [read(script), fs.statSync(script).size, fs.realpathSync(script), String(execSync(\`cat \${script}\`))];`,
  'shell-enters': 'return String(execSync(`cd ${folder} && cat widget.js`));',
  'keeps-other-paths': `return String(execFileSync('echo', [join(folder, '../../elsewhere')]));`,
  opens: `const names = [], opened = fs.opendirSync(folder);
    for (let one; (one = opened.readSync()); ) names.push(one.name);
    opened.closeSync();
    for await (const one of await fs.promises.opendir(folder)) names.push(join(one.parentPath ?? one.path, one.name));
    return names.sort();`,
};

let project: Project;
before(async () => {
  project = await openComparison();
  project.linkMete(process.env['METE_RELEASE']);
});
after(() => project.ground.close());

/** Runs a program with `cluster`. Returns what its `body` returns, and its standard error. */
async function program(body: string): Promise<{ result: unknown; stderr: string }> {
  project.write({
    'program.mjs': `import { connect } from 'mete'; const cluster = await connect();
      console.log(JSON.stringify(await (async () => { ${body} })().finally(() => cluster.close())));`,
  });

  const { code, stdout, stderr } = await project.node('program.mjs');
  assert.equal(code, 0, stderr);
  return { result: JSON.parse(stdout), stderr };
}

test('fs treats a sent script and its folder as under Node', { skip }, async (t) => {
  for (const [name, body] of Object.entries(USES)) {
    project.write({
      [`${name}/client/widget.js`]: 'old',
      [`${name}/work.mjs`]: `${START} export const work = async () => { ${body} };`,
    });
  }

  const files = Object.keys(USES).map((name) => `${name}/work.mjs`);
  for (const [file, compared] of Object.entries(await compare(project, files))) {
    await t.test(file, () => assertEqual(compared));
  }
});

test('a shell in a folder with an old script gets the sent one by its relative name', { skip }, async () => {
  project.write({
    'stale/client/widget.js': 'sent',
    'stale/work.mjs': `${START} export const work = () =>
      [execSync('cat widget.js', { cwd: folder }), execSync(\`cd \${folder} && cat ./widget.js\`)].map(String);`,
  });

  const folder = join(project.directory, 'stale/client');
  const { result } = await program(`await cluster.exec('mkdir -p ${folder} && printf old > ${folder}/widget.js');
    return cluster.run((await import('./stale/work.mjs')).work);`);
  assert.deepEqual(result, ['sent', 'sent']);
});

test('on a shared disk, later executors see what a call has done to a sent script', async () => {
  project.write({
    '../shared/client/widget.js': 'yesterday',
    '../shared/work.mjs': `${START} export const work = (step) => {
      if (step === 'write') fs.writeFileSync(script, 'today');
      if (step === 'remove') fs.rmSync(script);
      return fs.existsSync(script) && read(script);
    };`,
  });

  const { result } = await program(`const { work } = await import('../shared/work.mjs'), all = [];
    for (const step of ['write', 'read', 'remove', 'test']) all.push(await cluster.run(work, step, { env: { STEP: step } }));
    return all;`);
  assert.deepEqual(result, ['today', 'today', false, false]);
});

test('the error of a shell that cannot follow a path names the option files', { skip }, async () => {
  project.write({
    'shell/client/widget.js': '',
    'shell/client/data/a': '',
    'shell/work.mjs': `${START} export const work = (end) => String(execSync(\`cd \${folder}\${end} && ls\`, { stdio: 'pipe' }));`,
  });

  const { result } = await program(`const { work } = await import('./shell/work.mjs');
    const attempt = (...given) => cluster.run(work, ...given).catch(({ message }) => /option "files"/.test(message));
    return [await attempt('/data'), await attempt('/nowhere'), await attempt('/data', { files: ['shell/client'] }), await attempt('')];`);
  assert.deepEqual(result, [true, false, 'a\n', true]);
});

test('a linked package gets its private key only by the option files, which its error names', async () => {
  const reader =
    "require.resolve('./package.json'); exports.size = () => require('fs').readFileSync(__dirname + '/key').length;";
  for (const name of ['signer', 'late-signer']) {
    project.write({
      [`${name}/package.json`]: JSON.stringify({ name }),
      [`${name}/index.js`]: reader,
      [`${name}/key`]: '-----BEGIN PRIVATE KEY-----\nAAAA',
    });
    symlinkSync(`../${name}`, join(project.directory, 'node_modules', name));
  }
  project.write({
    'signs.cjs': "const signer = require('signer'); exports.work = (name) => (name ? require(name) : signer).size();",
  });

  const { result } = await program(`const { work } = (await import('./signs.cjs')).default, all = [];
    for (const name of ['', 'late-signer']) {
      all.push(await cluster.run(work, name, { files: [(name || 'signer') + '/key'] }));
      all.push(await cluster.run(work, name).catch(({ message }) => /signer\\/key, .* the option "files"/.test(message)));
    }
    return all;`);
  assert.deepEqual(result, [32, true, 32, true]);

  project.write({ 'signs.mjs': moduleText('run: () => signer.size(),', "import signer from 'signer';") });
  for (const withDriver of [[], ['--retries', '1']]) {
    const { stdout, stderr } = await project.mete('run', ...withDriver, '--file', 'signer/key', './signs.mjs');
    assert.match(stdout, /^32$/m, stderr);
  }
});

test('private keys of a linked package stay at home whatever their names, but code and texts about keys travel', async () => {
  const header = '-----BEGIN PRIVATE KEY-----';
  const key = `${header}\nSTAYS/AT/HOME\n-----END PRIVATE KEY-----\n`;
  project.write({
    'keys/package.json': '{ "name": "keys" }',
    'keys/index.js': `require.resolve('./package.json'); exports.header = '${header}\\nAAAA';
      exports.names = () => String(require('child_process').execSync('LC_ALL=C ls', { cwd: __dirname }));`,
    'keys/README.md': `Keys begin with ${header}\n...`,
    'keys/deploy_key': key.replaceAll('PRIVATE', 'OPENSSH PRIVATE'),
    'keys/service-account.json': JSON.stringify({ private_key: key }),
    'keys/values.yaml': `key: |\n  ${key.replaceAll('\n', '\r\n  ')}`,
    'keys/putty': 'PuTTY-User-Key-File-3: ssh-rsa\nSTAYS/AT/HOME',
    'uses-keys.mjs': "import keys from 'keys'; export const work = () => keys.names();",
  });
  symlinkSync('../keys', join(project.directory, 'node_modules/keys'));

  const { result } = await program("return cluster.run((await import('./uses-keys.mjs')).work);");
  assert.deepEqual(result, 'README.md\nindex.js\npackage.json\n');

  const options = { cwd: project.ground.directory, encoding: 'utf8' } as const;
  const found = execFileSync('grep', ['-rls', '-D', 'skip', 'STAYS/AT/HOME', '.'], options);
  assert.doesNotMatch(found, /^\.\/(?!project\/)/m);
});
