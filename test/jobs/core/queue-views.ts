/** What users are told of a job in a controlled cluster. */
import { viewJob } from '../../../src/jobs/core/view.js';
import { QueueView } from '../../../src/jobs/shell/queue-view.js';
import { printWhy } from '../../../src/master/core/views/why/index.js';
import type { JobView } from '../../../src/protocol/job-responses.js';
import type { ExplanationJson } from '../../../src/protocol/master-responses.js';
import type { ControlledCluster } from './controlled-cluster.js';

export function why(on: ControlledCluster, name: string): ExplanationJson {
  const { framework_id: framework, request_id: request } = shown(on, name);
  const context = { state: on.cluster.master.state, nowMs: on.world.nowMs, visibility: null, request };
  return JSON.parse([...printWhy({ framework, task: null, role: null }, context)].join('')) as ExplanationJson;
}

export function shown(on: ControlledCluster, name: string): JobView {
  const { state } = on.cluster.jobs!;
  const job = state.jobs.get(name)!;
  return new QueueView(on.cluster.master.state).complete(viewJob(state, job, 0), { state, job });
}
