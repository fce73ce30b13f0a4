/** Release 0.7.0 gave a job a new volume beside a kept one. A master without their registry finds both. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noticeOf } from '../../../src/jobs/core/view.js';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import { decodeCheckpoint, encodeCheckpoint } from '../../../src/protocol/stored/checkpoint.js';
import { emptyRegistry } from '../../../src/protocol/stored/registry.js';
import { ControlledCluster } from './controlled-cluster.js';

const DB: JobSpec = { name: 'db', command: 'x', restart: 'always', role: 'db', volume: { path: 'data', size: '10MB' } };
const SETTLE_MS = 30_000;

interface Past {
  /** The agent of the kept volume. The database is on a1. */
  readonly keptOn?: string;
  readonly isStopped?: boolean;
  /** This release has launched the task of the database. */
  readonly isStamped?: boolean;
  /** This release has recorded the last uses of the volumes. */
  readonly hasUses?: boolean;
}

/** Gives the volume of the job `old` to the job `db`, and removes what release 0.7.0 did not write. */
function asFormer(value: unknown, past: Past): unknown {
  if (typeof value === 'string') return value.replace(/^old\.0\./, 'db.0.');
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value;
  if (!Array.isArray(value))
    return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, asFormer(one, past)]));

  return value.filter((one) => past.isStamped === true || one?.key !== 'mete.stamp').map((one) => asFormer(one, past));
}

function rebuilt(past: Past): { on: ControlledCluster; used: string; kept: string } {
  const on = new ControlledCluster(2, ['at:a1', 'at:a2']);
  const { cluster } = on;
  on.apply({ ...DB, name: 'old', constraints: { at: past.keptOn ?? 'a1' } });
  on.apply({ ...DB, constraints: { at: 'a1' } });
  on.advance(SETTLE_MS);
  const [used, kept] = ['db', 'old'].map((name) => on.view(name).volumes![0]!.id.replace('old', 'db'));
  for (const name of past.isStopped === true ? ['old', 'db'] : ['old']) on.call({ type: 'STOP', name });
  on.advance(SETTLE_MS);

  cluster.masters.crash('master');
  cluster.masters.disk.write(cluster.masters.disk.number, emptyRegistry());
  for (const [name, { disk }] of cluster.agents) {
    cluster.crashAgent(name);
    const records = disk['records'];
    for (const [key, data] of records) {
      const record = decodeCheckpoint(data);
      if (record.type === 'VOLUME_USE' && past.hasUses !== true) records.delete(key);
      else records.set(key, encodeCheckpoint(asFormer(record, past) as typeof record));
    }
    cluster.restartAgent(name, 'disk');
  }
  cluster.masters.start('master');
  on.advance(SETTLE_MS);
  return { on, used: used!, kept: kept! };
}

test('a database of 0.7.0 that runs beside its kept volume stays listed, keeps its own, and names the other', () => {
  const { on, used, kept } = rebuilt({});
  assert.deepEqual(on.listed('db'), [used]);

  for (const step of [() => on.failOver(), () => on.apply(DB), () => on.call({ type: 'RESTART', name: 'db' })]) {
    step();
    on.advance(SETTLE_MS);
    assert.deepEqual([on.listed('db').length, on.view('db').volumes!.map(({ id }) => id)], [1, [used]]);
  }
  const { state } = on.cluster.jobs!;
  assert.match(noticeOf(state, state.jobs.get('db')!), new RegExp(`does not use the volumes ${kept} on a1`));
});

for (const [reason, past] of Object.entries<Past>({
  'the other volume is on another agent': { keptOn: 'a2' },
  'the other volume has a recorded use': { hasUses: true },
  'this release has launched its task': { isStamped: true },
  'no task of it runs': { isStopped: true },
})) {
  test(`a database with two volumes is held if ${reason}`, () => {
    const { on } = rebuilt(past);
    on.call({ type: 'APPLY', spec: DB });
    on.advance(SETTLE_MS);
    assert.deepEqual(on.listed('db'), []);
    assert.match(on.job('db').message, /held and unlisted.* mete volume use/);
  });
}
