/** The first tutorials, each on its own cluster. session.ts says how they are compared and recorded. */
import { test } from 'node:test';
import { openGround } from './ground.js';
import { openSession, playPage, startClusterOf } from './session.js';
import { TUTORIALS } from './task-pages.js';

for (const path of TUTORIALS) {
  test(`the commands of docs/${path} print what it shows`, { timeout: 300_000 }, async (t) => {
    const ground = await openGround();
    t.after(() => ground.close());

    const session = openSession(ground);
    await startClusterOf(path, session);
    await playPage(path, session);
  });
}
