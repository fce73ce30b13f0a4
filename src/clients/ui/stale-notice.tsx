/** Notices at the top of every page, when what it shows may no longer be true. */
import type { JSX } from 'preact';
import type { OverviewJson } from '../../protocol/master-responses.js';
import { link } from './route.js';
import { duration } from './format.js';

interface Props {
  readonly overview: OverviewJson;
  /** The master's time, in seconds. */
  readonly now: number;
  /** The latest request has failed. */
  readonly isFailing: boolean;
  readonly refresh: () => void;
}

/** From this age on, a page says how old its figures are. A large cluster is polled less often than that. */
const OLD_SECONDS = 10;

export function StaleNotice({ overview, now, isFailing, refresh }: Props): JSX.Element {
  const age = now - overview.now;
  return (
    <>
      {isFailing || age >= OLD_SECONDS ? (
        <p class="notice">
          This page shows the cluster as it was {duration(age)} ago. <button onClick={refresh}>Refresh</button>
        </p>
      ) : null}
      {isFailing ? null : <SilentAgents overview={overview} />}
    </>
  );
}

function SilentAgents({ overview }: Pick<Props, 'overview'>): JSX.Element | null {
  const { agents, silent_agents: late = 0 } = overview;
  const silent = late + agents.unreachable + agents.awaited;
  const all = Object.values(agents).reduce((sum, count) => sum + count, 0);
  if (2 * silent <= all) return null;

  return (
    <p class="notice">
      The master has no contact with{' '}
      <a href={link(['agents'])}>
        {silent} of {all} {all === 1 ? 'agent' : 'agents'}
      </a>
      . Their tasks may still run, and what this page says about them may be outdated.
    </p>
  );
}
