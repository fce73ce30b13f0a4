/** The dialog that runs a new job. It submits the job once, and asks before it replaces one that has ended. */
import type { JSX } from 'preact';
import { useRef } from 'preact/hooks';
import type { JobView } from '../../protocol/job-responses.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import { hasEnded, specFacts } from '../columns/jobs.js';
import { ConfirmButton } from './confirm.jsx';
import { counted } from './format.js';
import { CHANGED, isNotFound, isTemporary, isUncertain, posting, RequestError, requestJson } from './http-client.js';
import { NewJobFields, newSpecIn } from './job-form.jsx';
import { link } from './route.js';

/** The pauses between the attempts of a submission. Together they outlast the restart or failover of a master. */
const RETRY_MS = [250, 500, 1_000, 2_000, 4_000, 8_000, 8_000, 8_000];
const ATTEMPT_TIMEOUT_MS = 15_000;
const KEY_BYTES = 16;

/** Browsers have `randomUUID` only for pages with TLS. */
function newKey(): string {
  return [...crypto.getRandomValues(new Uint8Array(KEY_BYTES))]
    .map((byte) => byte.toString(16).padStart(2, '0'))
    .join('');
}

/** The master adds one job for a key, however often it gets the request. Throws RequestError. */
async function submit(spec: JobSpec, key: string): Promise<void> {
  for (let attempt = 0; ; attempt++) {
    try {
      await requestJson(`jobs?key=${key}`, { ...posting(spec), signal: AbortSignal.timeout(ATTEMPT_TIMEOUT_MS) });
      return;
    } catch (error) {
      const pauseMs = RETRY_MS[attempt];
      if (!(error instanceof RequestError)) throw error;
      // A new leader may have the job from an earlier attempt.
      if (!isUncertain(error) && !(attempt > 0 && error.kind === 'redirected')) throw error;
      if (pauseMs === undefined || error.kind === 'redirected') {
        const advice = `Look for it on the page Jobs, or press the button again: that does not run it twice.`;
        throw new RequestError(error.kind, `${error.message} The job ${spec.name} may exist. ${advice}`);
      }
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
  }
}

/** What a former job has and a new description lacks, a line for each. */
function lossesOf({ spec: former, versions = [], succeeded, failed }: JobView, spec: JobSpec): string[] {
  const facts = new Map(specFacts(former));
  const lostFields = Object.keys(former).filter((field) => !(field in spec));
  const settings = lostFields.flatMap((field) => {
    const without = Object.fromEntries(Object.entries(former).filter(([other]) => other !== field)) as JobSpec;
    const own = specFacts(without).filter(([title, value]) => facts.get(title) !== value);
    return own.length === 0 ? [`Its field ${field}`] : own.map(([title]) => `${title}: ${facts.get(title)}`);
  });
  const replaced = specFacts(spec).filter(
    ([title, value]) => value !== '' && facts.get(title) !== '' && facts.get(title) !== value,
  );
  return [
    ...new Set([...replaced.map(([title]) => `${title}: ${facts.get(title)}`), ...settings]),
    ...(versions.length < 2 ? [] : [`Its ${counted(versions.length - 1, 'earlier revision')}`]),
    ...(succeeded + failed === 0
      ? []
      : [`The results of its ${counted(succeeded + failed, 'instance')}, except in the history`]),
  ];
}

/** Throws RequestError. */
async function reviewName(spec: JobSpec): Promise<JSX.Element | null> {
  const { name } = spec;
  const former = await requestJson<JobView>(`jobs/${encodeURIComponent(name)}?limit=0&archived=no`).catch(
    (error: unknown) => {
      if (isNotFound(error)) return null;
      throw error;
    },
  );
  // A name of digits may be the number of another job.
  if (former?.name !== name) return null;
  if (!hasEnded(former))
    throw new RequestError('other', `The job ${name} exists. Choose another name, or change it on its page.`);

  const losses = lossesOf(former, spec);
  return (
    <>
      <p>
        This replaces the {former.state.toLowerCase()} job <a href={link(['jobs', name])}>{name}</a>.
        {losses.length === 0 ? '' : ' To keep its settings, change it on its page instead. These are lost:'}
      </p>
      <ul>
        {losses.map((line) => (
          <li key={line}>{line}</li>
        ))}
      </ul>
    </>
  );
}

export function NewJob(): JSX.Element {
  /** The submission whose outcome is unknown. Only the same description may repeat its key. */
  const open = useRef<{ readonly text: string; readonly key: string } | null>(null);
  const review = async (fields: FormData): Promise<JSX.Element | null> => {
    const spec = newSpecIn(fields);
    // A job of this name may be the one that the user is about to submit again.
    return open.current?.text === JSON.stringify(spec) ? null : reviewName(spec);
  };
  const run = async (fields: FormData): Promise<void> => {
    const spec = newSpecIn(fields);
    const text = JSON.stringify(spec);
    if (open.current?.text !== text) open.current = { text, key: newKey() };
    await submit(spec, open.current.key).catch((error: unknown) => {
      if (!(error instanceof RequestError && isTemporary(error))) open.current = null;
      throw error;
    });
    open.current = null;
    dispatchEvent(new Event(CHANGED));
  };
  return (
    <p class="actions">
      <ConfirmButton name="Run" question="Run a job" review={review} run={run}>
        <NewJobFields />
      </ConfirmButton>
    </p>
  );
}
