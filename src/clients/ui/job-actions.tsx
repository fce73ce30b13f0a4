/** The changes that users can make to jobs: run, start, scale, restart, retry, roll back, stop, delete. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { hasEnded } from '../columns/jobs.js';
import type { JobSummary, JobView } from '../../protocol/job-responses.js';
import { ConfirmButton, Field } from './confirm.jsx';
import { count } from './format.js';
import { requestChange } from './http-client.js';
import { link } from './route.js';

/** The description in the fields of the dialog. */
function specIn(fields: FormData): object {
  const text = (name: string): string | undefined => (fields.get(name) as string | null)?.trim() || undefined;
  return {
    name: text('name'),
    role: text('role'),
    command: text('command'),
    image: text('image'),
    count: Number(text('count')),
    resources: { cpus: Number(text('cpus')), mem: Number(text('mem')) },
    restart: text('kind') === 'service' ? 'always' : undefined,
    ports: text('ports')?.split(/[\s,]+/),
    schedule: text('schedule'),
    timezone: text('timezone'),
  };
}

function CountField({ value }: { readonly value: number }): JSX.Element {
  return <Field label="Instances" name="count" type="number" min="0" max="100000" defaultValue={`${value}`} required />;
}

function JobFields(): JSX.Element {
  const [kind, setKind] = useState('once');
  const { timeZone } = Intl.DateTimeFormat().resolvedOptions();
  return (
    <>
      <Field label="Name" name="name" required pattern="[A-Za-z0-9][A-Za-z0-9_\-]*" />
      <Field label="Role (optional)" name="role" placeholder="*" />
      <Field label="Command line" name="command" />
      <Field label="Image (optional)" name="image" />
      <div class="fields">
        <CountField value={1} />
        <Field label="CPUs" name="cpus" type="number" min="0.001" step="0.001" defaultValue="1" required />
        <Field label="Memory (MB)" name="mem" type="number" min="1" defaultValue="128" required />
      </div>
      <label class="field">
        Runs
        <select name="kind" value={kind} onChange={({ currentTarget }) => setKind(currentTarget.value)}>
          <option value="once">once</option>
          <option value="service">always, as a service</option>
          <option value="schedule">on a schedule</option>
        </select>
      </label>
      {kind === 'service' ? <Field label="Names of ports (optional)" name="ports" placeholder="http" /> : null}
      {kind === 'schedule' ? (
        <div class="fields">
          <Field label="Schedule (crontab)" name="schedule" placeholder="0 2 * * *" required />
          <Field label="Time zone" name="timezone" defaultValue={timeZone} />
        </div>
      ) : null}
    </>
  );
}

export function NewJob(): JSX.Element {
  return (
    <p class="actions">
      <ConfirmButton name="Run" question="Run a job" run={(fields) => requestChange('jobs', specIn(fields))}>
        <JobFields />
      </ConfirmButton>
    </p>
  );
}

/** The name of the button that restarts a job, and what it does; null while that is impossible. */
function restartOf(job: JobSummary): readonly [name: string, effect: string] | null {
  const { state, service, schedule } = job;
  if (state === 'SCHEDULED') return ['Run now', 'It runs once, besides its schedule.'];
  if (state === 'STOPPED') return ['Start', schedule === null ? 'Its instances start.' : 'Its schedule applies again.'];
  if (hasEnded(job)) return ['Run again', 'All its instances run again.'];
  return service && state !== 'STOPPING' ? ['Restart', 'Its instances are replaced step by step.'] : null;
}

export function RollBack({ name, revision }: { readonly name: string; readonly revision: number }): JSX.Element {
  const run = (): Promise<void> => requestChange(`jobs/${encodeURIComponent(name)}/rollback?revision=${revision}`, {});
  return (
    <ConfirmButton name="Restore" question={`Roll back job ${name} to revision ${revision}?`} run={run}>
      <p>It returns to this description, and keeps its number of instances.</p>
    </ConfirmButton>
  );
}

export function JobActions({ job }: { readonly job: JobView }): JSX.Element {
  const { name, state, failed, schedule } = job;
  const send = (verb: string, body: object = {}): Promise<void> =>
    requestChange(`jobs/${encodeURIComponent(name)}/${verb}`, body);
  const [restart, effect] = restartOf(job) ?? [];
  const isActive = !hasEnded(job) && state !== 'STOPPING';
  const remove = (): Promise<void> => requestChange(`jobs/${encodeURIComponent(name)}/delete`, {}, link(['jobs']));
  return (
    <>
      <ConfirmButton
        name="Scale"
        question={`Scale job ${name}?`}
        run={(fields) => send('scale', { count: Number(fields.get('count')) })}
      >
        <CountField value={job.count} />
      </ConfirmButton>
      {restart === undefined ? null : (
        <ConfirmButton name={restart} question={`${restart}: ${name}?`} run={() => send('restart')}>
          <p>{effect}</p>
        </ConfirmButton>
      )}
      {failed === 0 ? null : (
        <ConfirmButton name="Retry" question={`Retry job ${name}?`} run={() => send('retry')}>
          <p>{failed === 1 ? 'Its failed instance runs' : `Its ${count(failed)} failed instances run`} again.</p>
        </ConfirmButton>
      )}
      {job.previous !== null && isActive ? (
        <ConfirmButton name="Roll back" question={`Roll back job ${name}?`} run={() => send('rollback')}>
          <p>It returns to its {job.service ? 'last healthy' : 'previous'} version.</p>
        </ConfirmButton>
      ) : null}
      {isActive ? (
        <ConfirmButton name="Stop" question={`Stop job ${name}?`} run={() => send('stop')}>
          <p>All its instances are ended{schedule === null ? '' : ', and its schedule is suspended'}.</p>
        </ConfirmButton>
      ) : null}
      {hasEnded(job) && (job.volumes ?? []).length === 0 ? (
        <ConfirmButton name="Delete" question={`Delete job ${name}?`} run={remove}>
          <p>It is removed with its versions. The history keeps its tasks.</p>
        </ConfirmButton>
      ) : null}
    </>
  );
}
