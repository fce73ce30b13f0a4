/** The dialog that changes a job, as `mete apply` does: the master plans the change, and the user confirms its plan. */
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { AppliedJob, JobView } from '../../protocol/job-responses.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import { fieldLines } from '../columns/jobs.js';
import { ConfirmButton } from './confirm.jsx';
import { Pending } from './error-notice.jsx';
import { counted } from './format.js';
import { posting, requestChange, RequestError, requestJson, sentence } from './http-client.js';
import { scaleText } from './job-effects.js';
import { ChangedJobFields, textsOf, withEntered } from './job-form.jsx';

/** Throws RequestError. */
async function readApplied(name: string): Promise<JobView & { readonly applied: JobSpec }> {
  const { applied, ...job } = await requestJson<JobView>(`jobs/${encodeURIComponent(name)}?limit=0&applied`);
  if (applied === undefined) throw new RequestError('forbidden', 'You are not authorized to change this job.');
  return { ...job, applied };
}

type AppliedView = Awaited<ReturnType<typeof readApplied>>;

/** Reads the job once, when the dialog opens: the fields must not change while the user types. */
function Fields({
  name,
  onRead,
}: {
  readonly name: string;
  readonly onRead: (job: AppliedView | null) => void;
}): JSX.Element {
  const [job, setJob] = useState<AppliedView | null>(null);
  const [error, setError] = useState<RequestError | null>(null);
  useEffect(() => void readApplied(name).then(setJob, setError), []);
  onRead(job);
  if (error !== null) return <p class="failure">{error.message}</p>;
  if (job === null) return <Pending error={null} />;
  return (
    <>
      <ChangedJobFields spec={job.applied} texts={textsOf(job.applied, job.count)} />
      <p class="soft">Its other settings, such as variables, files and the health check, stay as they are.</p>
    </>
  );
}

function effectOf({ step, stopped, count: wanted }: AppliedJob, job: JobView): string {
  const count = wanted ?? job.count;
  const results = job.succeeded + job.failed;
  const dropped = results === 0 ? '' : ` The results of ${counted(results, 'instance')} are dropped.`;
  const scaled = count === job.count ? '' : ` ${scaleText(job, count)}`;
  if (stopped) return `It stays stopped.${step === 'rerun' ? dropped : ''}`;
  if (step === 'roll') return `Its instances are replaced step by step, in a rolling update.${scaled}`;
  if (step === 'redescribe') return 'Its next run has the new settings.';
  if (step === 'adjust') return `No instance is replaced.${scaled}`;
  return `It runs again from the start, with ${counted(count, 'instance')}.${dropped}`;
}

export function ChangeJob({ name }: { readonly name: string }): JSX.Element {
  const shown = useRef<AppliedView | null>(null);
  /** The body of the request whose plan the user has seen. */
  const planned = useRef<object>({});

  const review = async (fields: FormData): Promise<JSX.Element> => {
    if (shown.current === null) throw new RequestError('other', 'The job has not been loaded.');
    const texts = textsOf(shown.current.applied, shown.current.count);
    // Another user may have changed other fields since the dialog was opened.
    const job = await readApplied(name);
    const spec = withEntered(job.applied, texts, fields);
    const body = { jobs: [spec], versions: { [name]: job.version } };
    const plan = (await requestJson<{ jobs: AppliedJob[] }>('apply', posting({ ...body, dry_run: true }))).jobs[0]!;
    if (plan.action === 'unchanged') throw new RequestError('other', 'Nothing has changed.');

    planned.current = body;
    return (
      <>
        <ul>
          {fieldLines(plan.before, spec, plan.fields).map((line) => (
            <li key={line}>{line}</li>
          ))}
        </ul>
        <p>{effectOf(plan, job)}</p>
        {plan.takes_over === true ? <p>You take it over from {job.principal}.</p> : null}
        {plan.warning == null ? null : <p class="failure">{sentence(plan.warning)}</p>}
      </>
    );
  };
  return (
    <ConfirmButton
      name="Change"
      question={`Change job ${name}`}
      review={review}
      run={() => requestChange('apply', planned.current)}
    >
      <Fields name={name} onRead={(job) => (shown.current = job)} />
    </ConfirmButton>
  );
}
