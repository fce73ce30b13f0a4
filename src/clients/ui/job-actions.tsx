/** The changes that users can make to a job: change, start, scale, restart, retry, roll back, stop, delete. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { hasEnded } from '../columns/jobs.js';
import type { JobView, VersionView } from '../../protocol/job-responses.js';
import { ChangeJob } from './change-job.jsx';
import { ConfirmButton } from './confirm.jsx';
import { requestChange } from './http-client.js';
import { restartOf, retryText, scaleText } from './job-effects.js';
import { CountField, hasFreeCount } from './job-form.jsx';
import { link } from './route.js';

export function RollBack({
  name,
  to: { revision, fields },
}: {
  readonly name: string;
  readonly to: VersionView;
}): JSX.Element {
  const run = (): Promise<void> => requestChange(`jobs/${encodeURIComponent(name)}/rollback?revision=${revision}`, {});
  const restored = fields.filter((field) => field !== 'count');
  return (
    <ConfirmButton name="Restore" question={`Roll back job ${name} to revision ${revision}?`} run={run}>
      <p>
        It returns to this description{restored.length === 0 ? '' : ` in ${restored.join(', ')}`}, and keeps its number
        of instances.
      </p>
    </ConfirmButton>
  );
}

function ScaleFields({ job }: { readonly job: JobView }): JSX.Element {
  const [wanted, setWanted] = useState(job.count);
  return (
    <>
      <CountField
        defaultValue={String(job.count)}
        onInput={({ currentTarget }) => setWanted(currentTarget.valueAsNumber)}
      />
      <p>{Number.isInteger(wanted) && wanted >= 0 ? scaleText(job, wanted) : 'Enter a number.'}</p>
    </>
  );
}

export function JobActions({ job }: { readonly job: JobView }): JSX.Element {
  const { name, state, schedule } = job;
  const send = (verb: string, body: object = {}): Promise<void> =>
    requestChange(`jobs/${encodeURIComponent(name)}/${verb}`, body);
  const [restart, effect] = restartOf(job) ?? [];
  const retried = retryText(job);
  const isActive = !hasEnded(job) && state !== 'STOPPING';
  const remove = (): Promise<void> => requestChange(`jobs/${encodeURIComponent(name)}/delete`, {}, link(['jobs']));
  const deletion = (
    <ConfirmButton name="Delete" question={`Delete job ${name}?`} run={remove}>
      <p>It is removed with its revisions. The history keeps its tasks.</p>
    </ConfirmButton>
  );
  // Only the history has an archived job, and without its command.
  if (job.archived === true) return deletion;
  return (
    <>
      {job.description_lost === true ? null : <ChangeJob name={name} />}
      {hasFreeCount(job.spec) ? (
        <ConfirmButton
          name="Scale"
          question={`Scale job ${name}?`}
          run={(fields) => send('scale', { count: Number(fields.get('count')) })}
        >
          <ScaleFields job={job} />
        </ConfirmButton>
      ) : null}
      {restart === undefined ? null : (
        <ConfirmButton name={restart} question={`${restart}: ${name}?`} run={() => send('restart')}>
          <p>{effect}</p>
        </ConfirmButton>
      )}
      {retried === null ? null : (
        <ConfirmButton name="Retry" question={`Retry job ${name}?`} run={() => send('retry')}>
          <p>{retried}</p>
        </ConfirmButton>
      )}
      {job.previous !== null && isActive ? (
        <ConfirmButton name="Roll back" question={`Roll back job ${name}?`} run={() => send('rollback')}>
          <p>It returns to its {job.service ? 'last healthy' : 'previous'} revision.</p>
        </ConfirmButton>
      ) : null}
      {isActive ? (
        <ConfirmButton name="Stop" question={`Stop job ${name}?`} run={() => send('stop')}>
          <p>All its instances are ended{schedule === null ? '' : ', and its schedule is suspended'}.</p>
        </ConfirmButton>
      ) : null}
      {hasEnded(job) && (job.volumes ?? []).length === 0 ? deletion : null}
    </>
  );
}
