/** Panel that says why a job, framework or role gets no offers, as the master explains it. */
import type { ExplanationJson, PlanJson } from '../../protocol/master-responses.js';
import type { JSX } from 'preact';
import type { JobView } from '../../protocol/job-responses.js';
import { explainJob, otherReasons } from '../common/explain-job.js';
import { usePageContext } from './context.js';
import { ErrorNotice } from './error-notice.jsx';
import { amounts } from './format.js';
import { readMaster, requestJson } from './http-client.js';
import { type Polled, usePoll } from './poll.js';
import { link } from './route.js';
import { type Column, Table } from './table.jsx';

/** Explanations evaluate every agent and simulate the next hours, so they are requested less often than lists. */
const POLL_MS = 15_000;

type NearAgent = ExplanationJson['agents'][0];

const AGENTS: readonly Column<NearAgent>[] = [
  {
    title: 'Agent',
    value: ({ hostname }) => hostname,
    show: ({ id, hostname }) => <a href={link(['agents', id])}>{hostname}</a>,
  },
  { title: 'Free', value: ({ free }) => amounts(free) },
  { title: 'Not offered', value: ({ text }) => text },
];

function Clauses({ title, texts }: { title: string | null; texts: readonly string[] }): JSX.Element | null {
  if (texts.length === 0) return null;
  return (
    <>
      {title === null ? null : <p>{title}</p>}
      <ul>
        {texts.map((text, i) => (
          <li key={i}>{text}</li>
        ))}
      </ul>
    </>
  );
}

function Plan({ plan }: { plan: PlanJson }): JSX.Element {
  return (
    <>
      <p>
        <strong>Planned start: {plan.text}.</strong>
      </p>
      <Clauses title="It comes after:" texts={plan.waits_for} />
      <Clauses title="It would start:" texts={plan.earlier} />
    </>
  );
}

interface PanelProps {
  readonly title: string;
  readonly of: Polled<ExplanationJson>;
}

function Panel({ title, of: { data, error } }: PanelProps): JSX.Element {
  if (data === null) return <ErrorNotice error={error} />;
  const { summary, plan, forecast, agents } = data;
  return (
    <section class="offers" aria-label={title}>
      <h2>{title}</h2>
      <p>{summary}</p>
      {plan === undefined ? null : <Plan plan={plan} />}
      {forecast === undefined ? null : <p>Forecast: {forecast.text}.</p>}
      <Clauses title={plan === undefined ? null : 'Also:'} texts={otherReasons(data)} />
      <Table name="nearest" title="Most free resources" rows={agents} columns={AGENTS} keyOf={({ id }) => id} />
    </section>
  );
}

interface Props {
  /** Selects the object, as in the query of `/why`. */
  readonly of: Readonly<Record<string, string>>;
  readonly title?: string;
}

export function WhyPanel({ of, title = 'Offers' }: Props): JSX.Element {
  const polled = usePoll<ExplanationJson>(`why?${new URLSearchParams(of).toString()}`, requestJson, POLL_MS);
  return <Panel title={title} of={polled} />;
}

/** The job must have a framework. */
export function JobWhyPanel({ job }: { readonly job: JobView }): JSX.Element {
  const { now } = usePageContext();
  const key = `why ${job.name} ${job.version} ${job.request_id} ${job.state}`;
  const polled = usePoll(key, () => explainJob(readMaster, job, 1000 * now), POLL_MS);
  return <Panel title="Why instances wait" of={polled} />;
}
