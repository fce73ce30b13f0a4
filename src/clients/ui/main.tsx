/** Entry point of the web UI: routes, navigation, and notices about the master. */
import type { OverviewJson } from '../../protocol/master-responses.js';
import { type JSX, render } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { AgentPage, FrameworkOnAgentPage } from './agent.jsx';
import { AgentsPage } from './agents.jsx';
import { isTemporary, requestJson, type RequestError } from './http-client.js';
import { PageContext, type PageState } from './context.js';
import { BrowsePage, ExecutorPage, TailPage } from './executor.jsx';
import { FrameworkPage, FrameworksPage } from './frameworks.jsx';
import { HistoryPage } from './history.jsx';
import { Home } from './home.jsx';
import { JobLogsPage } from './job-logs.jsx';
import { JobPage, JobsPage } from './jobs.jsx';
import { AgentLogPage, MasterLogPage } from './logs.jsx';
import { JournalBar } from './journal.jsx';
import { MaintenancePage } from './maintenance.jsx';
import { OffersPage } from './offers.jsx';
import { type Polled, usePoll } from './poll.js';
import { RolePage, RolesPage } from './roles.jsx';
import { link, type Route, useRoute } from './route.js';
import { SessionStatus, SignInPage } from './session.jsx';
import { TaskLogsPage, TaskPage } from './task.jsx';
import { StaleNotice } from './stale-notice.jsx';

/** Pages of the navigation bar, in this order. */
const MAIN_PAGES: readonly (readonly [name: string, path: string, page: () => JSX.Element])[] = [
  ['Jobs', 'jobs', JobsPage],
  ['Cluster', '', Home],
  ['Frameworks', 'frameworks', FrameworksPage],
  ['Agents', 'agents', AgentsPage],
  ['Roles', 'roles', RolesPage],
  ['Offers', 'offers', OffersPage],
  ['History', 'history', HistoryPage],
  ['Maintenance', 'maintenance', MaintenancePage],
];

/** Pages below an agent: `#/agents/A/frameworks/F/executors/E/browse`. */
function agentPageOf({ path, query }: Route): JSX.Element | null {
  const [, agentId = '', second, frameworkId, third, executorId, what] = path;
  if (second === undefined) return <AgentPage id={agentId} />;
  if (second === 'log') return <AgentLogPage id={agentId} />;
  if (second !== 'frameworks' || frameworkId === undefined) return null;
  if (third === undefined) return <FrameworkOnAgentPage agentId={agentId} frameworkId={frameworkId} />;
  if (third !== 'executors' || executorId === undefined) return null;
  const ids = { agentId, frameworkId, executorId };
  const file = query.get('path') ?? '';
  if (what === undefined) return <ExecutorPage ids={ids} />;
  if (what === 'browse') return <BrowsePage ids={ids} path={file} />;
  return what === 'tail' && file !== '' ? <TailPage ids={ids} path={file} /> : null;
}

function pageOf(route: Route): JSX.Element {
  const [first = '', id, second, third] = route.path;
  const [, , Main] = MAIN_PAGES.find(([, name]) => name === first) ?? [];
  if (id === undefined && Main !== undefined) return <Main />;
  if (id === undefined && first === 'log') return <MasterLogPage />;
  if (id !== undefined && first === 'frameworks' && second === undefined) return <FrameworkPage id={id} />;
  if (id !== undefined && first === 'frameworks' && second === 'tasks' && third !== undefined) {
    const Task = route.path[4] === 'logs' ? TaskLogsPage : TaskPage;
    return <Task frameworkId={id} id={third} />;
  }
  if (id !== undefined && first === 'jobs' && second === undefined) return <JobPage name={id} />;
  if (id !== undefined && first === 'jobs' && second === 'logs') return <JobLogsPage name={id} />;
  if (id !== undefined && first === 'roles' && second === undefined) return <RolePage name={id} />;
  const found = id !== undefined && first === 'agents' ? agentPageOf(route) : null;
  return found ?? <p>Page not found.</p>;
}

/** The notice for a failed request to the master. */
function Notice({ error }: { readonly error: RequestError }): JSX.Element {
  switch (error.kind) {
    case 'redirected':
      return <p class="notice">Redirecting to the new leader…</p>;
    case 'unavailable':
      return (
        <p class="notice" role="status">
          {error.message} Retrying…
        </p>
      );
    case 'unreachable':
      return (
        <p class="notice" role="alert">
          The master does not respond. This page may be outdated. Retrying…
        </p>
      );
    default:
      return (
        <p class="notice" role="alert">
          {error.message}
        </p>
      );
  }
}

