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
  writes: `fs.writeFileSync(script, 'new'); await fs.promises.appendFile(script, '!');
    await new Promise((done) => fs.createWriteStream(script, { flags: 'a' }).end('?', done));
    return [read(script), fs.statSync(script).size];`,
  creates: `fs.writeFileSync(join(folder, 'b.cjs'), 'module.exports = 7'); fs.mkdirSync(join(folder, 'sub'));
    fs.copyFileSync(script, join(folder, 'sub/c'));
    return [fs.readdirSync(folder, { recursive: true }).sort(), read(join(folder, 'sub/c')), (await import(join(folder, 'b.cjs'))).default];`,
  replaces: `fs.mkdirSync(folder, { recursive: true }); fs.writeFileSync(script + '.tmp', 'new'); fs.renameSync(script + '.tmp', script);
    return [read(script), fs.readdirSync(folder)];`,
  removes: `fs.unlinkSync(script); const left = [fs.existsSync(script), fs.readdirSync(folder)];
    fs.mkdirSync(join(folder, 'a/b'), { recursive: true }); fs.rmSync(folder, { recursive: true });
    return [left, fs.existsSync(folder)];`,
  'checks-first': `if (!fs.existsSync(folder)) fs.mkdirSync(folder, { recursive: true });
    fs.accessSync(folder, fs.constants.W_OK); fs.writeFileSync(join(folder, 'in'), 'x');
    return String(execSync(\`cat \${folder}/in\`));`,
  'feeds-script': `fs.writeFileSync(script, 'import("fs").then((fs) => console.log(fs.readFileSync(process.argv[2], "utf8")))');
    fs.writeFileSync(join(folder, 'an input'), 'x');
    return String(execFileSync(process.execPath, [script, join(folder, 'an input')]));`,
  'shell-writes': `execSync(\`echo a >\${folder}/../a; mkdir -p \${folder}/b/c && echo d > \${folder}/b/c/d\`);
    return [read(join(folder, '../a')), read(join(folder, 'b/c/d'))];`,
  'gzip-reads': `fs.mkdirSync(join(folder, 'out')); fs.writeFileSync(join(folder, 'out/a'), 'x');
    execFileSync('gzip', [join(folder, 'out/a')]); return fs.readdirSync(join(folder, 'out'));`,
  'keeps-other-paths': `return String(execFileSync('echo', [join(folder, '../../elsewhere')]));`,
  opens: `fs.mkdirSync(join(folder, 'out'), { recursive: true }); const names = [], opened = fs.opendirSync(folder);
    for (let one; (one = opened.readSync()); ) names.push(one.name);
    opened.closeSync();
    for await (const one of await fs.promises.opendir(folder)) names.push(join(one.parentPath ?? one.path, one.name));
    return names.sort();`,
  copies: `fs.mkdirSync(join(folder, 'out'), { recursive: true }); const [a, b] = ['a', 'b'].map((one) => join(folder, '..', one));
    fs.cpSync(folder, a, { recursive: true }); await fs.promises.cp(folder, b, { recursive: true });
    fs.writeFileSync(script, 'new'); fs.cpSync(folder, a, { recursive: true });
    return [a, b].map((one) => [fs.readdirSync(one), read(join(one, 'widget.js'))]);`,
  'hands-on': `fs.mkdirSync(join(folder, 'out'), { recursive: true }); execSync(\`echo a > \${folder}/out/a\`);
    return [read(join(folder, 'out/a')), fs.readdirSync(folder)];`,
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

test('an agent with an old script uses the sent one, and keeps its other files', { skip }, async () => {
  project.write({
    'image/client/widget.js': 'sent',
    'image/work.mjs': `${START} export const work = () => [read(script), read(join(folder, 'data')), fs.readdirSync(folder)];`,
  });

  const folder = join(project.directory, 'image/client');
  const { result } = await program(`
    await cluster.exec('mkdir -p ${folder} && cd ${folder} && printf old > widget.js && printf data > data');
    return cluster.run((await import('./image/work.mjs')).work);`);
  assert.deepEqual(result, ['sent', 'data', ['data', 'widget.js']]);
});

