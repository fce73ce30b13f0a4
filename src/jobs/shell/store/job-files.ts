/** Connects jobs with the file store: a submission needs its contents, and a task needs tickets for them. */
import { spaceOf } from '../../../platform/storage/objects/object-backend.js';
import { parseStoreUri, printStoreUri } from '../../../protocol/file-store.js';
import type { JobSpec } from '../../../protocol/messages/job.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';
import type { JobControllers } from '../job-controllers.js';
import type { JobSession } from '../session.js';
import type { FileStore } from './file-store.js';
import { digestsOf } from './references.js';
import { requireStore } from './routes.js';

/**
 * Checks that the store has the contents of descriptions in the space of the client. A client that may read the files
 * of another principal's job can keep them when it replaces that job. Throws the errors of the store.
 */
export async function confirmFiles(
  store: FileStore | null,
  session: JobSession,
  specs: readonly JobSpec[],
): Promise<void> {
  for (const spec of specs.filter((one) => digestsOf(one).length > 0)) {
    const space = spaceOf(session.client.principal);
    const found = session.find(spec.name);
    const former = found !== undefined && session.mayReadSecrets(found) ? found.job.stored : undefined;
    const formerSpace = spaceOf(former?.principal ?? null);
    const inherited = former === undefined || formerSpace === space ? [] : digestsOf(former.spec);

    for (const digest of digestsOf(spec)) {
      const files = requireStore(store, digest);
      if (inherited.includes(digest)) await files.copy(digest, formerSpace, space);
      await files.confirm(space, digest);
    }
  }
}

/** The task of a job, with a ticket in each URI of the store. */
export function withTickets(store: FileStore, jobs: Pick<JobControllers, 'findByTask'>, task: TaskInfo): TaskInfo {
  const { taskId, command } = task;
  if (command?.uris === undefined) return task;

  const uris = command.uris.map((uri) => {
    const digest = parseStoreUri(uri.value)?.digest;
    const job = digest === undefined ? undefined : jobs.findByTask(taskId)?.job;
    if (digest === undefined || job === undefined) return uri;

    const grant = store.grant(spaceOf(job.stored.principal ?? null), digest);
    return { ...uri, value: printStoreUri({ digest, grant }) };
  });
  return { ...task, command: { ...command, uris } };
}
