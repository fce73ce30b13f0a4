/** The four uses that the README begins with, at a small size and with their reports. */
import assert from 'node:assert/strict';
import type { InstalledProgram } from './installed-program.js';

const REPORTS = '--json result.json --html report.html';
const SMALL_BENCH = '--size agents=100 --size frameworks=10 --repeats 2 --processes 1';

/** Returns the result. */
function checkReports(mete: InstalledProgram) {
  assert.match(mete.read('report.html'), /<svg/);
  return JSON.parse(mete.read('result.json'));
}

export const MAIN_USES: Record<string, (mete: InstalledProgram) => Promise<void>> = {
  'benchmark the allocator': async (mete) => {
    const table = await mete.succeed(`bench decline-offers ${SMALL_BENCH} --contender native ${REPORTS}`);

    assert.match(table, /\d [mµ]s/);
    assert.equal(checkReports(mete).runs[0].size.agents, 100);
  },

  'compare the engines': async (mete) => {
    await mete.succeed(`bench overview ${SMALL_BENCH} ${REPORTS}`);

    const engines = new Set(checkReports(mete).runs.map(({ engine }) => engine));
    assert.deepEqual([...engines], ['native', 'typescript']);
  },

  'load-test a master': async (mete) => {
    await mete.succeed(`load --agents 20 --tasks 300 --rate 100 --warm-up 0 --allow-overload ${REPORTS}`);

    const { counts, master } = checkReports(mete);
    assert.deepEqual([counts.ended, master.engine], [300, 'native']);
  },

  'deploy a master and an agent': async (mete) => {
    await mete.deploy();
    assert.equal(await mete.succeed('run -- echo hello'), 'hello\n');

    const page = await fetch(`http://${mete.env['METE_MASTER']}/`);
    assert.match(await page.text(), /<script/);
  },
};
