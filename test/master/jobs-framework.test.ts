/** Which frameworks the master takes for those of its jobs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readAcls } from '../../src/authorizer/acls.js';
import { createAuthorizer } from '../../src/authorizer/authorizer.js';
import { mayViewPart } from '../../src/authorizer/viewing.js';
import { JOBS_FRAMEWORK_NAME, JOBS_REMOTE } from '../../src/protocol/job-identity.js';
import type { FrameworkInfo } from '../../src/protocol/messages/framework.js';
import { ABLE, asAgent, asFramework, type FrameworkPeer, resources, task, World } from './harness.js';

const CLAIM = { name: 'mete jobs', runsJobs: true, principal: 'eve' };

/** What a subscription has gained. ACLs that hide all tasks still show a principal those of its own jobs. */
function standing(world: World, { id }: Pick<FrameworkPeer, 'id'>): [name: string, seesTasks: boolean] {
  const { info } = world.state.frameworks.get(id)!;
  const authorizer = createAuthorizer(readAcls({ permissive: false }));
  return [info.name, mayViewPart(authorizer, 'eve', 'VIEW_TASK', info)];
}

function controller(world: World, name: string): FrameworkPeer {
  const peer = world.frameworkLink(JOBS_REMOTE);
  peer.send({ type: 'SUBSCRIBE', frameworkInfo: { user: 'nobody', name, principal: 'eve' } });
  peer.id = peer.takeOne('SUBSCRIBED').frameworkId;
  return peer;
}

/** The framework of a launch, as its agent receives it. */
function onAgent(world: World, framework: FrameworkPeer): FrameworkInfo {
  const agent = world.agent();
  world.settle();
  const [offer] = framework.offers();
  framework.launch(offer!, task('t', offer!));
  return agent.takeOne('RUN_TASK').frameworkInfo;
}

test('the framework of a job controller runs jobs under any name', () => {
  for (const name of ['mete jobs', 'reworded']) {
    const world = new World();
    assert.deepEqual(standing(world, controller(world, name)), [name, true]);
  }
});

test('an outside framework gains nothing by the field or the name when it subscribes', () => {
  const world = new World();
  assert.deepEqual(standing(world, world.framework(CLAIM)), ['mete jobs (external)', false]);
  assert.deepEqual(standing(world, world.framework({ ...CLAIM, name: 'other' })), ['other', false]);
});

test('an outside framework gains nothing by an update or by resubscribing', () => {
  const world = new World();
  const framework = world.framework({ principal: 'eve' });
  const frameworkInfo = { ...CLAIM, user: 'nobody', id: framework.id };
  framework.send({ type: 'UPDATE_FRAMEWORK', frameworkInfo });
  assert.deepEqual(standing(world, framework), ['mete jobs (external)', false]);

  for (const { id } of [framework, controller(world, 'mete jobs')]) {
    assert.deepEqual(standing(world, world.framework({ ...CLAIM, id })), ['mete jobs (external)', false]);
  }
});

test('an agent gets the name of the jobs only from their framework', () => {
  const ofJobs = new World();
  assert.equal(onAgent(ofJobs, controller(ofJobs, JOBS_FRAMEWORK_NAME)).name, 'mete jobs');

  const ofOutsider = new World();
  assert.equal(onAgent(ofOutsider, ofOutsider.framework(CLAIM)).name, 'mete jobs (external)');
});

test('after a failover, the master recognizes the jobs that an agent reports', () => {
  const world = new World();
  const frameworks = ['mete jobs', 'other'].map((name, i) => {
    return {
      id: asFramework(`F${i}`),
      name,
      user: 'nobody',
      principal: 'eve',
      failoverTimeoutSeconds: 60,
      runsJobs: i === 0,
    };
  });
  const agentInfo = { id: asAgent('S7'), hostname: 'old', port: 5051, resources: resources('cpus:1;mem:64') };
  world.agentLink().send({ type: 'REREGISTER_AGENT', agentInfo, version: '1.11.0', capabilities: ABLE, frameworks });
  assert.deepEqual(
    frameworks.map((framework) => standing(world, framework)),
    [
      ['mete jobs', true],
      ['other', false],
    ],
  );
});