/** How often relative times are updated. */
const TICK_MS = 2_000;

/** The master's clock, from its last response and the time since then. */
function useClock(overview: OverviewJson | null): number {
  const [, tick] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => (document.hidden ? undefined : tick((before) => before + 1)), TICK_MS);
    return () => clearInterval(timer);
  }, []);
  const receivedMs = useMemo(() => performance.now(), [overview]);
  const sinceMs = overview?.journal === undefined ? performance.now() - receivedMs : 0;
  return (overview?.now ?? 0) + sinceMs / 1000;
}

/** The page of the navigation bar to which a route belongs. A task of a job has an address below its framework. */
function sectionOf({ path: [first = '', id, second] }: Route, overview: OverviewJson | null): string {
  const isOfJobs = overview?.frameworks.some((framework) => framework.id === id && framework.runs_jobs === true);
  return second === 'tasks' && isOfJobs === true ? 'jobs' : first;
}

/** Starts each page at its top, also for keyboards and screen readers. */
function useFocus(path: string): { readonly current: HTMLElement | null } {
  const main = useRef<HTMLElement>(null);
  const shown = useRef(path);
  useEffect(() => {
    if (shown.current === path) return;
    shown.current = path;
    main.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [path]);
  return main;
}

/** An address without a page leads to the jobs, if the cluster has any. Returns whether it is about to. */
function useFirstPage(overview: OverviewJson | null): boolean {
  const isDecided = useRef(false);
  const hasJobs = overview?.journal === undefined && overview?.frameworks.some(({ runs_jobs }) => runs_jobs === true);
  const leads = !isDecided.current && location.hash === '' && hasJobs === true;
  useEffect(() => {
    if (leads) location.replace(link(['jobs']));
    isDecided.current ||= overview !== null;
  }, [overview]);
  return leads;
}

interface Overview extends Pick<Polled<unknown>, 'error' | 'again'>, Pick<PageState, 'isFresh'> {
  readonly overview: OverviewJson | null;
}

/** Each page asks for the overview at once, and shows that of the page before until it arrives. */
function useOverview(place: string): Overview {
  const { data, error, again } = usePoll<OverviewJson>(`overview of ${place}`, () => requestJson('overview'));
  const last = useRef(data);
  last.current = data ?? (error === null || isTemporary(error) ? last.current : null);
  return { overview: last.current, isFresh: data !== null, error, again };
}

function App(): JSX.Element {
  const route = useRoute();
  const place = route.path.join('/');
  const { overview, isFresh, error, again } = useOverview(place);
  const now = useClock(overview);
  useEffect(() => {
    // The browser keeps the hash in a redirect.
    if (error?.kind === 'redirected') location.replace(`redirect${location.hash}`);
  }, [error]);
  const isLeaving = useFirstPage(overview);
  const top = sectionOf(route, overview);
  const main = useFocus(place);
  const [wantsSession, setWantsSession] = useState(false);
  if (error?.kind === 'unauthorized') return <SignInPage />;
  if (wantsSession) return <SignInPage done={() => setWantsSession(false)} />;
  return (
    <>
      <header class="top">
        <a class="brand" href="#/">
          {overview?.cluster ?? 'mete'}
        </a>
        <nav aria-label="Pages">
          {MAIN_PAGES.map(([name, path]) => (
            <a key={path} href={link(path === '' ? [] : [path])} aria-current={path === top ? 'page' : undefined}>
              {name}
            </a>
          ))}
        </nav>
        {overview === null || overview.journal !== undefined ? null : (
          <SessionStatus signIn={() => setWantsSession(true)} />
        )}
      </header>
      {overview?.journal === undefined ? null : <JournalBar event={overview.journal.event} />}
      {error === null ? null : <Notice error={error} />}
      {overview === null ? null : (
        <StaleNotice overview={overview} now={now} isFailing={error !== null} refresh={again} />
      )}
      {overview === null && error === null ? <p class="notice">Loading…</p> : null}
      {overview === null || isLeaving ? null : (
        <PageContext.Provider value={{ route, overview, isFresh, now, masterError: error }}>
          <main key={place} ref={main} tabIndex={-1}>
            {pageOf(route)}
          </main>
        </PageContext.Provider>
      )}
    </>
  );
}

render(<App />, document.body);
