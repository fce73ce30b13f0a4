/** Checks that mete runs the packages in node_modules, so that an update or an override of the user has an effect. */
import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import type { Project } from './project.js';

/** A file that each package loads, with `import` and with `require`. */
const FILES = {
  msgpackr: ['node-index.js', 'dist/node.cjs'],
  pino: ['pino.js'],
  piscina: ['dist/index.js'],
  ws: ['lib/websocket.js'],
};

/** Makes each package append its name and the command of its process to a file, until the test ends. */
function recordLoads(project: Project, t: TestContext): string {
  const log = join(project.folder, 'loaded.txt');
  t.after(() => rmSync(log, { force: true }));

  for (const [name, files] of Object.entries(FILES)) {
    for (const file of files) {
      const path = join(project.folder, 'node_modules', name, file);
      const code = readFileSync(path, 'utf8');
      const line = `(process.argv[2] ?? 'library') + ' ${name}\\n'`;
      const record = `import('node:fs').then((fs) => fs.appendFileSync(${JSON.stringify(log)}, ${line}));`;
      writeFileSync(path, `${code}\n;${record}\n`);
      t.after(() => writeFileSync(path, code));
    }
  }
  return log;
}

export function assertLoadsInstalled(project: Project, t: TestContext): void {
  const log = recordLoads(project, t);
  project.run([process.execPath, 'tour.mjs']);
  project.run(['node_modules/.bin/mete', 'start', '--once', '--port', '0']);

  const loaded = readFileSync(log, 'utf8').split('\n');
  const expected = [
    ...['library msgpackr', 'library ws'],
    ...['master msgpackr', 'master pino', 'master ws'],
    ...['agent msgpackr', 'agent pino', 'agent ws'],
    ...['executor msgpackr', 'executor piscina', 'executor ws'],
  ];
  assert.deepEqual(
    expected.filter((line) => !loaded.includes(line)),
    [],
  );
}
