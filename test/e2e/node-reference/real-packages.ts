/**
 * Part of `npm run test:packages`: by `import` and by `require`, packages from the registry have the same exports on an
 * agent as in a worker thread, and a call gives the same result. One that reads the project does so, or fails for the
 * file. Arguments name the packages to try; default: all.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { canHide, type Project } from '../project.js';
import { assertEqual, assertNeeds, compare, type Compared, openComparison, type Outcome } from './comparison.js';
import { PACKAGE_CALLS, READ_FILES, READING_CALLS, USUAL_FILES } from './package-calls.js';

type Types = Record<string, string>;

const given = process.argv.slice(2);
const isChosen = ([name]: readonly [string, unknown]): boolean => given.length === 0 || given.includes(name);
const chosen = Object.entries(PACKAGE_CALLS).filter(isChosen);
const reading = Object.entries(READING_CALLS).filter(isChosen);

/**
 * Leaves out mete's globals (core-js exports the global object), the markers `__esModule` and `module.exports`, and
 * the properties that only functions outside of strict mode have.
 */
function workOf(call = 'null'): string {
  return `async () => {
    const isCompared = (name) => !/^(mete|(__esModule|module.exports|arguments|caller)$)/.test(name);
    const namesOf = (all) => Object.getOwnPropertyNames(all).filter(isCompared);
    const typeOf = (all, name) => { try { return typeof all[name]; } catch { return 'throws'; } };
    const typesOf = (all, names) => Object.fromEntries(names.map((name) => [name, typeOf(all, name)]));
    const d = m.default ?? m;
    const ofDefault = [typeof d, typesOf(d, namesOf(d).filter((name) => Object.keys(d).includes(name)))];
    return { type: typeof m, names: typesOf(m, namesOf(m)), ofDefault, result: await ${call} };
  }`;
}

function namesOf(outcome: Outcome): Types {
  return 'value' in outcome ? (outcome.value as { names: Types }).names : {};
}

/** The namespace of CommonJS has all its exports in a bundle, but under Node only those that it finds in the text. */
function withCommonNames(imported: Compared, required: Compared): Compared {
  const [ofNode, ofAgent] = [namesOf(imported.node), namesOf(imported.agent)];

  for (const name of Object.keys(namesOf(required.node))) if (!Object.hasOwn(ofNode, name)) delete ofAgent[name];
  return imported;
}

let project: Project;
before(async () => {
  assert.ok(canHide, 'hiding the project from the agent needs root and unshare');
  project = await openComparison();

  const dependencies = Object.fromEntries([...chosen, ...reading].map(([name, [version]]) => [name, version]));
  project.write({ 'package.json': JSON.stringify({ private: true, dependencies }) });
  const flags = ['--ignore-scripts', '--no-audit', '--no-fund', '--legacy-peer-deps', '--loglevel=error'];
  execFileSync('npm', ['install', ...flags], { cwd: project.directory });
  project.write({ ...USUAL_FILES, ...READ_FILES });
  project.linkMete(process.env['METE_RELEASE']);
});
after(() => project.ground.close());

for (const [name, [, call]] of chosen) {
  test(name, async (t) => {
    const [imports, requires] = [`use/${name}.mjs`, `use/${name}.cjs`];
    project.write({
      [imports]: `import * as m from '${name}'; export const work = ${workOf(call)};`,
      [requires]: `const m = require('${name}'); exports.work = ${workOf(call)};`,
    });

    const all = await compare(project, [imports, requires]);
    await t.test('by import', () => assertEqual(withCommonNames(all[imports]!, all[requires]!)));
    await t.test('by require', () => assertEqual(all[requires]!));
  });
}

for (const [name, [, call, needs]] of reading) {
  test(`${name} reads the project`, async (t) => {
    const file = `use/${name}-reads.mjs`;
    project.write({
      [file]: `import * as m from '${name}'; const d = m.default ?? m; export const work = async () => ${call};`,
    });

    const unsent = (await compare(project, [file]))[file]!;
    await t.test('without files', () =>
      needs === undefined ? assertEqual(unsent) : assertNeeds(unsent, join(project.directory, needs)),
    );

    // This keeps the installation of all packages out of the folder that is sent.
    project.write({ '.meteignore': 'node_modules\n' });
    const sent = (await compare(project, [file], { files: ['.', '.env'] }))[file]!;
    await t.test('with the whole project', () => assertEqual(sent));
  });
}
