/** The tutorials on benchmarks and load tests. Their output must have the shown form; its figures may be any. */
import { test } from 'node:test';
import { FAST } from './cluster.js';
import { openGround } from './ground.js';
import { openSession, playPage, withoutFigures } from './session.js';
import { MEASURING_TUTORIALS } from './task-pages.js';

for (const path of MEASURING_TUTORIALS) {
  test(`the commands of docs/${path} print what it shows`, { skip: FAST.missing, timeout: 600_000 }, async (t) => {
    const ground = await openGround();
    t.after(() => ground.close());

    await playPage(path, openSession(ground), withoutFigures);
  });
}
