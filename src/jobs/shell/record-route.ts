/** `GET /history/jobs`: the jobs of the registry and of the archive in one list (docs/run/batch-jobs.md). */
import type { Exchange } from '../../base/exchange.js';
import { printItems, printWithLists } from '../../master/core/views/print.js';
import { respondPieces } from '../../platform/http/json-stream.js';
import { gather } from '../../platform/http/time-slices.js';
import { summarizeJob } from '../core/view.js';
import { keyOf, type ListedJob } from './archive.js';
import { filterIn, type JobFilter, matches } from './job-filter.js';
import { recordOf } from './job-record.js';
import type { QueueView } from './queue-view.js';
import type { JobSession } from './session.js';

/** Null for jobs that do not match, so that a long search has pauses, too. */
function* presentJobs(session: JobSession, filter: JobFilter, queue: QueueView): Generator<ListedJob | null> {
  for (const match of session.matching(filter)) {
    if (match === null) {
      yield null;
      continue;
    }

    const [found, facts] = match;
    const summary = queue.complete(summarizeJob(found.state, found.job), found);
    const record = recordOf(found, summary, filter.isActiveOnly);

    // Workflow tools poll their jobs by number or by time, which must not sort a long queue.
    const position = filter.isActiveOnly && found.job.ready.size > 0 ? queue.positionOf(found) : Infinity;
    yield { facts, json: JSON.stringify(position === Infinity ? record : Object.assign(record, { position })) };
  }
}

/** The registry is read first: a job that leaves it later is listed already, one that left before is archived. */
export async function listRecords(exchange: Exchange, session: JobSession, queue: QueueView): Promise<void> {
  const filter = filterIn(exchange.request.query, session.client.principal);
  const present = (await gather(presentJobs(session, filter, queue))).filter((job) => job !== null);
  const numbers = new Set(present.map(({ facts }) => facts.first));
  const missing = filter.numbers.filter((number) => !numbers.has(number));
  const isComplete = filter.isActiveOnly || (filter.numbers.length > 0 && missing.length === 0);
  const archived = isComplete ? [] : await session.archived({ ...filter, numbers: missing });
  const vanished = (isComplete ? [] : await session.vanished(missing))
    .filter(({ facts }) => matches({ ...filter, names: [], users: [], roles: [] }, facts))
    .map(({ facts, record }) => ({ facts, json: JSON.stringify(record) }));
  const byKey = new Map([...vanished, ...archived, ...present].map((job) => [keyOf(job.facts), job]));
  const jobs = [...byKey.values()].sort((a, b) => a.facts.first - b.facts.first);
  await respondPieces(
    exchange,
    printWithLists(() => JSON.stringify({ skipped: session.skippedNumbers }), {
      jobs: printItems(jobs, ({ json }) => json),
    }),
  );
}
