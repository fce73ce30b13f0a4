/** Panel that says why a framework or role gets no offers, as the master explains it. */
import type { ExplanationJson, PlanJson } from '../../protocol/master-responses.js';
import type { JSX } from 'preact';
import { ErrorNotice } from './error-notice.jsx';
import { amounts } from './format.js';
import { requestJson } from './http-client.js';
import { usePoll } from './poll.js';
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

interface Props {
  /** Selects the object, as in the query of `/why`. */
  readonly of: Readonly<Record<string, string>>;
  readonly title?: string;
}

export function WhyPanel({ of, title = 'Offers' }: Props): JSX.Element | null {
  const { data, error } = usePoll<ExplanationJson>(`why?${new URLSearchParams(of).toString()}`, requestJson, POLL_MS);
  if (data === null) return <ErrorNotice error={error} />;
  const { summary, plan, forecast, reasons, agents } = data;
  const others = reasons.filter(({ text }) => !summary.includes(text.replace(/^it /, '')));
  return (
    <section class="offers" aria-label={title}>
      <h2>{title}</h2>
      <p>{summary}</p>
      {plan === undefined ? null : <Plan plan={plan} />}
      {forecast === undefined ? null : <p>Forecast: {forecast.text}.</p>}
      <Clauses title={plan === undefined ? null : 'Also:'} texts={others.map(({ text }) => text)} />
      <Table name="nearest" title="Most free resources" rows={agents} columns={AGENTS} keyOf={({ id }) => id} />
    </section>
  );
}
