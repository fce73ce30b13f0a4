/** Jobs that later ones have displaced from the registry are found in the history, also after a restart. */
import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { PORTABLE, startCluster } from './cluster.js';
import { endOf, openGround, waitFor } from './ground.js';
import { forEachSetup } from './setups.js';

forEachSetup((setup) => {
  let ground;
  let cluster;
  const common = { role: setup.role, resources: { cpus: 0.1, mem: 64 } };

  const mete = (command, ...args) => endOf(ground.start([command, '--master', cluster.master, ...args]), command);
  const statusOf = async (...args) => (await mete(...args)).code;

  async function ask(path, body?, principal = 'alice') {
    const response = await cluster.request(principal, path, body);
    return { status: response.status, text: await response.text() };
  }

  async function submit(spec) {
    const { status, text } = await ask('/jobs', { ...common, command: 'true', ...spec });
    assert.equal(status, 200, text);
    return String(JSON.parse(text).number);
  }

  before(async () => {
    ground = await openGround();
    const masterFlags = ['--work-dir', mkdtempSync(join(ground.directory, 'master-'))];
    cluster = await startCluster(ground, PORTABLE, { setup, agents: 1, masterFlags });

    await submit({ name: 'good', displayName: 'a good one', command: 'echo fine' });
    await submit({ name: 'mixed', count: 2, command: 'exit $METE_INDEX' });
    // Sequence numbers fall behind the clock, so the time of this job is later than the number of its task.
    await statusOf('wait', 'good');
    await submit({ name: 'spare', command: 'echo late' });
    assert.equal(await statusOf('wait', 'good', 'mixed', 'spare'), 1);

    const jobs = Array.from({ length: 1000 }, (_, i) => ({ ...common, name: `n${i}`, command: 'true', suspend: true }));
    assert.equal((await ask('/apply', { jobs })).status, 200);
    await cluster.restartMaster();
    await waitFor('the leader', async () => (await ask('/jobs?limit=0')).status === 200);
    await waitFor('the agent', async () => (await cluster.state()).activated_slaves === 1);
    assert.equal((await ask('/jobs/good?archived=no')).status, 404);
  });
  after(() => ground.close());

  test('a follower gets the result of a displaced job, or of its instance', async () => {
    const next = await submit({
      after: { good: 'succeeded', mixed: 'failed' },
      afterInstances: [{ job: 'mixed', index: 0 }],
    });
    assert.equal(await statusOf('wait', next), 0);
    assert.equal(await statusOf('wait', await submit({ after: { mixed: 'succeeded' } })), 1);

    const { text } = await ask('/jobs', { ...common, command: 'true', afterInstances: [{ job: 'mixed', index: 1 }] });
    assert.match(text, /its instance 1 did not succeed/);
  });

  test('commands find a displaced job by name, number and display name', async () => {
    assert.equal(await statusOf('wait', 'good', '1', 'a good one'), 0);
    assert.equal(await statusOf('wait', 'mixed'), 1);
    assert.equal((await mete('logs', 'good')).stdout, 'fine\n');
    assert.equal((await mete('logs', 'spare')).stdout, 'late\n');
    assert.match((await mete('job', 'mixed')).stdout, /1\/2 succeeded/);
    assert.match((await mete('history', 'a good one')).stdout, /good\.0/);
    assert.match((await mete('jobs', '--all', 'good')).stderr, /see mete job good/);
    assert.match((await mete('stop', 'good')).stdout, /SUCCEEDED/);
    assert.match((await mete('retry', 'mixed')).stderr, /keeps only its result/);
  });

  test('another principal sees a displaced job only if it sees those of the registry', async () => {
    assert.equal(
      (await ask('/jobs/good', undefined, 'bob')).status,
      (await ask('/jobs/n999', undefined, 'bob')).status,
    );
  });

  test('a deleted job is no longer found, but the history lists it once', async () => {
    assert.equal(await statusOf('delete', 'spare', 'n998'), 0);
    for (const name of ['spare', 'n998']) {
      assert.equal((await ask(`/jobs/${name}`)).status, 404);
      assert.equal(JSON.parse((await ask(`/history/jobs?name=${name}`)).text).jobs.length, 1);
    }
  });

  test('the number of a displaced job never selects a later job with its name', async () => {
    await submit({ name: 'good', hold: true });
    assert.equal(await statusOf('wait', '1'), 0);
    assert.equal(await statusOf('delete', '1'), 0);
    assert.equal(JSON.parse((await ask('/jobs/good')).text).state, 'WAITING');
  });
});
