/** The process that generates the load of one subject. Its argument is the plan as JSON; each message is a slice. */
import { errorMessage } from '../../src/base/errors.js';
import { openKubernetes } from './kubernetes-subject.js';
import { openMaster } from './master-subject.js';
import { playSlice, type Slice } from './slice.js';
import type { Subject, SubjectPlan } from './subject.js';

const plan = JSON.parse(process.argv[2]!) as SubjectPlan;
let subject: Subject | undefined;

async function play(slice: Slice): Promise<void> {
  try {
    subject ??= await (plan.contender === 'kubernetes' ? openKubernetes(plan) : openMaster(plan));
    process.send?.(await playSlice(subject, plan.path, slice));
  } catch (error) {
    console.error(errorMessage(error));
    process.exit(1);
  }
}

// Handlers of `exit` stop the servers, and a signal alone would not run them.
process.on('SIGTERM', () => process.exit(0));
process.on('disconnect', () => process.exit(0));
process.on('message', (slice) => void play(slice as Slice));
