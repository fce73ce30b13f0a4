/** Random trees travel through every entry point and back, and the same work behaves alike in each form. */
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { join, relative } from 'node:path';
import { after, before, test } from 'node:test';
import { nameOf, pathOf } from '../../src/base/file-names.js';
import fc from '../property.js';
import { moduleText, openProject, type Project } from './project.js';

let project: Project;
before(async () => {
  project = await openProject();
  project.linkMete();
});
after(() => project.ground.close());

/** The output of `mete`, or of another program, in a folder of the project. */
async function outputIn(folder: string, args: string[], program?: string): Promise<string> {
  const through = ['sh', '-c', 'cd "$0" && exec "$@"', join(project.directory, folder)];
  const ended = await project.ground.run(args, { env: { METE_MASTER: project.cluster.master }, through, program });
  assert.equal(ended.code, 0, ended.stderr);
  return ended.stdout;
}

const FORMS = { single: [], job: ['--count', '1'], detached: ['--detach'] };
type Form = keyof typeof FORMS;
let runs = 0;

async function runAs(form: Form, args: string[], folder = '.'): Promise<{ name: string; output: string }> {
  const name = `work-${++runs}-x`;
  const output = await outputIn(folder, ['run', '--name', name, ...FORMS[form], ...args]);
  if (form !== 'detached') return { name, output };

  await outputIn(folder, ['wait', name]);
  return { name, output: await outputIn(folder, ['logs', name]) };
}

async function inEachForm(check: (form: Form) => Promise<void>): Promise<void> {
  const checks = (Object.keys(FORMS) as Form[]).map(check);
  // After a failure, no job may outlast the test.
  await Promise.allSettled(checks);
  await Promise.all(checks);
}

const NAMES = ['01', 'stdout', 'a b', '-x', 'ü*', 'caf\udce9', 'caf\udce8', 'n'.repeat(120), 'secret'];
const entry = fc.record({
  parents: fc.array(fc.constantFrom(...NAMES), { maxLength: 3 }),
  name: fc.constantFrom(...NAMES),
  kind: fc.constantFrom('file', 'file', 'program', 'folder', 'link'),
  bytes: fc.constantFrom(0, 1, 512, 70_000, 700_000),
});
const trees = fc.array(entry, { minLength: 25, maxLength: 40 });

function plant(root: string, entries: typeof trees extends fc.Arbitrary<infer T> ? T : never): void {
  fs.mkdirSync(root, { recursive: true });
  fs.writeFileSync(join(root, 'package.json'), '{"name":"tree"}');
  fs.writeFileSync(join(root, 'index.js'), "module.exports = require('path').dirname(require.resolve('./index.js'));");

  for (const [i, { parents, name, kind, bytes }] of entries.entries()) {
    const folder = join(root, ...parents);
    const path = pathOf(join(folder, `${name}.${i}`));
    fs.mkdirSync(pathOf(folder), { recursive: true });
    if (kind === 'folder') fs.mkdirSync(path);
    else if (kind === 'link') fs.symlinkSync(relative(folder, join(root, 'index.js')), path);
    else fs.writeFileSync(path, Buffer.alloc(bytes, String(i)), { mode: kind === 'program' ? 0o755 : 0o644 });
  }
}

/** Scripts that describe the working directory: its files behind links, also its folders, and also its links. */
const FILES = 'find -L . -type f -exec cksum {} +; find -L . -type f -perm -100';
const FOLDERS = `${FILES}; find . -type d`;
const WHOLE = `${FOLDERS}; find . -type l -print -exec readlink {} \\;`;
const sorted = (script: string): string => `(${script}) | LC_ALL=C sort | cat -v`;
const describe = (cwd: string, script: string): string => String(execSync(sorted(script), { cwd }));

const CALLS = `import { connect } from 'mete'; import { inPackage } from './package.mjs';
  const [path, script, ofPackage] = process.argv.slice(2), options = { files: [path], cpus: 0.1 };
  const cluster = await connect();
  const shell = async (line) => String((await import('node:child_process')).execSync(line));
  const results = [(await cluster.exec(script, options)).stdout, await cluster.run(shell, script, options)];
  for await (const result of cluster.map(shell, [script], options)) results.push(result);
  console.log(JSON.stringify([...results, await cluster.run(inPackage, ofPackage)]));
  await cluster.close();`;
const PACKAGE = `import { execSync } from 'node:child_process'; import cwd from 'tree';
  export const inPackage = (line) => String(execSync(line, { cwd }));`;
