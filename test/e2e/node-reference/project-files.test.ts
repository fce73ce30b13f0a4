/** Code that reads, tests for or lists a path of its caller's project gets the caller's version, or fails. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { after, before, test } from 'node:test';
import { canHide, moduleText, type Project } from '../project.js';
import { assertEqual, assertNeeds, compare, openComparison } from './comparison.js';

const skip = !canHide && 'hiding the project from the agent needs root and unshare';
const KEY = '-----BEGIN PRIVATE KEY-----\\nSTAYS/AT/HOME';

const START = `import fs from 'node:fs'; import { once } from 'node:events'; import { createRequire } from 'node:module';
  import { dirname, join, resolve } from 'node:path'; import { fileURLToPath } from 'node:url';
  const here = dirname(fileURLToPath(import.meta.url)), read = (path) => fs.readFileSync(path, 'utf8');
  const caught = async (step) => { try { return await step(); } catch { return 'default'; } };`;

/** Each is changed by one function. */
const CHANGED = ['append', 'flag', 'stream', 'open', 'number', 'exclusive', 'truncate', 'rename', 'chmod', 'replace'];

const FILES = {
  'package.json': '{ "version": "1.2.3" }',
  '.meteignore': '*.log\n.env\n/node_modules/mete',
  '.toolrc': 'settings',
  '.browserslistrc': 'ie 10',
  '.env.local': 'TOKEN=STAYS/AT/HOME',
  'README.md': 'UNUSED-TEXT',
  'run.log': 'ignored',
  'data/a.csv': '5',
  'data/deep/b.csv': '7',
  'data/skipped.log': '',
  'out/former.txt': '',
  'config/local.js': 'module.exports = 1;',
  'config/other.mjs': 'export default 1;',
  'use/beside.txt': 'beside',
  '.history': 'first',
  ...Object.fromEntries(CHANGED.map((name) => [`changed/${name}`, 'first'])),
  'moved/inner.txt': 'first',
  ...Object.fromEntries(
    ['a', 'b', 'c', 'd', 'e', 'list/a', 'list/b', 'tree/deep/a', 'full/a'].map((name) => [`old/${name}`, '']),
  ),
  'use/tests.cjs': `const { parentPort, workerData } = require('worker_threads');
    parentPort.postMessage(workerData.map((path) => require('fs').existsSync(path)));`,
  'use/looks.cjs': `let text = 'default'; try { text = require('fs').readFileSync('data/a.csv', 'utf8'); } catch {}
    const { parentPort } = require('worker_threads');
    parentPort ? parentPort.postMessage(text) : process.send(text, () => process.disconnect());`,
  'use/lists.cjs': `require('worker_threads').parentPort.postMessage(require('fs').readdirSync(__dirname).includes('beside.txt'));`,
};

