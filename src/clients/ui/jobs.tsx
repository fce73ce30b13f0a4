/** Page of all jobs that the master looks after; page of a job with its instances and runs. */
import type { JSX } from 'preact';
import {
  addressesOf,
  changesOf,
  frameworkOfInstance,
  healthyText,
  inOrder,
  provenTitle,
  restartsText,
  screenState,
  specFacts,
} from '../columns/jobs.js';
import type { InstanceView, JobSummary, JobView, RunView, VersionView } from '../../protocol/job-responses.js';
import { FactList, Page, ResourceBars, Status, Time } from './components.jsx';
import { usePageContext } from './context.js';
import { ErrorNotice, Pending } from './error-notice.jsx';
import { count, duration, exact } from './format.js';
import { OtherFrameworks } from './frameworks.jsx';
import { requestJson } from './http-client.js';
import { JobActions, RollBack } from './job-actions.jsx';
import { JobOutput } from './job-logs.jsx';
import { NewJob } from './new-job.jsx';
import { type Searched, usePoll, useSearchPoll } from './poll.js';
import { RoleShares } from './roles.jsx';
import { link } from './route.js';
import { type Column, Id, Table, useSearch } from './table.jsx';
import { JobWhyPanel } from './why.jsx';

/** States of jobs, instances and runs by their color; the others are on their way, or need attention. */
const TONES: Readonly<Record<string, string>> = {
  RUNNING: 'busy',
  SUCCEEDED: 'good',
  FAILED: 'bad',
  FAILING: 'bad',
  DOWN: 'bad',
  BACKOFF: 'bad',
  MISSED: 'bad',
  STOPPED: '',
  SCHEDULED: '',
  CANCELLED: '',
};

function State({ of: state }: { readonly of: string }): JSX.Element {
  return <Status tone={TONES[state] ?? 'odd'}>{state.toLowerCase()}</Status>;
}

const NAMED_SERVICES = 5;

function DownNotice({ jobs }: { readonly jobs: readonly JobSummary[] }): JSX.Element | null {
  const names = jobs.filter(({ down }) => down === true).map(({ name }) => name);
  if (names.length === 0) return null;

  const more = names.length > NAMED_SERVICES ? ` and ${count(names.length - NAMED_SERVICES)} more` : '';
  return (
    <p class="notice alarm" role="alert">
      Down, with no healthy instance: {names.slice(0, NAMED_SERVICES).join(', ') + more}
    </p>
  );
}

/** `3 of 5 running`, or `40 of 100 succeeded, 2 failed`. */
function progressOf({ state, service, count: wanted, running, healthy, succeeded, failed }: JobSummary): string {
  if (state === 'SCHEDULED') return `${count(wanted)} in each run`;
  const health = healthy < running ? `, ${count(healthy)} healthy` : '';
  if (service) return `${count(running)} of ${count(wanted)} running${health}`;
  const failures = failed === 0 ? '' : `, ${count(failed)} failed`;
  const others = running === 0 ? '' : `, ${count(running)} running`;
  return `${count(succeeded)} of ${count(wanted)} succeeded${failures}${others}`;
}

function messageOf({ message }: { readonly message: string }): string | null {
  return message === '' ? null : message;
}

const RUN_TIMES: readonly Column<JobSummary>[] = [
  {
    title: 'Last run',
    value: ({ last_run: run }) => run?.started ?? 0,
    show: ({ last_run: run }) =>
      run === null ? (
        ''
      ) : (
        <>
          <State of={run.state} /> <Time at={run.started ?? 0} />
        </>
      ),
  },
  {
    title: 'Next run',
    value: ({ next_run: next }) => next ?? 0,
    show: ({ next_run: next }) => (next === null ? '' : <Time at={next} isPlanned />),
  },
];

function jobColumns(hasSchedules: boolean): readonly Column<JobSummary>[] {
  return [
    { title: 'Job', value: ({ name }) => name, show: ({ name }) => <a href={link(['jobs', name])}>{name}</a> },
    { title: 'State', value: screenState, show: (job) => <State of={screenState(job)} /> },
    { title: 'Instances', value: ({ running }) => running, show: (job) => progressOf(job) + restartsText(job) },
    ...(hasSchedules ? RUN_TIMES : []),
    {
      title: 'Role',
      value: ({ role }) => role,
      show: ({ role }) => <a href={link(['roles', role])}>{role}</a>,
      isMinor: true,
    },
    { title: 'Changed', value: ({ changed }) => changed, show: ({ changed }) => <Time at={changed} />, isMinor: true },
    { title: 'Output', value: () => '', show: ({ name }) => <a href={link(['jobs', name, 'logs'])}>logs</a> },
  ];
}