const INPUTS = moduleText(
  `needs: { cpus: 0.1, memMb: 256 }, split: (all) => ({ units: 1, unit: 'items', piece: () => all }),
  run: (all, { read }) => all.map(({ index, path, bytes }) =>
    [path, createHash('sha256').update(Buffer.concat([...read(index, 0, bytes)])).digest('hex')]),`,
  "import { createHash } from 'node:crypto';",
);

/** The working directory, the path from there to `data/tree`, and its place in the sandbox. */
const PLACES = [
  ['.', 'data/tree', 'data/tree'],
  ['other', '../data/tree', 'tree'],
  ['data', 'ABSOLUTE', 'tree'],
] as const;

for (const [i, entries] of (await fc.sample(trees, { numRuns: PLACES.length })).entries()) {
  const [below, given, arrived] = PLACES[i]!;

  test(`a random tree arrives through every entry point, and comes back: ${given} in ${below}`, async () => {
    const [home, folder] = [join(project.directory, `${i}`), `${i}/${below}`];
    const [tree, model] = [join(home, 'data/tree'), join(home, 'model')];
    project.write({ [`${i}/.meteignore`]: 'secret*', [`${i}/calls.mjs`]: CALLS, [`${i}/package.mjs`]: PACKAGE });
    project.write({ [`${i}/other/inputs.mjs`]: INPUTS, [`${i}/node_modules/.keep`]: '' });
    for (const root of [tree, model]) plant(root, entries);
    execSync("find . -name 'secret*' -prune -exec rm -r {} +", { cwd: model });
    fs.symlinkSync(tree, join(home, 'node_modules/tree'));

    const path = given === 'ABSOLUTE' ? tree : given;
    const script = `cd ${arrived} && ${sorted(WHOLE)}`;
    const whole = describe(model, WHOLE);
    const names = nameOf(execSync('find -L . -type f', { cwd: model }))
      .trimEnd()
      .split('\n');
    const hashOf = (name: string) =>
      createHash('sha256')
        .update(fs.readFileSync(pathOf(join(model, name))))
        .digest('hex');
    const inputs = new Map(names.map((name) => [join(tree, name), hashOf(name)]));

    await inEachForm(async (form) => {
      const { name, output } = await runAs(form, ['--cpus', '0.1', '--file', path, '--', 'sh', '-c', script], folder);
      assert.equal(output, whole, form);

      await outputIn(folder, ['files', name, arrived, '--download', join(home, form)]);
      assert.equal(describe(join(home, form, arrived), FOLDERS), describe(model, FOLDERS), form);

      const module = await runAs(form, [join(home, 'other/inputs.mjs'), '--input', path], folder);
      assert.deepEqual(new Map(JSON.parse(module.output)), inputs, form);
    });

    const results = await outputIn(folder, [path, script, sorted(FILES)], join(home, 'calls.mjs'));
    assert.deepEqual(JSON.parse(results), [whole, whole, whole, describe(model, FILES)]);
  });
}

/** Work in a folder with `a.txt`: the arguments of `mete run`, and its output in each form. */
const SHELL = ['--file', 'a.txt', '--', 'sh', '-c'];
const TABLE: Record<string, [args: string[], output: () => string]> = {
  'the default user': [['--', 'id', '-un'], () => String(execSync('id -un'))],
  'grep -r': [[...SHELL, 'echo word; grep -r word .'], () => 'word\n./a.txt:word\n'],
  '*': [[...SHELL, 'echo *'], () => 'a.txt\n'],
  'rm *': [[...SHELL, 'echo one; rm *; echo two'], () => 'one\ntwo\n'],
  'the path of an input': [['./size.mjs', '--input', 'a.txt'], () => `${project.directory}/a.txt 5\n`],
  '--out into a new folder': [
    ['./size.mjs', '--input', 'a.txt', '--out', 'FORM/new/out'],
    () => `${project.directory}/a.txt 5\n`,
  ],
};
const SIZE = moduleText(
  `split: ([{ path }]) => ({ units: 1, unit: 'items', piece: () => path + ' ' + statSync(path).size }),
  run: (line) => line, format: (line) => line + '\\n',`,
  "import { statSync } from 'node:fs';",
);

for (const [what, [args, expected]] of Object.entries(TABLE)) {
  test(`a single run, a job and a detached one agree in ${what}`, async () => {
    project.write({ 'a.txt': 'word\n', 'size.mjs': SIZE });
    await inEachForm(async (form) => {
      const { name, output } = await runAs(
        form,
        args.map((word) => word.replace('FORM', form)),
      );
      assert.equal(output, expected(), form);
      if (!args.includes('--out')) return;

      if (form === 'detached') await outputIn('.', ['files', name, form, '--download', '.']);
      assert.equal(fs.readFileSync(join(project.directory, form, 'new/out'), 'utf8'), output);
    });
  });
}

