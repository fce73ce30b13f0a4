/**
 * Scenarios: each script in this folder must produce its recorded output, on every engine. METE_REWRITE=1 records the
 * current output after an intended change; review the diff before you commit it.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { chooseEngine } from '../../src/allocator/native/create-engine.js';
import { runScript } from '../../src/sim/scenarios/script.js';

const FOLDER = fileURLToPath(new URL('.', import.meta.url));

const SCENARIOS = [
  { file: 'offer-walk-through', title: '[A3] the walk-through of an offer in four steps' },
  { file: 'registration', title: '[B28, B46, B31] agents register, frameworks subscribe' },
  { file: 'duplicate-registration', title: 'duplicate registrations and lost responses' },
  { file: 'offer-declined', title: 'offers are declined' },
  { file: 'filter-expiry', title: 'filters expire' },
  { file: 'rescinded-offer', title: '[B62, B63] offers time out, are rescinded, and are accepted too late' },
  { file: 'agent-lost', title: '[B35, B161] an agent with offers and tasks is lost and reregisters' },
  { file: 'framework-disconnects', title: '[B49] a framework disconnects and resubscribes' },
  { file: 'framework-fails-over', title: '[B47] a framework fails over' },
  { file: 'framework-times-out', title: '[B48] a framework exceeds its failover timeout' },
  { file: 'status-updates', title: '[B77, C52] status updates are resent, duplicated, lost and reordered' },
  { file: 'old-acknowledgement', title: '[B78] acknowledgements with an old uuid' },
  { file: 'kill-races', title: '[B74, C42] kills race with launches, terminal statuses and partitions' },
  { file: 'executors', title: '[C34, C29] executors die, hang and are shared' },
  { file: 'master-fails-over', title: '[B21, B23, E18] the master fails over while a task runs' },
  { file: 'agent-after-failover', title: '[B36, B166, B168] an agent reregisters after the failover timeout' },
  { file: 'framework-known-from-agents', title: '[B26, B27] a framework known only from its agent' },
  { file: 'framework-lost-in-failover', title: '[B48] a framework does not resubscribe after a failover' },
  { file: 'removal-limit', title: '[B24] too many agents are missing after a failover' },
  { file: 'removal-rate', title: '[B34] agents are marked unreachable at a limited rate' },
  { file: 'quota-hold-off', title: '[A17] offers are held back after a failover' },
  { file: 'old-leader-wakes-up', title: 'a paused leader resumes after a new election' },
  { file: 'agent-restarts', title: '[C67] an agent restarts with and without its disk' },
  { file: 'operators-before-failover', title: '[B20, B40] operator calls survive a failover' },
] as const;

const hasNativeEngine = chooseEngine('auto').name === 'native';
const choices = hasNativeEngine ? (['typescript', 'native'] as const) : (['typescript'] as const);

for (const { file, title } of SCENARIOS) {
  for (const choice of choices) {
    test(`${title} (${choice})`, () => {
      const path = `${FOLDER}${file}.txt`;
      const recorded = readFileSync(path, 'utf8');
      const { text } = runScript(recorded, { engine: chooseEngine(choice).factory });
      if (process.env['METE_REWRITE'] === '1') writeFileSync(path, text);
      else assert.equal(text, recorded);
      assert.ok(!/^(BREACH|DEFECT|cannot)/m.test(text), 'no invariant is violated and every command is valid');
    });
  }
}

test('a command with an invalid value is skipped, with the reason', () => {
  const commands = [
    'cluster masters=none',
    'agent a1 cpus:1;mem:64',
    'cluster masters=2',
    'framework f1 policy=eager',
    'task t1 FINISHED',
    'lose a1 master STATUS_UPDATE times=few',
    'operator-agent kill a1',
  ];
  const { text } = runScript(commands.join('\n'), { engine: chooseEngine('typescript').factory });
  const [, output = ''] = text.split('----\n');
  assert.deepEqual(
    output
      .trimEnd()
      .split('\n')
      .map((line) => line.replace(/;.*/, '')),
    [
      'cannot cluster: none is not a number',
      'cannot cluster: the cluster exists already',
      'cannot framework: policy:eager is unknown',
      'cannot task: state:FINISHED is unknown',
      'cannot lose: few is not a number',
      'cannot operator-agent: call:KILL is unknown',
    ],
  );
});

test('every script has a test', () => {
  const files = readdirSync(FOLDER).filter((name) => name.endsWith('.txt'));
  assert.deepEqual(files.sort(), SCENARIOS.map(({ file }) => `${file}.txt`).sort());
});
