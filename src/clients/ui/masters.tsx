/** The table of masters on the page of the cluster. */
import type { JSX } from 'preact';
import type { MasterJson, MasterListJson } from '../../protocol/master-responses.js';
import { electionProblems, MASTER_COLUMNS, MASTER_LIST } from '../columns/masters.js';
import { Status, Time } from './components.jsx';
import { usePageContext } from './context.js';
import { ErrorNotice } from './error-notice.jsx';
import { requestJson } from './http-client.js';
import { usePoll } from './poll.js';
import { webColumns } from './shared-columns.jsx';
import { Table } from './table.jsx';

const TONES = { leading: 'busy', standby: 'good', missing: 'bad' } as const;

const COLUMNS = webColumns(MASTER_COLUMNS, MASTER_LIST, {
  state: { show: ({ state }) => <Status tone={TONES[state]}>{state}</Status> },
  host: { isMinor: true },
});

function problemOf({ state, same_acls: isSame, seen_time: seen }: MasterJson): JSX.Element | string | null {
  if (state === 'missing')
    return (
      <>
        It was last in the election <Time at={seen} />.
      </>
    );
  return isSame === false ? "Its ACLs differ from the leader's. A failover would apply them." : null;
}

export function Masters(): JSX.Element | null {
  const isLive = usePageContext().overview.journal === undefined;
  const { data, error } = usePoll<MasterListJson>(isLive ? 'masters' : null, requestJson);
  if (data === null) return <ErrorNotice error={error} />;

  return (
    <>
      {electionProblems(data).map((problem) => (
        <p key={problem} class="notice" role="status">
          {problem}
        </p>
      ))}
      <Table
        name="masters"
        title="Masters"
        rows={data.masters}
        columns={COLUMNS}
        keyOf={({ address }) => address}
        details={problemOf}
      />
    </>
  );
}
