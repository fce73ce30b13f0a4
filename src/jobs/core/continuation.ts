/** What the controller does when a write is stored (record.ts). */
import type { AppliedJob } from '../../protocol/job-responses.js';
import type { TaskInfo, TaskStatus } from '../../protocol/messages/task.js';
import type { OfferId, TaskId } from '../../protocol/schema/schema.js';
import type { Launch } from './placement.js';

export type Continuation =
  | { readonly type: 'launch'; readonly offerId: OfferId; readonly launches: readonly Launch[] }
  | { readonly type: 'launch-gang'; readonly offerIds: readonly OfferId[]; readonly tasks: readonly TaskInfo[] }
  | { readonly type: 'decline'; readonly offerIds: readonly OfferId[] }
  | { readonly type: 'acknowledge'; readonly status: TaskStatus }
  | { readonly type: 'kill'; readonly taskId: TaskId; readonly delayMs: number }
  | { readonly type: 'notify'; readonly name: string; readonly id: string }
  | { readonly type: 'answer'; readonly request: number; readonly name: string; readonly applied: AppliedJob[] };