/** The bodies of functions that give Node's result although nothing is sent. */
const EQUAL: Record<string, string> = {
  tests: `return ['data', 'data/a.csv', 'data/c.csv', here, join(here, 'beside.txt'), join(here, '../nothing'), '.env.local']
    .map((path) => fs.existsSync(path));`,
  stats: `const file = join(here, 'beside.txt'), found = await fs.promises.stat(file);
    return [found.isFile(), found.size, found.mtimeMs, fs.lstatSync(here).isDirectory(), fs.realpathSync(file),
      String(fs.statSync(file, { bigint: true }).size), await caught(() => fs.promises.access('data/a.csv'))];`,
  lists: `const folder = join(here, '../data/deep'), names = [];
    for await (const one of await fs.promises.opendir(folder)) names.push(one.name);
    return [names, fs.readdirSync('config'), await fs.promises.readdir(folder), String(fs.readdirSync(folder, 'buffer')),
      await new Promise((done) => fs.readdir(folder, (_, all) => done(all))),
      fs.readdirSync(folder, { withFileTypes: true }).map((one) => [one.name, one.parentPath ?? one.path, one.isFile()])];`,
  globs: "return fs.readdirSync('.', { recursive: true }).filter((name) => /^data.*csv$/.test(name));",
  'node-globs': `const all = fs.globSync?.(['data/**/*.csv', join(here, '*.txt')]) ?? [];
    for await (const name of fs.promises.glob?.('config/*') ?? []) all.push(name);
    return all.sort();`,
  settings: `return [read('.toolrc'), await fs.promises.readFile(join(here, '../.toolrc'), 'utf8'), read('package.json'),
    createRequire(import.meta.url)(resolve('package.json')).version];`,
  searches: `const found = [];
    for (const start of [here, process.cwd()]) {
      for (let folder = start; folder !== dirname(folder); folder = dirname(folder)) {
        found.push(...['.absentrc', 'absent.config.js'].filter((name) => fs.existsSync(join(folder, name))));
        found.push(...fs.readdirSync(folder).filter((name) => name === '.toolrc'));
      }
    }
    return found;`,
  'thread-lists': `const { Worker } = await import('node:worker_threads');
    return once(new Worker(new URL('./lists.cjs', import.meta.url)), 'message');`,
  writes: `if (!fs.existsSync('out')) fs.mkdirSync('out');
    fs.writeFileSync('out/new.txt', 'new'); const all = fs.readdirSync('out');
    fs.rmSync('out', { recursive: true }); const isLeft = fs.existsSync('out/former.txt');
    fs.mkdirSync('out'); fs.writeFileSync('out/last.txt', '');
    return [all, isLeft, fs.readdirSync('out')];`,
  removals: `if (fs.existsSync('old/a')) fs.unlinkSync('old/a');
    fs.rmSync('old/b'); await fs.promises.access('old/c'); await fs.promises.unlink('old/c');
    await fs.promises.rm('old/d'); await fs.promises.rm('old/tree', { recursive: true });
    for (const name of fs.readdirSync('old/list')) fs.unlinkSync(join('old/list', name));
    fs.rmdirSync('old/list');
    const failing = [['unlink', 'a'], ['unlink', 'none'], ['unlink', 'full'], ['rm', 'full'], ['rmdir', 'full']];
    const codes = await Promise.all(failing.map(([name, path]) => fs.promises[name]('old/' + path).catch(({ code }) => code)));
    const { Worker } = await import('node:worker_threads'), workerData = ['old/a', 'old/e', 'old/tree/deep/a', 'old/list'];
    const [inThread] = await once(new Worker(new URL('./tests.cjs', import.meta.url), { workerData }), 'message');
    return [codes, inThread, fs.readdirSync('old', { recursive: true }).sort()];`,
  changes: `fs.appendFileSync('.history', ' second'); fs.renameSync('.history', '.former');
    fs.appendFileSync('new.txt', 'one'); fs.appendFileSync('new.txt', ' two');
    fs.mkdirSync('changed', { recursive: true }); fs.appendFileSync('changed/replace', 'last', { flag: 'w' });
    return ['.former', 'new.txt', 'changed/replace'].map(read);`,
};

/** A function that changes a file with `step`, and returns it. */
function changing(name: string, step: string): readonly [body: string, path: string] {
  const start = `const path = 'changed/${name}'; fs.mkdirSync('changed', { recursive: true });`;
  return [`${start} await caught(async () => ${step}); return caught(() => read(path));`, `changed/${name}`];
}

