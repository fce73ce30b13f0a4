/** What a change does to the instances of a job, in the sentences that its dialog shows. */
import type { JobView } from '../../protocol/job-responses.js';
import { hasEnded } from '../columns/jobs.js';
import { count, counted } from './format.js';

function instancesText(from: number, to: number): string {
  return from === to - 1 ? `instance ${from}` : `instances ${from} to ${to - 1}`;
}

export function scaleText({ count: present, state, service, schedule }: JobView, wanted: number): string {
  if (wanted === present) return 'Nothing changes.';
  if (wanted < present) {
    const results = service || schedule !== null ? '' : ' Results are dropped, except in the history.';
    return `This ends and removes ${instancesText(wanted, present)}.${results}`;
  }
  const added = instancesText(present, wanted);
  if (state === 'STOPPED' || state === 'STOPPING') return `This adds ${added}. The job stays stopped.`;
  return state === 'SCHEDULED' ? `This adds ${added} to each run.` : `This starts ${added}.`;
}

/** The name of the button that restarts a job, and what it does; null while that is impossible. */
export function restartOf(job: JobView): readonly [name: string, effect: string] | null {
  const { state, service, schedule, succeeded, failed } = job;
  const instances = counted(job.count, 'instance');
  if (state === 'SCHEDULED') return ['Run now', `It runs ${instances} once, besides its schedule.`];
  if (state === 'STOPPED' && schedule !== null) return ['Start', 'Its schedule applies again.'];
  if (state === 'STOPPED' && (service || succeeded + failed === 0)) return ['Start', `This starts ${instances}.`];
  if (hasEnded(job)) {
    const repeated =
      succeeded === 0 ? '' : `, including the ${count(succeeded)} that ${succeeded === 1 ? 'has' : 'have'} succeeded`;
    return ['Run again', `This runs ${instances} from the start${repeated}. The present results are dropped.`];
  }
  return service && state !== 'STOPPING' ? ['Restart', 'Its instances are replaced step by step.'] : null;
}

/** What a retry does; null if there is none, or if it is the same as a start. */
export function retryText({ state, retry_count: retried = 0, succeeded, failed, count: all }: JobView): string | null {
  if (retried === 0 || succeeded + failed === 0 || state === 'STOPPING') return null;

  const runs = `This runs ${counted(retried, 'instance')}`;
  if (succeeded > 0 && retried >= all)
    return `${runs}, also those that have succeeded: the jobs before it have new results.`;
  const which =
    retried === failed
      ? ' that failed'
      : `: ${count(failed)} that failed, and ${count(retried - failed)} that did not finish`;
  const kept = succeeded === 0 ? '' : ` The results of the ${count(succeeded)} that succeeded stay.`;
  return `${runs}${failed === 0 ? ' that did not finish' : which}.${kept}`;
}
