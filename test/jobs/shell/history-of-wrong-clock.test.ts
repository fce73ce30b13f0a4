/** A leader whose clock is behind its registry gives new ids, and a restore finds what that leader has done. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { createController } from '../../../src/jobs/core/create.js';
import { createFindings } from '../../../src/jobs/core/restore/findings.js';
import { nextSequence } from '../../../src/jobs/core/sequence.js';
import { JobHistory } from '../../../src/jobs/shell/job-history.js';
import { timeZones } from '../../../src/platform/runner/time-zones.js';
import { emptyRegistry } from '../../../src/protocol/stored/registry.js';

const DAY_MS = 86_400_000;
const BACKUP_MS = 1000 * DAY_MS;
const BEHIND_MS = BACKUP_MS - DAY_MS;

const idOf = (index, sequence) => `work.${index}.${sequence.toString(36)}`;

function registryAt(sequence) {
  const { jobs } = emptyRegistry();
  jobs.leaderships.set('first', sequence);
  return jobs;
}

test('two leaders of one backup give different ids, also with a clock that is behind', () => {
  const firstOf = (seed, nowMs) => {
    const registry = registryAt(BACKUP_MS);
    return nextSequence(
      createController({ principal: null, user: 'root', master: 'm', timeZones, seed, nowMs, registry }),
    );
  };

  const [one, other] = [firstOf(0x1234_5678, BEHIND_MS), firstOf(0x8765_4321, BEHIND_MS)];
  assert.ok(one > BACKUP_MS && other > BACKUP_MS && one !== other);
  assert.equal(firstOf(0x1234_5678, BACKUP_MS + DAY_MS), BACKUP_MS + DAY_MS + 1);
});

test('a restore takes what the backup lacks from the history, whatever its dates are', async (t) => {
  const registry = { ...registryAt(100), restore: { atMs: BACKUP_MS + DAY_MS } };
  registry.jobs.set('work', {
    job: { spec: { name: 'work', command: 'x', count: 3 }, createdMs: BACKUP_MS, changedMs: BACKUP_MS },
    instances: new Map([[1, { index: 1, state: 'LAUNCHED', taskId: idOf(1, 99) }]]),
  });

  const ended = [98, 99, 101].map((sequence, index) => ({
    id: idOf(index, sequence),
    name: `work.${index}`,
    owner: { job: 'work', runsJobs: true },
    agent: { id: 'a1' },
    state: 'TASK_FINISHED',
    startMs: BEHIND_MS,
    endMs: BEHIND_MS,
  }));
  const read = (begin) => {
    const reader = begin();
    if (reader.wants({ lastEndMs: BEHIND_MS })) for (const record of ended) reader.add(record);
  };

  const directory = mkdtempSync(join(tmpdir(), 'mete-history-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const settings = { directory, maxBytes: 2 ** 30, taskAgeMs: Infinity, maxAgeMs: Infinity };
  const history = new JobHistory(settings, { read }, () => BEHIND_MS, assert.fail);
  const noteOf = (name, after) => ({
    run: { number: 1, sequence: 1, outline: { name } },
    principal: null,
    after,
    marks: [],
  });
  history.note([noteOf('known', 97), noteOf('later', 102)]);
  await history.close();

  const findings = createFindings(registry, null);
  await history.collect(findings, () => true);
  assert.deepEqual([...findings.evidence.keys()], ['work', 'later']);
  assert.deepEqual([...findings.evidence.get('work').attempts.keys()], [idOf(1, 99), idOf(2, 101)]);
});