/** The bodies of functions that catch the error for a file, and that file. */
const NEEDS: Record<string, readonly [body: string, path: string]> = {
  relative: ["return caught(() => read('data/a.csv'));", 'data/a.csv'],
  beside: ["return caught(() => fs.promises.readFile(join(here, 'beside.txt'), 'utf8'));", 'use/beside.txt'],
  stream: [
    "return caught(async () => String(await fs.createReadStream(resolve('data/a.csv')).toArray()));",
    'data/a.csv',
  ],
  loading: ["return early; }; const early = await caught(() => read('data/a.csv')); {", 'data/a.csv'],
  tree: [
    "return caught(() => (fs.cpSync('data/deep', 'copy', { recursive: true }), read('copy/b.csv')));",
    'data/deep/b.csv',
  ],
  required: ["return caught(() => createRequire(import.meta.url)(resolve('config', 'local')));", 'config/local.js'],
  imported: ["return caught(async () => (await import(resolve('config', 'other.mjs'))).default);", 'config/other.mjs'],
  thread: [
    `const { Worker } = await import('node:worker_threads');
    return once(new Worker(new URL('./looks.cjs', import.meta.url), { env: {} }), 'message');`,
    'data/a.csv',
  ],
  fork: [
    `const { fork } = await import('node:child_process');
    return (await once(fork(new URL('./looks.cjs', import.meta.url), { env: {} }), 'message'))[0];`,
    'data/a.csv',
  ],
  program: [
    `const { execSync } = await import('node:child_process');
    if (!fs.existsSync('data/deep')) execSync('mkdir -p data/deep; echo 7 > data/deep/b.csv');
    return String(execSync('cat data/deep/* | wc -c')).trim();`,
    'data/deep',
  ],
  credentials: ["return caught(() => read('.env.local'));", '.env.local'],
};

/** The same for functions that change what a file has. */
const CHANGES: typeof NEEDS = {
  append: changing('append', "fs.appendFileSync(path, '!')"),
  flag: changing('flag', "fs.promises.writeFile(path, '!', { flag: 'a' })"),
  'append-stream': changing('stream', "once(fs.createWriteStream(path, { flags: 'a' }).end('!'), 'close')"),
  open: changing('open', "fs.closeSync(fs.openSync(path, 'a+'))"),
  number: changing('number', 'fs.closeSync(fs.openSync(path, fs.constants.O_RDWR | fs.constants.O_CREAT))'),
  exclusive: changing('exclusive', "fs.writeFileSync(path, '!', { flag: 'wx' })"),
  truncate: ["return caught(() => fs.truncateSync('changed/truncate', 2) ?? 'cut');", 'changed/truncate'],
  chmod: ["return caught(() => fs.chmodSync('changed/chmod', 0o600) ?? 'changed');", 'changed/chmod'],
  rename: changing('rename', "fs.renameSync(path, 'renamed')"),
  sqlite: [
    `const { DatabaseSync } = await import('node:sqlite');
    return new DatabaseSync('shop.db').prepare('SELECT count(*) AS tables FROM sqlite_schema').get().tables;`,
    'shop.db',
  ],
  'sqlite-uri': [
    `const { DatabaseSync } = await import('node:sqlite');
    return ['file::memory:', 'file:README.md?mode=memory', 'file:sh%6Fp.db', 'file:' + join(here, '../shop.db?mode=ro')]
      .map((uri) => new DatabaseSync(uri).prepare('SELECT count(*) AS tables FROM sqlite_schema').get().tables);`,
    'shop.db',
  ],
  // It comes last, since the reference removes a folder that each call sends.
  'rename-folder': ["fs.renameSync('moved', 'moved-away'); return fs.readdirSync('moved-away');", 'moved/inner.txt'],
};

let project: Project;
before(async () => {
  project = await openComparison();
  project.linkMete(process.env['METE_RELEASE']);
  project.write(FILES);
});
after(() => project.ground.close());

function writeWork(name: string, body: string): string {
  project.write({ [`use/${name}.mjs`]: `${START} export const work = async (argument) => { ${body} };` });
  return `use/${name}.mjs`;
}

/** The path under which the agent has a file of the project. */
function onAgent(name: string): string {
  return `/proc/${project.cluster.agents[0]!.running.pid}/root${project.directory}/${name}`;
}

/** Writes files that only the agent sees. */
function writeOnAgent(files: Record<string, string>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(onAgent(name)), { recursive: true });
    writeFileSync(onAgent(name), text);
  }
}