test('code that reads an old data file of its agent gets one warning, and none for its output', { skip }, async () => {
  project.write({
    'data/package.json': '{}',
    'data/old': 'new',
    'data/same': 'same',
    'data/output': 'former',
    'data/src/work.mjs': `import { readFileSync, writeFileSync } from 'node:fs';
      const at = (name) => new URL('../' + name, import.meta.url);
      export const work = async () => {
        writeFileSync(at('output'), 'written');
        await new Promise((done) => setTimeout(done, 20));
        return ['old', 'same', 'own', 'output'].map((name) => readFileSync(at(name), 'utf8'));
      };`,
  });

  const folder = join(project.directory, 'data');
  const { result, stderr } = await program(`const { work } = await import('./data/src/work.mjs');
    await cluster.exec('mkdir -p ${folder}/src && cd ${folder} && touch package.json && for a in old same own; do printf $a > $a; done');
    await cluster.run(work);
    return cluster.run(work, 0, { env: { A: 'b' } });`);
  assert.deepEqual(result, ['old', 'same', 'own', 'written']);
  assert.equal(stderr.match(/differs from yours/g)?.length, 1);
  assert.match(stderr, /data\/old, .*option "files"/);
});

test('the error of a program that misses a written copy names the option files', { skip }, async () => {
  project.write({
    'hidden/client/widget.js': '',
    'hidden/work.mjs': `${START} export const work = () => {
      if (!fs.existsSync(folder)) fs.mkdirSync(folder, { recursive: true });
      fs.writeFileSync(join(folder, 'made'), 'x');
      return String(execSync('cat "$MADE"', { stdio: 'pipe', env: { ...process.env, MADE: join(folder, 'made') } }));
    };`,
  });

  const { result } = await program(`const { work } = await import('./hidden/work.mjs');
    const attempt = (options) => cluster.run(work, 0, options).catch(({ message }) => /option "files"/.test(message));
    return [await attempt(), await attempt({ files: ['hidden/client'] })];`);
  assert.deepEqual(result, [true, 'x']);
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
  assert.deepEqual(result, [true, false, 'a\n', 'widget.js\n']);
});

test('code that misses the .env of its caller gets one warning, until a fix is applied', async () => {
  project.write({
    '.env': 'CURRENCY=EUR\n',
    'settings.mjs': `import { existsSync } from 'node:fs';
      export const work = () => [existsSync('.env'), existsSync('.env.local')];`,
    'mine.mjs': moduleText('run: work,', "import { work } from './settings.mjs';"),
  });
  const start = "const { work } = await import('./settings.mjs');";
  const warnings = (stderr: string): string[] => stderr.match(/looks for .*/g) ?? [];

  const missed = await program(`${start} await cluster.run(work); return cluster.run(work, 0, { env: { A: 'b' } });`);
  assert.deepEqual(missed.result, [false, false]);
  assert.equal(warnings(missed.stderr).length, 1);
  assert.match(missed.stderr, /project\/\.env, .*option "env"/);

  const fixed = await program(`${start} await cluster.run(work, 0, { env: { CURRENCY: 'EUR' } });
    return cluster.run(work, 0, { files: ['.env'] });`);
  assert.deepEqual([fixed.result, warnings(fixed.stderr)], [[true, false], []]);

  assert.match((await project.mete('run', './mine.mjs')).stderr, /project\/\.env, [^]*--file/);
});

