/**
 * The worked cases with which the pages on tasks begin. Those that ask for no cluster of their own share that of the
 * quick start. session.ts says how they are compared and recorded.
 */
import { execFileSync } from 'node:child_process';
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { buildBusybox, lacks } from '../containers/images/fixtures.js';
import { SKIP } from '../containers/oci/busybox.js';
import { type Ground, openGround } from './ground.js';
import { hasOwnCluster, openSession, playPage, run, startClusterOf } from './session.js';
import { CASES, CASES_WITH_IMAGES } from './task-pages.js';

const titleOf = (path: string): string => `the commands of docs/${path} print what it shows`;

/** The agent that registers first is S0, and placement ignores that order. So S0 may run either instance. */
const withEitherInstance = (text: string): string => text.replace(/^ticker\.([01])\.RUN ticker\.\1 /m, 'INSTANCE ');

describe('on the cluster of the quick start', () => {
  let ground: Ground;
  let master: string | undefined;

  before(async () => {
    ground = await openGround();
    master = await startClusterOf('start/quickstart.md', openSession(ground));
  });
  after(() => ground.close());

  for (const path of CASES.filter((one) => !hasOwnCluster(one))) {
    test(titleOf(path), async (t) => {
      const session = openSession(ground, master);
      t.after(async () => {
        const { jobs } = JSON.parse(await run(session, 'mete jobs --json')) as { jobs: { name: string }[] };
        for (const { name } of jobs) await run(session, `mete delete --volumes ${name}`);
      });

      await playPage(path, session, path === 'operate/agents.md' ? withEitherInstance : undefined);
    });
  }
});

for (const path of CASES.filter(hasOwnCluster)) {
  test(titleOf(path), async (t) => {
    const ground = await openGround();
    t.after(() => ground.close());

    const session = openSession(ground);
    await startClusterOf(path, session);
    await playPage(path, session);
  });
}

describe('with images', { skip: SKIP || lacks('umoci') || lacks('skopeo') }, () => {
  let ground: Ground;
  let master: string | undefined;

  before(async () => {
    ground = await openGround();
    // A folder of archives stands in for Docker Hub. In the arguments of skopeo, a path has no colon.
    const archive = join(ground.directory, 'busybox.tar');
    execFileSync('skopeo', [
      'copy',
      `oci:${buildBusybox(ground.directory, '1.36')}`,
      `docker-archive:${archive}:busybox:1.36`,
    ]);
    renameSync(archive, join(ground.directory, 'busybox:1.36.tar'));
    master = await startClusterOf('start/quickstart.md', openSession(ground), {
      METE_DOCKER_REGISTRY: ground.directory,
    });
  });
  after(() => ground.close());

  for (const path of CASES_WITH_IMAGES) test(titleOf(path), () => playPage(path, openSession(ground, master)));
});
