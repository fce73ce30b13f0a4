/** Page of the maintenance schedule. */
import type { MachineJson, MaintenanceScheduleJson, MaintenanceStatusJson } from '../../protocol/master-responses.js';
import type { JSX } from 'preact';
import { requestJson } from './http-client.js';
import { duration } from './format.js';
import { Status, Page, Time } from './components.jsx';
import { usePoll } from './poll.js';
import { type Column, Table } from './table.jsx';
import { ErrorNotice } from './error-notice.jsx';

interface Row {
  readonly machine: string;
  readonly state: 'up' | 'draining' | 'down';
  /** In seconds. */
  readonly start: number;
  /** In seconds; null: unlimited. */
  readonly lasts: number | null;
}

function nameOf({ hostname = '', ip = '' }: MachineJson): string {
  return hostname === '' || ip === '' ? hostname + ip : `${hostname} (${ip})`;
}

const TONES = { up: 'good', draining: 'odd', down: 'bad' } as const;

const COLUMNS: readonly Column<Row>[] = [
  { title: 'Machine', value: ({ machine }) => machine },
  { title: 'State', value: ({ state }) => state, show: ({ state }) => <Status tone={TONES[state]}>{state}</Status> },
  { title: 'Start', value: ({ start }) => start, show: ({ start }) => <Time at={start} isPlanned /> },
  {
    title: 'Duration',
    value: ({ lasts }) => lasts ?? Infinity,
    show: ({ lasts }) => (lasts === null ? 'unlimited' : duration(lasts)),
  },
];

function rowsOf({ windows = [] }: MaintenanceScheduleJson, status: MaintenanceStatusJson): Row[] {
  const names = (machines: readonly MachineJson[] = []): Set<string> => new Set(machines.map(nameOf));
  const down = names(status.down_machines);
  const draining = names(status.draining_machines?.map(({ id }) => id));
  return windows.flatMap(({ machine_ids: machines, unavailability: { start, duration: lasts } }) =>
    machines.map(nameOf).map((machine) => ({
      machine,
      state: down.has(machine) ? 'down' : draining.has(machine) ? 'draining' : 'up',
      start: start.nanoseconds / 1e9,
      lasts: lasts === undefined ? null : lasts.nanoseconds / 1e9,
    })),
  );
}

export function MaintenancePage(): JSX.Element {
  const schedule = usePoll<MaintenanceScheduleJson>('maintenance/schedule', requestJson);
  const status = usePoll<MaintenanceStatusJson>('maintenance/status', requestJson);
  const error = schedule.error ?? status.error;
  const isLoading = schedule.data === null || status.data === null;
  const rows = isLoading ? null : rowsOf(schedule.data, status.data);
  return (
    <Page title="Maintenance" hasHeading={false}>
      <ErrorNotice error={error} />
      <Table
        title="Maintenance"
        rows={rows}
        error={error}
        columns={COLUMNS}
        keyOf={({ machine, start }) => `${machine} ${start}`}
        empty="No maintenance is scheduled."
      />
    </Page>
  );
}
