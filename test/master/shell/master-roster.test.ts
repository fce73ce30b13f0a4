/** The leader's list of masters. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readAcls } from '../../../src/authorizer/acls.js';
import { MASTER_COLUMNS } from '../../../src/clients/columns/masters.js';
import { MasterRoster } from '../../../src/master/shell/master-roster.js';

const infoOf = (port: number) => ({ id: String(port), ip: 0, port, hostname: 'm' });

test('the leader reports other ACLs once, and lists a missing master for a day', async () => {
  const world = { ports: [1, 2, 3, 4], nowMs: 0 };
  const warnings: unknown[] = [];
  const rosters = new Map<string, MasterRoster>();
  for (const [index, operators] of [['a', 'b'], ['b', 'a'], ['a']].entries()) {
    const roster = new MasterRoster({
      self: infoOf(index + 1),
      version: '0.3.0',
      acls: () => readAcls({ operators }),
      isLeading: () => index === 0,
      candidates: () => Promise.resolve(world.ports.map(infoOf)),
      requestReport: (address) => Promise.resolve(rosters.get(address)?.ownReport() ?? { mete_version: '0.2.0' }),
      nowMs: () => world.nowMs,
      log: (_level, _text, fields) => void warnings.push(fields),
    });
    rosters.set(`m:${index + 1}`, roster);
  }

  const leader = rosters.get('m:1')!;
  const refreshed = async (): Promise<string[]> => {
    await leader.refresh();
    return leader.list().map((master) => `${master.state} ${master.same_acls}`);
  };
  assert.deepEqual(await refreshed(), ['leading true', 'standby true', 'standby false', 'standby null']);

  world.ports = [1, 3];
  assert.deepEqual(await refreshed(), ['leading true', 'missing null', 'standby false', 'missing null']);

  world.nowMs = 25 * 3600 * 1000;
  assert.deepEqual(await refreshed(), ['leading true', 'standby false']);
  assert.deepEqual(warnings, [{ master: 'm:3' }]);
});

test('ACLs are shown as in force only if the leader has some', () => {
  const leaderWith = (acls) => new MasterRoster({ self: infoOf(1), acls: () => acls, nowMs: () => 0 }).list()[0];
  const ofOlderRelease = { ...leaderWith(undefined), has_acls: undefined };
  const leaders = [leaderWith(readAcls({ operators: ['a'] })), leaderWith(undefined), ofOlderRelease];

  assert.deepEqual(
    leaders.map((leader) => MASTER_COLUMNS.acls.value(leader)),
    ['in force', 'none', 'unknown'],
  );
});
