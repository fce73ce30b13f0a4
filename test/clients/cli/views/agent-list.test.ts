/** `mete agents`: agents that are not registered are named, and 80 columns suffice. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { printTable } from '../../../../src/clients/cli/table.js';
import { agentRows, agentTable, conflictNotes } from '../../../../src/clients/cli/views/agent-list.js';
import { agentJson } from '../../../builders.js';

const AGENT = agentJson('M-S0', {
  hostname: 'ip-10-77-0-101.eu-west-1.compute.internal',
  active: false,
  deactivated: true,
  drain_info: { state: 'DRAINING' },
  resources: { cpus: 64, gpus: 0, mem: 262_144, disk: 4_000_000, ports: '[31000-32000]' },
  used_resources: { cpus: 1.5, mem: 128 },
  offered_resources: { cpus: 2 },
});

const NOW_MS = 1_800_000_000_000;

const LISTS = {
  slaves: [AGENT],
  recovered_slaves: [{ id: 'M-S1', hostname: 'b', port: 5051, attributes: {} }],
  unreachable_agents: [
    { id: 'M-S2', hostname: 'c', port: 5051, unreachable_time: NOW_MS / 1000 - 200 },
    { id: 'M-S3', unreachable_time: 1 },
  ],
};

test('unreachable and awaited agents are listed after the others', () => {
  assert.deepEqual(
    agentRows(LISTS).rows.map(([id, , state]) => [id, state]),
    [
      ['M-S0', 'inactive'],
      ['M-S1', 'awaited'],
      ['M-S2', 'unreachable'],
      ['M-S3', 'unreachable'],
    ],
  );
  assert.deepEqual(agentRows({ slaves: [] }).rows, [], 'Apache Mesos has no such lists');
});

test('a terminal shows the use of each resource', (t) => {
  t.mock.method(Date, 'now', () => NOW_MS);

  const { columns, rows } = agentTable(LISTS, 80);
  assert.deepEqual(columns, ['ID', 'HOST', 'STATE', 'VERSION', 'CPUS', 'MEM', 'DISK']);
  assert.deepEqual(rows[0]!.slice(2), ['draining', 'older', '1.5/64', '128/262144', '0/4000000']);
  assert.deepEqual(rows[2], ['M-S2', 'c:5051', 'unreachable 3m']);
  for (const line of printTable(columns, rows, { isTerminal: true, columns: 80 }).split('\n')) {
    assert.ok(line.length <= 80, line);
  }
  assert.equal(agentTable(LISTS, 160).columns.at(-1), 'OFFERED');
});

test('the version of each agent is shown', () => {
  const slaves = [AGENT, { ...AGENT, id: 'M-S4', release: '0.2.0' }];
  assert.deepEqual(
    agentRows({ slaves }).rows.map((row) => row[6]),
    ['', '0.2.0'],
  );
  const { columns, rows } = agentTable({ slaves }, 80);
  assert.deepEqual([columns[3], ...rows.map((row) => row[3])], ['VERSION', 'older', '0.2.0']);
  assert.equal(agentTable({ slaves: slaves.slice(1) }, 80).rows[0]![3], '0.2.0', 'also if all have the same');
});

test('the note on an agent of another cluster has the command for a rebuilt master', () => {
  const conflicts = [{ id: 'M-S4', hostname: 'd', ip: '10.0.0.4', port: 5051, other_cluster: 'M' }];
  assert.match(
    conflictNotes({ slaves: [], conflicts })[0]!,
    /was rebuilt.*\n {2}mete agent resolve M-S4 --keep 10\.0\.0\.4:5051 --take-cluster-id$/,
  );
});
