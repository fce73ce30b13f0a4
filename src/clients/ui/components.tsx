/** Components shared by all pages. */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import type { TaskState } from '../../protocol/messages/task.js';
import type { AmountsJson } from '../../protocol/master-responses.js';
import { usePageContext } from './context.js';
import { stateText, TONES } from './task-states.js';
import { amount, exact, hostPort, kindName, percent, relative } from './format.js';

/** The maximum JavaScript date, in seconds: timestamps of executors can have any value. */
const LAST_TIME = 8_640_000_000_000;

interface TimeProps {
  /** In seconds; 0 or absent: never. */
  readonly at: number | undefined;
  /** Whether it may be later than now; otherwise that only means that two clocks differ. */
  readonly isPlanned?: boolean;
}

/** A relative time by the master's clock, with the date as tooltip. */
export function Time({ at, isPlanned = false }: TimeProps): JSX.Element {
  const { now } = usePageContext();
  if (at === undefined || at === 0 || !(Math.abs(at) <= LAST_TIME)) return <span class="soft">–</span>;
  return (
    <time dateTime={new Date(at * 1000).toISOString()} title={exact(at)}>
      {relative(isPlanned ? at : Math.min(at, now), now)}
    </time>
  );
}

export function State({ of: state }: { readonly of: TaskState }): JSX.Element {
  return <Status tone={TONES[state] ?? ''}>{stateText(state)}</Status>;
}

/** A status with a colored dot. */
export function Status({
  tone,
  children,
}: {
  readonly tone: string;
  readonly children: ComponentChildren;
}): JSX.Element {
  return <span class={`mark ${tone}`}>{children}</span>;
}

export interface Fact {
  readonly name: string;
  readonly value: ComponentChildren;
}

/** A list of names with values; empty values are omitted. */
export function FactList({ of: facts }: { readonly of: readonly Fact[] }): JSX.Element {
  const known = facts.filter(({ value }) => value !== undefined && value !== null && value !== '');
  return (
    <dl class="facts">
      {known.map(({ name, value }) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

/** Parent pages: names and links. */
export type ParentPages = readonly (readonly [name: string, href: string])[];

interface PageProps {
  readonly title: string;
  readonly parents?: ParentPages;
  /** False if the heading is redundant or part of the main table. */
  readonly hasHeading?: boolean;
  readonly children: ComponentChildren;
}

/** A page with heading and window title. */
export function Page({ title, parents = [], hasHeading = true, children }: PageProps): JSX.Element {
  const { cluster, hostname } = usePageContext().overview;
  useEffect(() => {
    document.title = `${title} · ${cluster ?? hostname}`;
  }, [title, cluster, hostname]);
  return (
    <>
      {parents.length === 0 ? null : (
        <p class="trail">
          {parents.map(([name, href]) => (
            <span key={name}>
              <a href={href}>{name}</a> /{' '}
            </span>
          ))}
        </p>
      )}
      {hasHeading ? <h1>{title}</h1> : null}
      {children}
    </>
  );
}

/** Instructions for a cluster without agents. */
export function NoAgents(): JSX.Element {
  const { hostname, port } = usePageContext().overview;
  return (
    <>
      No agent has registered. Start one on each machine:{' '}
      <code>{`mete agent --master ${hostPort(hostname, port)}`}</code>
    </>
  );
}

function share(part: number, total: number): number {
  return total === 0 ? 0 : Math.min(1, part / total);
}

/** Used and total amount in a table cell. */
export function Use({ kind, used, total }: { kind: string; used: number; total: number }): JSX.Element {
  return (
    <span class="use">
      {amount(used, kind)} <span class="soft">/ {amount(total, kind)}</span>
      <span class="bar" aria-hidden="true">
        <i class="allocated" style={{ width: `${100 * share(used, total)}%` }} />
      </span>
    </span>
  );
}

/** Allocated and offered amount of a resource as a bar, with a text for screen readers. */
function ResourceBar({ kind, of: of }: { readonly kind: string; readonly of: AmountsJson }): JSX.Element {
  const { total, allocated, offered } = of;
  const name = kindName(kind);
  const idle = Math.max(0, total - allocated - offered);
  const texts = [allocated, offered, idle, total].map((value) => amount(value, kind));
  const words = `${name}: ${texts[0]!} allocated, ${texts[1]!} offered, ${texts[2]!} idle of ${texts[3]!}`;
  return (
    <div class="resource">
      <b>{name}</b>
      <span class="figure">{percent(share(allocated, total))}</span>
      <span class="bar" role="img" aria-label={words}>
        <i class="allocated" style={{ width: `${100 * share(allocated, total)}%` }} />
        <i class="offered" style={{ width: `${100 * share(offered, total)}%` }} />
      </span>
      <span class="amounts">
        {texts.map((text, i) => (
          <span key={i}>{text}</span>
        ))}
      </span>
    </div>
  );
}

/** Bars of several resources with a legend. */
export function ResourceBars({ of: bars }: { readonly of: readonly (readonly [string, AmountsJson])[] }): JSX.Element {
  return (
    <section class="resources">
      <h2>Resources</h2>
      <div class="resource key" aria-hidden="true">
        <span class="amounts">
          <span class="allocated">allocated</span>
          <span class="offered">offered</span>
          <span class="idle">idle</span>
          <span>total</span>
        </span>
      </div>
      {bars.map(([kind, of]) => (
        <ResourceBar key={kind} kind={kind} of={of} />
      ))}
    </section>
  );
}