test('a thread of a call and a detached module get that warning, too', async () => {
  project.write({
    '.env': 'CURRENCY=EUR\n',
    'looks.cjs': "require('worker_threads').parentPort.postMessage(require('fs').existsSync('.env'));",
    'starts.mjs': `import { once } from 'node:events'; import { Worker } from 'node:worker_threads';
      export const work = () => once(new Worker(new URL('./looks.cjs', import.meta.url)), 'message');`,
    'detached.mjs': moduleText("run: () => existsSync('.env'),", "import { existsSync } from 'node:fs';"),
  });

  const { stderr } = await program("return cluster.run((await import('./starts.mjs')).work);");
  assert.match(stderr, /project\/\.env, .*option "env"/);

  assert.match((await project.mete('run', '-d', './detached.mjs')).stderr, /project\/\.env, [^]*--file/);
  assert.doesNotMatch((await project.mete('run', '-d', '--file', '.env', './detached.mjs')).stderr, /credentials/);
});

test('a call or module that blocks for a thread gets that warning, also if the thread has its own variables', async () => {
  project.write({
    '.env': 'CURRENCY=EUR\n',
    'wakes.cjs': `const { workerData: done } = require('worker_threads'); require('fs').existsSync('.env');
      Atomics.store(done, 0, 1); Atomics.notify(done, 0);`,
    'blocks.mjs': `import { Worker } from 'node:worker_threads';
      export function work() {
        const workerData = new Int32Array(new SharedArrayBuffer(4));
        new Worker(new URL('./wakes.cjs', import.meta.url), { workerData, env: {} });
        Atomics.wait(workerData, 0, 0);
      }`,
    'blocking.mjs': moduleText('run: work,', "import { work } from './blocks.mjs';"),
    'exiting.mjs': moduleText('run: () => (work(), process.exit(1)),', "import { work } from './blocks.mjs';"),
    'crashing.mjs': moduleText(
      "run: () => new Promise(() => setTimeout(() => (work(), JSON.parse('')))),",
      "import { work } from './blocks.mjs';",
    ),
  });

  const { stderr } = await program(
    "await cluster.run((await import('./blocks.mjs')).work); return console.error('result') ?? 0;",
  );
  assert.match(stderr, /project\/\.env, [^]*^result$/m);

  for (const module of ['./blocking.mjs', './exiting.mjs', './crashing.mjs']) {
    const ended = await project.mete('run', '--max-attempts', '1', module);
    assert.match(ended.stderr, /project\/\.env, [^]*--file/, module);
  }
});

test('a linked package gets its private key only by the option files, which its error names', async () => {
  const reader =
    "require.resolve('./package.json'); exports.size = () => require('fs').statSync(__dirname + '/key').size;";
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
      all.push(await cluster.run(work, name).catch(({ message }) => /signer\\/key with the option "files"/.test(message)));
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
      exports.names = () => require('fs').readdirSync(__dirname);`,
    'keys/README.md': `Keys begin with ${header}\n...`,
    'keys/deploy_key': key.replaceAll('PRIVATE', 'OPENSSH PRIVATE'),
    'keys/service-account.json': JSON.stringify({ private_key: key }),
    'keys/values.yaml': `key: |\n  ${key.replaceAll('\n', '\r\n  ')}`,
    'keys/putty': 'PuTTY-User-Key-File-3: ssh-rsa\nSTAYS/AT/HOME',
    'uses-keys.mjs': "import keys from 'keys'; export const work = () => keys.names();",
  });
  symlinkSync('../keys', join(project.directory, 'node_modules/keys'));

  const { result, stderr } = await program("return cluster.run((await import('./uses-keys.mjs')).work);");
  assert.deepEqual(result, ['README.md', 'index.js', 'package.json']);
  assert.equal(stderr.match(/is not sent/g)?.length, 4);

  const options = { cwd: project.ground.directory, encoding: 'utf8' } as const;
  const found = execFileSync('grep', ['-rls', '-D', 'skip', 'STAYS/AT/HOME', '.'], options);
  assert.doesNotMatch(found, /^\.\/(?!project\/)/m);
});
