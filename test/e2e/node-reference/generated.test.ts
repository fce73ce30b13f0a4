/** Generated projects give the same results and errors on an agent as in a worker thread. METE_SEED picks others. */
import { mkdirSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { assertEqual, compare, openComparison } from './comparison.js';
import { randomProject } from './random-project.js';

const FIRST_SEED = Number(process.env['METE_SEED'] ?? 1);
const COUNT = Number(process.env['METE_PROJECTS'] ?? 40);

test('generated projects run on an agent as they do under Node', async (t) => {
  const project = await openComparison();
  t.after(() => project.ground.close());
  project.linkMete(process.env['METE_RELEASE']);

  const all = Array.from({ length: COUNT }, (_, i) => randomProject(FIRST_SEED + i));
  for (const { files, links } of all) {
    project.write(files);
    for (const [link, target] of Object.entries(links)) {
      mkdirSync(dirname(join(project.directory, link)), { recursive: true });
      symlinkSync(join(project.directory, target), join(project.directory, link));
    }
  }

  const entries = all.map(({ entry }) => entry);
  for (const [entry, compared] of Object.entries(await compare(project, entries))) {
    await t.test(entry, () => assertEqual(compared));
  }
});
