/** The names that the manual of the last release shows still exist, so that programs that follow it keep working. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { apiPage } from '../../scripts/lib/api-page.mjs';
import { ROOT } from '../../scripts/lib/process.mjs';
import { commandsPage } from '../clients/cli/commands-page.js';
import { type Cluster, PORTABLE, startCluster } from '../e2e/cluster.js';
import { type Ground, openGround } from '../e2e/ground.js';
import { LAST_RELEASE } from './released-program.js';

/** Names that were removed on purpose. The changelog has the upgrade step of each. */
const REMOVED = ['MeteError mend'];

/** Empty in a packed or shallow copy of the repository. */
function releasedPage(name: string): string {
  return spawnSync('git', ['show', `${LAST_RELEASE}:docs/reference/${name}`], { cwd: ROOT, encoding: 'utf8' }).stdout;
}

/** The headings of a page, and each with the names that `namesIn` finds in its section. */
function namesOn(page: string, heading: RegExp, namesIn: (section: string) => string[]): string[] {
  return page.split(/^(?=#{2,} )/m).flatMap((section) => {
    const title = heading.exec(section)?.[1];
    return title === undefined ? [] : [title, ...namesIn(section).map((name) => `${title} ${name}`)];
  });
}

/** Exports, and the members of classes and interfaces. */
function apiNames(page: string): string[] {
  const member = /^ {2}(?:(?:readonly|static|override|get|async) )*(\w+)\??[(<:]/gm;
  return namesOn(page, /^### (\w+)/, (section) => [...section.matchAll(member)].map(([, name]) => name!));
}

/** Commands with their flags and variables. */
function commandNames(page: string): string[] {
  return namesOn(page, /^#+ (mete .*|Connection and TLS)/, (section) =>
    [...section.matchAll(/^\| `(?:-\w, )?(--[[\]\w-]+)|(\$METE_\w+)/gm)].map(([, flag, variable]) => flag ?? variable!),
  );
}

for (const [what, file, namesOf, currentPage] of [
  ['exports of the library and their members', 'api.md', apiNames, apiPage],
  ['commands, their flags and environment variables', 'cli.md', commandNames, commandsPage],
] as const) {
  const page = releasedPage(file);

  test(`${what} exist`, { skip: !page && `the history of the repository does not have ${LAST_RELEASE}` }, async () => {
    const known = new Set([...namesOf(await currentPage()), ...REMOVED]);
    const released = namesOf(page);
    assert.ok(released.length > 500, `only ${released.length} names were found in ${file}`);
    assert.deepEqual(
      released.filter((name) => !known.has(name)),
      [],
    );
  });
}

describe('HTTP routes', { timeout: 120_000 }, () => {
  let ground: Ground;
  let cluster: Cluster;
  before(async () => {
    ground = await openGround();
    cluster = await startCluster(ground, PORTABLE, { agents: 1 });
  });
  after(() => ground.close());

  test('routes of masters and agents exist', async () => {
    const addresses: Readonly<Record<string, string>> = { master: cluster.master, agent: cluster.agents[0]!.address };
    const gone: string[] = [];
    for (const line of readFileSync(new URL('routes.txt', import.meta.url), 'utf8')
      .trimEnd()
      .split('\n')) {
      const [process, method, path] = line.split(' ') as [string, string, string];
      const url = `http://${addresses[process]}${path.replace(/:\w+|\*$/, 'x')}`;
      // OPTIONS changes nothing. A route with any method may respond as it likes, but not with 404.
      const answer = await fetch(url, { method: 'OPTIONS', redirect: 'manual' });
      await answer.body?.cancel();
      const allowed = answer.headers.get('allow')?.split(', ') ?? [];
      const isThere = answer.status !== 404 && (method === '*' || allowed.includes(method));
      if (!isThere) gone.push(`${line}: ${answer.status}`);
    }
    assert.deepEqual(gone, []);
  });
});
