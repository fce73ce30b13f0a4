/** How an agent recognizes the framework of the master's jobs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { FrameworkInfo } from '../../../src/protocol/messages/framework.js';
import { Checkpointed } from './checkpointed.js';
import { FRAMEWORK, frameworkInfo, Harness, task } from './harness.js';

function infoWith(more: Partial<FrameworkInfo>): FrameworkInfo {
  return { ...frameworkInfo(), user: 'master-user', checkpoint: true, ...more };
}

test('an agent without root runs jobs as itself, whatever the name of their framework', () => {
  const userOf = (more: Partial<FrameworkInfo>): string | null => {
    const agent = Harness.registered({ isRoot: false, switchUser: true });
    agent.run(task('t1'), { frameworkInfo: infoWith(more) });
    return agent.executor().user;
  };
  assert.equal(userOf({ name: 'reworded', runsJobs: true }), null);
  assert.equal(userOf({ name: 'a command of root', user: 'root' }), null);
  assert.equal(userOf({ name: 'mete jobs (external)' }), 'master-user');
});

test('the framework of jobs is checkpointed and recovered with its mark', () => {
  const agent = Checkpointed.start();
  agent.run(task('t1'), { frameworkInfo: infoWith({ name: 'mete jobs', runsJobs: true }) });
  agent.take();
  assert.equal(agent.restart().state.frameworks.get(FRAMEWORK)?.info.runsJobs, true);
});
