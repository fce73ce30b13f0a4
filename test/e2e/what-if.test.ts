/** Simulates the future of a running cluster, unchanged and with changes, without affecting it. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { type Cluster, PORTABLE, startCluster } from './cluster.js';
import { type Ground, openGround, waitFor } from './ground.js';

interface Amounts {
  readonly cpus: number;
  readonly mem: number;
}

interface Outlook {
  readonly role: string;
  readonly now: Amounts;
  readonly offered: Amounts;
  readonly later: Amounts;
}

let ground: Ground;
let cluster: Cluster;

before(async () => {
  ground = await openGround();
  cluster = await startCluster(ground, PORTABLE, { agents: 2, resources: 'cpus:2;mem:1024;disk:100;ports:[]' });
});
after(() => ground.close());

interface Answer {
  readonly takenOver: { readonly settings: Record<string, string>; readonly agentsNotOffered: number };
  readonly asItIs: Outlook[];
  readonly changed: Outlook[] | null;
}

async function whatIf(...changes: string[]): Promise<Answer> {
  const printed = await ground.succeed(['sim', '--from', `http://${cluster.master}`, '--json', ...changes]);
  return JSON.parse(printed) as Answer;
}

test('simulates additional agents, frameworks and quotas for a running cluster', async () => {
  const task = ['--command', 'sleep 1000', '--resources', 'cpus:1;mem:128'];
  const running = ground.start(['execute', '--master', cluster.master, '--transport', 'ws', ...task]);
  const isRunning = async (): Promise<boolean> => {
    return (await cluster.state()).frameworks.some(({ tasks }) => tasks[0]?.state === 'TASK_RUNNING');
  };
  await waitFor('the task to run', isRunning, () => running.output);
  const alone = await whatIf();
  assert.equal(alone.changed, null);
  assert.equal(alone.asItIs.length, 1);
  const [{ now, offered, later }] = alone.asItIs as [Outlook];
  assert.ok(now.cpus >= 1 && now.cpus < 1.5, `it holds its task, perhaps an executor: ${now.cpus}`);
  assert.equal(now.cpus + offered.cpus, 4, 'the rest is offered to it');
  assert.ok(Math.abs(later.cpus - now.cpus) < 0.001, 'and it has no use for that');

  const newcomer = ['--add-framework', 'ads=100*cpus:1;mem:64'];
  const crowded = await whatIf(...newcomer);
  const held = crowded.changed!.map((outlook) => [outlook.role, Math.round(outlook.later.cpus)]);
  assert.deepEqual(held, [
    ['*', 1],
    ['ads', 3],
  ]);
  const larger = await whatIf(...newcomer, '--add-agents', '2*cpus:8;mem:4096');
  assert.equal(Math.round(larger.changed![1]!.later.cpus), 19);
  const reserved = await whatIf(...newcomer, '--quota', 'other=cpus:2');
  assert.ok(reserved.changed![1]!.later.cpus < 2.01, 'what is guaranteed to others is left alone');
  assert.equal((await cluster.state()).frameworks.length, 1, 'the cluster is as it was');

  assert.deepEqual([alone.takenOver.settings['role_sorter'], alone.takenOver.agentsNotOffered], ['drf', 0]);
  const [agent] = (await cluster.state()).slaves;
  const deactivate = { type: 'DEACTIVATE_AGENT', deactivate_agent: { agent_id: { value: agent!.id } } };
  const headers = { 'content-type': 'application/json' };
  await fetch(`http://${cluster.master}/api/v1`, { method: 'POST', headers, body: JSON.stringify(deactivate) });
  const smaller = await whatIf(...newcomer);
  assert.equal(smaller.takenOver.agentsNotOffered, 1);
  assert.ok(smaller.changed![1]!.later.cpus <= 2, 'an agent that is deactivated gets nothing new');
});