/** Runs a program in which `call` gives the result of a function, or the message of its error. */
async function program(file: string, body: string) {
  project.write({
    'program.mjs': `import fs from 'node:fs'; import { resolve } from 'node:path'; import { connect } from 'mete';
      import { work } from './${file}';
      const cluster = await connect(), call = (...given) => cluster.run(work, ...given).catch(({ message }) => message);
      console.log(JSON.stringify(await (async () => { ${body} })().finally(() => cluster.close())));`,
  });

  const { code, stdout, stderr } = await project.node('program.mjs');
  assert.equal(code, 0, stderr);
  assert.equal(stderr, '');
  return JSON.parse(stdout);
}

function assertStaysAtHome(text: string): void {
  const options = { cwd: project.ground.directory, encoding: 'utf8' } as const;
  assert.equal(spawnSync('grep', ['-rls', '-D', 'skip', '--exclude-dir=project', text, '.'], options).stdout, '');
}

test('tests, listings, settings and private writes give the result of Node', { skip }, async (t) => {
  const files = Object.entries(EQUAL).map(([name, body]) => writeWork(name, body));
  for (const [file, compared] of Object.entries(await compare(project, files))) {
    await t.test(file, () => assertEqual(compared));
  }
  assertStaysAtHome('UNUSED-TEXT');
});

test(
  'a read of a file that was not sent fails although the code catches it, and the whole project is a fix',
  { skip },
  async (t) => {
    const files = Object.entries(NEEDS).map(([name, [body]]) => writeWork(name, body));
    const unsent = await compare(project, files);
    assertStaysAtHome('STAYS/AT/HOME');

    project.write({ '.env.local': 'TOKEN=sent' });
    const sent = await compare(project, files, { files: ['.', '.env.local'] });
    for (const [i, [, path]] of Object.values(NEEDS).entries()) {
      await t.test(files[i], () => {
        assertNeeds(unsent[files[i]!]!, join(project.directory, path));
        assertEqual(sent[files[i]!]!);
      });
    }
  },
);