test('the indices of a range keep their output after rm *, with small and large files', async () => {
  project.write({ small: 'x', large: 'x'.repeat(300_000) });
  for (const file of ['small', 'large']) {
    const script = `test * = ${file} && test -s ${file} && rm * && echo kept`;
    const output = await outputIn('.', ['run', '--count', '60', '--file', file, '--', 'sh', '-c', script]);
    assert.equal(output.match(/kept/g)?.length, 60);
  }
});

test('a file that a task calls stdout is kept beside its log', async () => {
  project.write({ 'a.txt': '' });
  await outputIn('.', ['run', '--name', 'both', '--count', '1', ...SHELL, 'echo log; echo result > stdout']);
  await outputIn('.', ['files', 'both', '.', '--download', 'both']);
  const textOf = (name: string): string => fs.readFileSync(join(project.directory, 'both', name), 'utf8');
  assert.deepEqual([textOf('stdout'), textOf('stdout.task')], ['log\n', 'result\n']);

  await outputIn('.', ['files', 'both', 'stdout', '--download', 'named']);
  assert.deepEqual(fs.readdirSync(join(project.directory, 'named')).sort(), ['stdout', 'stdout.task']);
});

test('the names stdout and stderr of output files mean the logs', async () => {
  project.write({ 'a.txt': '' });
  const cases: [flags: string, out: string, err: string][] = [
    ['--stdout stdout', 'out\nerr\n', ''],
    ['--stdout ./stderr --stderr stdout', 'err\n', 'out\n'],
    ['--stdout own --stderr stdout', 'err\n', ''],
  ];
  for (const [flags, ...logs] of cases) {
    const { name, output } = await runAs('job', [...flags.split(' '), ...SHELL, 'echo out; echo err >&2']);
    assert.deepEqual([output, await outputIn('.', ['logs', '--stderr', name])], logs, flags);
  }
});

test('files and folders with the names of logs are sent, and come back', async () => {
  for (const more of ['x', 'x'.repeat(300_000)]) {
    const folder = `logs-${more.length}`;
    const sent = { stdout: 'one\n', 'stdout.task': 'two\n', 'stderr/inner': 'three\n', more };
    project.write(Object.fromEntries(Object.entries(sent).map(([name, text]) => [`${folder}/${name}`, text])));
    const args = ['--file', '.', '--', 'cat', 'stdout', 'stdout.task', 'stderr/inner'];
    const log = 'one\ntwo\nthree\n';
    await inEachForm(async (form) => assert.equal((await runAs(form, args, folder)).output, log));
    assert.equal(await outputIn(folder, ['run', '--name', folder, '--count', '60', ...args]), log.repeat(60));

    await outputIn('.', ['files', folder, '.', '--download', `${folder}-back`]);
    for (let index = 0; index < 60; index++) {
      const textOf = (name: string): string =>
        fs.readFileSync(join(project.directory, `${folder}-back/${index}`, name), 'utf8');
      const names = ['stdout', 'stdout.task.task', 'stdout.task', 'stderr.task/inner'];
      assert.deepEqual(names.map(textOf), [log, 'one\n', 'two\n', 'three\n']);
    }
  }
});

test('an edited file is newer than what the last task has built, also if the edit is undone', async () => {
  const times =
    "fs.writeFileSync('out', ''); ['built/source', 'built/99', 'out'].map((f) => fs.statSync(f).mtimeMs).join()";
  let formerMs = 0;
  for (const text of ['one', 'two', 'one']) {
    project.write({ 'built/source': text.repeat(100_000) });
    for (let i = 0; i < 100; i++) {
      project.write({ [`built/${i}`]: '' });
      fs.utimesSync(join(project.directory, `built/${i}`), 4e9 + i, 4e9 + i);
    }
    fs.utimesSync(join(project.directory, 'built'), 1, 1);

    const output = await outputIn('.', ['run', '--file', 'built', '--', process.execPath, '-p', times]);
    const [sourceMs = 0, newestMs = 0, outMs = 0] = output.split(',').map(Number);
    assert.ok(formerMs < sourceMs && sourceMs < newestMs && newestMs <= outMs, `${formerMs},${output}`);
    formerMs = outMs;
  }
});