/** The master sends only so many; a search finds the others. */
const LISTED_JOBS = 1000;

export function JobsPage(): JSX.Element {
  const { route, overview } = usePageContext();
  const search = route.query.get('search') ?? '';
  const query = new URLSearchParams({ limit: String(LISTED_JOBS), search });
  const { data, error } = usePoll<{ jobs: readonly JobSummary[]; total?: number }>(`jobs?${query}`, requestJson);
  return (
    <Page title="Jobs" hasHeading={false}>
      <DownNotice jobs={data?.jobs ?? []} />
      <div class="glance">
        <ResourceBars of={Object.entries(overview.resources).filter(([, { total }]) => total > 0)} />
      </div>
      <ErrorNotice error={error} />
      <Table
        title="Jobs"
        rows={data === null ? null : inOrder(data.jobs)}
        isSearchedByMaster
        total={data?.total}
        error={error}
        columns={jobColumns(data?.jobs.some(({ schedule }) => schedule !== null) ?? false)}
        keyOf={({ name }) => name}
        details={messageOf}
        empty="No jobs."
      />
      <NewJob />
      <OtherFrameworks />
      <RoleShares />
    </Page>
  );
}

function instanceColumns(job: JobView, now: number): Column<InstanceView>[] {
  const { name, service, spec, versions = [] } = job;
  const secondsOf = ({ started, ended }: InstanceView): number => Math.max(0, (ended ?? now) - (started ?? Infinity));
  const health: Column<InstanceView> = { title: 'Healthy', value: healthyText };
  const revision: Column<InstanceView> = { title: 'Revision', value: (instance) => instance.revision ?? '' };
  const address: Column<InstanceView> = { title: 'Address', value: (instance) => addressesOf(instance).join(', ') };
  return [
    { title: 'Instance', value: ({ index }) => index, show: ({ index }) => `${name}.${index}` },
    {
      title: 'State',
      value: ({ state }) => state,
      show: ({ state, retry }) => (
        <>
          <State of={state} /> {retry === null ? null : <Time at={retry} isPlanned />}
        </>
      ),
    },
    ...(service || versions.length > 1 ? [revision] : []),
    ...(service || spec.health !== undefined ? [health] : []),
    ...(job.instances.some((instance) => addressesOf(instance).length > 0) ? [address] : []),
    {
      title: 'Task',
      value: ({ task_id: task }) => task ?? '',
      show: (instance) => {
        const task = instance.task_id;
        const framework = frameworkOfInstance(job, instance) ?? '';
        return task === null ? '' : <a href={link(['frameworks', framework, 'tasks', task])}>{task}</a>;
      },
    },
    {
      title: 'Agent',
      value: ({ agent_id: agent }) => agent ?? '',
      id: ({ agent_id: agent }) => agent ?? '',
      show: ({ agent_id: agent }) =>
        agent === null ? (
          ''
        ) : (
          <a href={link(['agents', agent])}>
            <Id of={agent} />
          </a>
        ),
    },
    {
      title: 'Started',
      value: ({ started }) => started ?? 0,
      show: ({ started = null }) => (started === null ? '' : <Time at={started} />),
      isMinor: true,
    },
    {
      title: 'Duration',
      value: secondsOf,
      show: (instance) => ((instance.started ?? null) === null ? '' : duration(secondsOf(instance))),
      isMinor: true,
    },
    { title: 'Failures', value: ({ failures }) => failures, isNumber: true, isMinor: true },
    {
      title: 'Output',
      value: () => '',
      show: ({ index }) => <a href={link(['jobs', name, 'logs'], { index: String(index) })}>logs</a>,
    },
  ];
}

function Runs({ runs }: { readonly runs: readonly RunView[] }): JSX.Element {
  const { now } = usePageContext();
  const dueOf = ({ scheduled, started }: RunView): number => scheduled ?? started ?? 0;
  const secondsOf = ({ started, ended }: RunView): number => Math.max(0, (ended ?? now) - (started ?? Infinity));
  const columns: readonly Column<RunView>[] = [
    { title: 'Run', value: dueOf, show: (run) => exact(dueOf(run)) },
    {
      title: 'State',
      value: ({ state }) => state,
      show: ({ state, count: times }) => (
        <>
          <State of={state} />
          {times > 1 ? ` ${count(times)} times` : ''}
        </>
      ),
    },
    { title: 'Duration', value: secondsOf, show: (run) => (run.started === null ? '' : duration(secondsOf(run))) },
    { title: 'Started by', value: ({ scheduled }) => (scheduled === null ? 'a user' : 'the schedule'), isMinor: true },
  ];
  return (
    <Table
      name="runs"
      title="Last runs"
      rows={runs}
      columns={columns}
      keyOf={(run) => `${dueOf(run)} ${run.started}`}
      details={messageOf}
      empty="None yet."
    />
  );
}