test('a change of a file that was not sent fails, and does not start with an empty file', { skip }, async (t) => {
  const files = Object.entries(CHANGES).map(([name, [body]]) => writeWork(name, body));
  const restore = (): void => {
    for (const name of ['moved-away', 'shop.db'])
      rmSync(join(project.directory, name), { recursive: true, force: true });
    project.write(Object.fromEntries(Object.entries(FILES).filter(([name]) => /^(changed|moved)\//.test(name))));

    const database = new DatabaseSync(join(project.directory, 'shop.db'));
    database.exec('CREATE TABLE orders (id)');
    database.close();
  };

  restore();
  const unsent = await compare(project, files);
  restore();
  const sent = await compare(project, files, { files: ['changed', 'moved', 'shop.db'] });

  for (const [i, [, path]] of Object.values(CHANGES).entries()) {
    await t.test(files[i], () => {
      assertNeeds(unsent[files[i]!]!, join(project.directory, path));
      assertEqual(sent[files[i]!]!);
    });
  }
});

test('an append by an absolute path continues the sent file, and never an outdated one', { skip }, async () => {
  project.write({ 'notes/absent': 'new', 'notes/old': 'new' });
  writeOnAgent({ 'notes/old': 'old' });
  utimesSync(onAgent('notes/old'), 1, 1);

  const file = writeWork('notes', "fs.appendFileSync(argument, '!'); return read(argument);");
  const [absent, old] = await program(
    file,
    "const on = (name) => call(resolve('notes', name), { files: ['notes'] }); return [await on('absent'), await on('old')];",
  );
  assert.equal(absent, 'new!');
  assert.match(old, /notes\/old, of which its agent has another version/);
});

test('a write into a folder that only the caller has names the fixes', { skip }, async () => {
  const file = writeWork(
    'beside-write',
    "const out = join(here, '../out'); if (!fs.existsSync(out)) fs.mkdirSync(out); fs.writeFileSync(out + '/new', '');",
  );
  assert.match(await program(file, 'return call();'), /\/out, a folder that its agent lacks.*\.meteignore/);
});

test('a repeated call does not take the empty stand-in of a folder for that folder', { skip }, async () => {
  const file = writeWork('program-twice', NEEDS['program']![0]);
  for (const message of await program(file, 'return [await call(), await call()];')) {
    assert.match(message, /data\/deep, which was not sent/);
  }
});

test('a program that gets the names of a listing does not miss their files silently', { skip }, async () => {
  const file = writeWork(
    'list-program',
    `const { spawnSync } = await import('node:child_process');
    return fs.readdirSync('config').map((name) => String(spawnSync('cat', ['config/' + name]).stdout));`,
  );
  const [none, part, whole] = await program(
    file,
    "return [await call(), await call(0, { files: ['config/local.js'] }), await call(0, { files: ['config'] })];",
  );

  assert.match(none, /config\/\w+\.m?js, which was not sent/);
  assert.match(part, /config\/other\.mjs, which was not sent/);
  assert.deepEqual(whole, [FILES['config/local.js'], FILES['config/other.mjs']]);
});

test('a call lists the folder of a sent script, and then runs that script', { skip }, async () => {
  project.write({ 'use/client/widget.cjs': "console.log('widget');" });
  const file = writeWork(
    'list-script',
    `const script = fileURLToPath(new URL('./client/widget.cjs', import.meta.url));
    const names = fs.readdirSync(dirname(script)), { execFileSync } = await import('node:child_process');
    return [names, String(execFileSync(process.execPath, [script]))];`,
  );
  assert.deepEqual(await program(file, 'return call();'), [['widget.cjs'], 'widget\n']);
});

test('a program that gets the folder of a sent script finds all its files, or the call fails', { skip }, async () => {
  project.write({ 'use/whole/a.cjs': '// a', 'use/part/s.js': '// s', 'use/part/unsent.txt': '' });
  const file = writeWork(
    'pass-folder',
    `const scripts = [new URL('./whole/a.cjs', import.meta.url), new URL('./part/s.js', import.meta.url)];
    const [at, way] = argument, folder = dirname(fileURLToPath(scripts[at]));
    const { execSync, spawnSync } = await import('node:child_process');
    if (way === 'argument') return String(spawnSync('ls', [folder]).stdout);
    return String(way === 'pattern' ? execSync('basename -a ' + folder + '/*; true') : execSync('ls', { cwd: folder }));`,
  );
  const results = await program(
    file,
    `const all = [];
    for (const options of [{}, { files: ['README.md'] }])
      for (const way of ['argument', 'pattern', 'cwd']) all.push([await call([0, way], options), await call([1, way], options)]);
    return all;`,
  );

  assert.equal(results.length, 6);
  for (const [whole, part] of results) {
    assert.equal(whole, 'a.cjs\n');
    assert.match(part, /part\/unsent\.txt, which was not sent/);
  }
});

test('a program that names a sent script may work in its partly sent folder', { skip }, async () => {
  project.write({ 'use/tools/hello.cjs': '// hello', 'use/tools/unsent.txt': '' });
  const file = writeWork(
    'enter-folder',
    `const folder = dirname(fileURLToPath(new URL('./tools/hello.cjs', import.meta.url)));
    const { execSync } = await import('node:child_process');
    return [execSync('cat hello.cjs', { cwd: folder }), execSync('cd ' + folder + ' && cat hello.cjs')].join();`,
  );
  const results = await program(file, "return [await call(), await call(0, { files: ['README.md'] })];");

  assert.deepEqual(results, ['// hello,// hello', '// hello,// hello']);
});

test('a caller without a home directory runs functions', { skip }, async () => {
  const body = `const os = (await import('node:os')).default;
    os.homedir = () => { throw new Error('uv_os_homedir returned ENOENT'); };
    (await import('node:module')).syncBuiltinESMExports();
    return call();`;
  assert.equal(await program(writeWork('homeless', "return fs.existsSync('data');"), body), true);
});

test('a sent file with the name of a log is listed', { skip }, async (t) => {
  project.write({ stdout: 'mine' });
  t.after(() => rmSync(join(project.directory, 'stdout')));

  const file = writeWork('log-name', "return [fs.readdirSync('.').includes('stdout'), read('stdout')];");
  assert.deepEqual(await program(file, "return call(0, { files: ['stdout'] });"), [true, 'mine']);
});

test('a call does without what is ignored, and lists none of the files of mete', { skip }, async () => {
  const file = writeWork(
    'ignored',
    "return [await caught(() => read('run.log')), fs.readdirSync('data'), fs.readdirSync('.').filter((name) => /^std|mete-|log/.test(name))];",
  );
  const expected = ['default', ['a.csv', 'deep'], []];
  assert.deepEqual(await program(file, "return [await call(), await call(0, { files: ['.', '.env.local'] })];"), [
    expected,
    expected,
  ]);
});

test(
  'each call sees the edits before it, and a fault is not forgotten by a module that has caught it',
  { skip },
  async () => {
    const file = writeWork(
      'again',
      "return argument ? (globalThis.kept ??= await caught(() => read('late'))) : [fs.existsSync('late'), read('.toolrc')];",
    );
    const [first, second, ...faults] = await program(
      file,
      `const first = await call(); fs.writeFileSync('late', ''); fs.writeFileSync('.toolrc', 'edited');
    return [first, await call(), await call(true), await call(true)];`,
    );
    assert.deepEqual(
      [first, second],
      [
        [false, 'settings'],
        [true, 'edited'],
      ],
    );
    for (const fault of faults) assert.match(fault, /^FILE_NOT_SENT: call "work": .*project\/late, /);
  },
);

test(
  'an outdated file of an agent is never read, but an equal one is, and so is one that calls have written',
  { skip },
  async () => {
    project.write({ 'clone/old': 'new', 'clone/same': 'same', 'clone/output': 'former', 'clone/added': '' });
    writeOnAgent({ 'clone/old': 'old', 'clone/same': 'same', 'clone/deleted': 'old', 'clone/own.log': 'own' });
    for (const path of [onAgent('clone/old'), join(project.directory, 'clone/old')]) utimesSync(path, 1, 1);

    const file = writeWork(
      'clone',
      `const [step, path] = argument;
    return step === 'write' ? fs.writeFileSync(path, 'written') : step === 'list' ? fs.readdirSync(path) : caught(() => read(path));`,
    );
    const [old, deleted, ...rest] = await program(
      file,
      `const on = (step, name, options) => call([step, resolve('clone', name)], options);
    return [await on('read', 'old'), await on('read', 'deleted'), await on('read', 'same'), await on('read', 'own.log'),
      await on('read', 'old', { files: ['clone'] }), await on('read', 'old', { files: [resolve('clone/old')] }),
      await on('write', 'output'), await on('read', 'output'), await on('list', '.'), await on('list', '.', { files: ['clone'] })];`,
    );
    assert.match(old, /clone\/old, of which its agent has another version; send it/);
    assert.match(deleted, /clone\/deleted, which only its agent has/);

    const listed = ['added', 'old', 'output', 'own.log', 'same'];
    assert.deepEqual(rest, ['same', 'own', 'new', 'new', null, 'written', listed, listed]);
  },
);

test('a write beside a sent script fails if the agent lacks the folder, also in that script', { skip }, async () => {
  project.write({ 'use/saves.cjs': "require('fs').writeFileSync(__dirname + '/report', '');" });
  const file = writeWork(
    'saves',
    `const script = new URL('./saves.cjs', import.meta.url), { Worker } = await import('node:worker_threads');
    return argument ? once(new Worker(script), 'exit') : fs.writeFileSync(join(here, 'report'), '');`,
  );
  for (const message of await program(file, 'return [await call(false), await call(true)];')) {
    assert.match(message, /^ENOENT.*project\/use\/report/);
  }
});

test('a relative path that leaves the project fails, unless it is sent or the caller lacks it', async () => {
  project.write({ '../tables/.rates': '19' });
  const file = writeWork('beyond', 'return caught(() => read(argument));');
  const [unsent, ...rest] = await program(
    file,
    `return [await call('../tables/.rates'), await call('../tables/.rates', { files: ['../tables'] }),
      await call('../tables/none')];`,
  );
  assert.match(unsent, /^FILE_NOT_SENT: .*tables\/\.rates, /);
  assert.deepEqual(rest, ['19', 'default']);
});

test('the project of a function counts also if the program works in another directory', { skip }, async () => {
  project.write({
    '../elsewhere/empty': '',
    'absolute.mjs': "import fs from 'node:fs'; export const work = (path) => fs.existsSync(path);",
  });
  const body = "const path = resolve('data/a.csv'); process.chdir('../elsewhere'); return call(path);";
  assert.equal(await program('absolute.mjs', body), true);
});

test('calls read and write a shared folder at the same time', async () => {
  project.write({
    '../shared/count-0': '0',
    '../shared/work.mjs': `${START} export const work = (i) => {
      const all = fs.readdirSync(here), path = join(here, 'count-' + i), was = fs.existsSync(path) && read(path);
      fs.writeFileSync(path, 'new'); fs.rmSync(path);
      return all.includes('work.mjs') && was;
    };`,
  });

  const results = await program(
    '../shared/work.mjs',
    'return Promise.all(Array.from({ length: 200 }, (_, i) => call(i)));',
  );
  assert.deepEqual(results, ['0', ...Array(199).fill(false)]);
});

test(
  'a computed path bundles no credentials, and loading them fails although the code catches it',
  { skip },
  async () => {
    project.write({
      'stages/development.json': '1',
      'stages/production.json': `"${KEY}"`,
      'stage.cjs': `exports.work = (name) => { try { return require(\`./stages/\${name}.json\`); } catch { return 0; } };`,
    });

    const [development, production] = await program(
      'stage.cjs',
      "return [await call('development'), await call('production')];",
    );
    assert.equal(development, 1);
    assert.match(production, /^FILE_NOT_SENT: .*stages\/production\.json, /);
    assertStaysAtHome('STAYS/AT/HOME');
  },
);

test('a linked package fails if it catches the error for its credentials', { skip }, async () => {
  project.write({
    'linked/package.json': '{ "name": "linked" }',
    'linked/.env.local': 'STAYS/AT/HOME',
    'linked/index.js': `require.resolve('./package.json');
      exports.work = () => { try { return require('fs').readFileSync(__dirname + '/.env.local', 'utf8'); } catch { return ''; } };`,
    'uses-linked.cjs': "const linked = require('linked'); exports.work = () => linked.work();",
  });
  symlinkSync('../linked', join(project.directory, 'node_modules/linked'));

  assert.match(await program('uses-linked.cjs', 'return call();'), /^FILE_NOT_SENT: .*linked\/\.env\.local, /);
  assertStaysAtHome('STAYS/AT/HOME');
});

test('the rule holds for a module, and for all parts of one with a driver', { skip }, async () => {
  const needs = /FILE_NOT_SENT: .*data\/a\.csv, which was not sent; send it with --file .*\.meteignore/;
  const run = (part: string, ...flags: string[]) => {
    const looks =
      "async () => [fs.readdirSync('data'), fs.existsSync('data/c.csv'), await caught(() => read('run.log')), read('.browserslistrc')]";
    const parts = `run: ${looks}, ${part}: async (first) => [...(first || []), await caught(() => read('data/a.csv'))],`;
    project.write({ 'mine.mjs': moduleText(parts.replace(/^run:.*, run:/, 'run:'), START) });
    return project.mete('run', '--max-attempts', '1', ...flags, './mine.mjs');
  };

  for (const [part, ...flags] of [['run'], ['run', '--retries', '0'], ['finish', '--retries', '0']]) {
    const { code, stderr } = await run(part!, ...flags);
    assert.notEqual(code, 0);
    assert.match(stderr.replace(/\s+/g, ' '), needs);
  }

  const { stdout, stderr } = await run('finish', '--retries', '0', '--file', 'data/a.csv');
  assert.equal(stdout.trim(), JSON.stringify([['a.csv', 'deep'], false, 'default', 'ie 10', '5']), stderr);
});
