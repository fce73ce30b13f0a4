/** The output of the instances of a job in one view. */
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import type { JobView } from '../../protocol/job-responses.js';
import { hasEnded } from '../columns/jobs.js';
import { Page } from './components.jsx';
import { usePageContext } from './context.js';
import { createRunFinder, type JobRuns, PAGE_INSTANCES } from './find-runs.js';
import { count } from './format.js';
import { createMerger, type MergedOutput } from './merged-output.js';
import { OutputView } from './output-view.jsx';
import { useFollow } from './poll.js';
import { link } from './route.js';
import { Pages } from './table.jsx';

const PAGE_PARAMETER = 'logs-page';

function noTasksText(job: JobView | null | undefined, index: number | null): string {
  if (job?.may_view_tasks === false) return 'You are not authorized to read its tasks and output (ACL read_jobs).';
  if (job != null && !hasEnded(job))
    return index === null ? 'None of these instances has started yet.' : 'It has not started yet.';
  return 'The master knows no task of it.';
}

/** Says which instances the view has, and leads to the others. */
function Selection({
  name,
  of: { job, indices, total, tasks },
  page,
}: {
  name: string;
  of: JobRuns;
  page: number;
}): JSX.Element | null {
  if (job === null)
    return tasks.length < PAGE_INSTANCES ? null : <span class="soft">The first {PAGE_INSTANCES} instances.</span>;
  if (total <= PAGE_INSTANCES) return null;
  return (
    <>
      <span class="soft">
        Instances {indices[0]} to {indices.at(-1)} of {count(total)}
      </span>
      <Pages page={page} of={Math.ceil(total / PAGE_INSTANCES)} parameter={PAGE_PARAMETER} />
      {job.failed === 0 ? null : (
        <a href={link(['jobs', name], { 'instances-search': 'failed' })}>{count(job.failed)} failed</a>
      )}
    </>
  );
}

/** `index` selects one instance. */
export function JobOutput({
  name,
  index = null,
}: {
  readonly name: string;
  readonly index?: number | null;
}): JSX.Element {
  const page = Math.max(1, Math.floor(Number(usePageContext().route.query.get(PAGE_PARAMETER))) || 1) - 1;
  const key = `logs ${name} ${index} ${page}`;
  const read = useMemo(() => {
    const [find, merge] = [createRunFinder(name, index, page), createMerger()];
    return async (): Promise<MergedOutput & { readonly runs: JobRuns }> => {
      const runs = await find();
      return { ...(await merge(runs.tasks)), runs };
    };
  }, [key]);
  const polled = useFollow(key, read);
  const { runs } = polled.data ?? {};
  const files = [runs?.job?.spec.stdout, runs?.job?.spec.stderr].filter((path) => path !== undefined);
  return (
    <OutputView of={polled} label="Output of the instances" noTasks={noTasksText(runs?.job, index)}>
      {index === null ? null : <a href={link(['jobs', name, 'logs'])}>All instances</a>}
      {index === null && runs !== undefined ? <Selection name={name} of={runs} page={page} /> : null}
      {files.length === 0 ? null : <span>The job writes its output to {files.join(' and ')}, not here.</span>}
    </OutputView>
  );
}

export function JobLogsPage({ name }: { readonly name: string }): JSX.Element {
  const given = usePageContext().route.query.get('index') ?? '';
  const index = /^\d{1,9}$/.test(given) ? Number(given) : null;
  return (
    <Page
      title={index === null ? 'Logs' : `Logs of instance ${index}`}
      parents={[
        ['Jobs', link(['jobs'])],
        [name, link(['jobs', name])],
      ]}
    >
      <JobOutput name={name} index={index} />
    </Page>
  );
}