function Versions({ job: { name, spec, versions = [] } }: { readonly job: JobView }): JSX.Element | null {
  const deployer: Column<VersionView> = { title: 'Deployed by', value: ({ deployed_by: by }) => by ?? '' };
  const hasPrincipals = versions.some((version) => deployer.value(version) !== '');
  const columns: readonly Column<VersionView>[] = [
    { title: 'Revision', value: ({ revision }) => revision },
    ...(hasPrincipals ? [deployer] : []),
    { title: provenTitle(spec), value: ({ healthy }) => (healthy ? 'yes' : 'no') },
    {
      title: 'Replaced',
      value: ({ replaced }) => replaced ?? Infinity,
      show: ({ replaced }) => (replaced === null ? 'current' : <Time at={replaced} />),
    },
    { title: 'Differs from current in', value: ({ fields }) => fields.join(', '), isMinor: true },
    {
      title: 'Action',
      value: () => '',
      show: (version) => (version.replaced === null ? '' : <RollBack name={name} to={version} />),
    },
  ];
  if (versions.length < 2) return null;
  const keyOf = ({ revision }: VersionView): string => String(revision);
  return (
    <Table
      name="versions"
      title="Revisions"
      rows={versions}
      columns={columns}
      keyOf={keyOf}
      details={(version) => changesOf(version).join('\n') || null}
      empty="None."
    />
  );
}

function JobDetails({
  job,
  of: { found, error },
}: {
  readonly job: JobView;
  readonly of: Searched<JobView>;
}): JSX.Element {
  const { now } = usePageContext();
  const { name, message, next_run: next, framework_id: framework } = job;
  const isWaiting = framework !== null && job.waiting > 0;
  return (
    <>
      <DownNotice jobs={[job]} />
      <FactList
        of={[
          { name: 'State', value: <State of={screenState(job)} /> },
          { name: 'Instances', value: progressOf(job) + restartsText(job) },
          { name: 'Next run', value: next === null ? '' : <Time at={next} isPlanned /> },
          ...specFacts(job.spec).map(([title, value]) => ({ name: title, value })),
          { name: 'Role', value: <a href={link(['roles', job.role])}>{job.role}</a> },
          { name: 'Principal', value: job.principal },
          { name: 'Revision', value: job.versions?.[0]?.revision },
          { name: 'Changed', value: <Time at={job.changed} /> },
        ]}
      />
      {message === '' ? null : (
        <p class="notice" role="status">
          {message}
        </p>
      )}
      <p class="actions">
        <JobActions job={job} />
        <a href={link(['jobs', name, 'logs'])}>Logs of all instances</a>
        <a href={link(['history'], { job: name, by: 'agent' })}>History</a>
      </p>
      {job.failing === undefined ? null : <JobOutput name={name} />}
      {isWaiting ? <JobWhyPanel job={job} /> : null}
      {job.schedule === null && job.runs.length === 0 ? null : <Runs runs={job.runs} />}
      <Table
        name="instances"
        title="Instances"
        rows={found?.instances ?? null}
        error={error}
        isSearchedByMaster
        total={found?.instances_found ?? found?.instances_total}
        columns={instanceColumns(job, now)}
        keyOf={({ index }) => String(index)}
        details={(instance) => (instance.state === 'SUCCEEDED' ? null : messageOf(instance))}
        empty="None."
      />
      <Versions job={job} />
    </>
  );
}

export function JobPage({ name }: { readonly name: string }): JSX.Element {
  const search = useSearch('instances');
  const path = `jobs/${encodeURIComponent(name)}`;
  const polled = useSearchPoll(path, search, () =>
    requestJson<JobView>(search === '' ? path : `${path}?${new URLSearchParams({ search })}`),
  );
  const { data: job, error } = polled;
  return (
    <Page title={name} parents={[['Jobs', link(['jobs'])]]}>
      <ErrorNotice error={error} />
      {job === null ? <Pending error={error} /> : <JobDetails job={job} of={polled} />}
    </Page>
  );
}
