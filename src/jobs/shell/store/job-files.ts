/** Connects jobs with the file store: a submission needs its contents, and a task needs tickets for them. */
import { invalid } from '../../../base/errors.js';
import { spaceOf } from '../../../platform/storage/objects/object-backend.js';
import { parseStoreUri, printStoreUri } from '../../../protocol/file-store.js';
import type { JobSpec } from '../../../protocol/messages/job.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';
import type { JobCall } from '../../core/events.js';
import { hasUnknownImage, previousOf, unstoredFilesOf } from '../../core/versions.js';
import type { JobControllers } from '../job-controllers.js';
import type { JobSession } from '../session.js';
import type { FileStore } from './file-store.js';
import { digestsOf } from './references.js';
import { requireStore } from './routes.js';
import { guardVolume } from './volume-guard.js';

/**
 * Checks that the store has the contents of descriptions in the space of the client. A client that may read the files
 * of another principal's job can keep them when it replaces that job. Throws the errors of the store, and
 * those of `guardVolume`.
 */
export async function confirmFiles(
  store: FileStore | null,
  session: JobSession,
  specs: readonly JobSpec[],
): Promise<void> {
  for (const spec of specs.filter((one) => digestsOf(one).length > 0 || one.volume !== undefined)) {
    const space = spaceOf(session.client.principal);
    const found = session.find(spec.name);
    const former = found !== undefined && session.mayReadSecrets(found) ? found.job : undefined;
    const formerSpace = spaceOf(former?.stored.principal ?? null);
    const inherited =
      former === undefined ? [] : [former.stored, ...former.versions].flatMap((one) => digestsOf(one.spec));

    for (const digest of digestsOf(spec)) {
      const files = requireStore(store, digest);
      if (inherited.includes(digest)) await files.copy(digest, formerSpace, space);
      await files.confirm(space, digest);
    }
    await guardVolume(store, space, spec, former?.stored.spec);
  }
}

/** Throws MeteError INVALID_ARGUMENT if a rollback would lead to a version whose files or image are lost, or unknown. */
export async function confirmRollback(
  store: FileStore | null,
  session: JobSession,
  call: Extract<JobCall, { type: 'ROLLBACK' }>,
): Promise<void> {
  const job = session.find(call.name)?.job;
  const { revision } = call;
  if (job === undefined || (revision === undefined && job.stored.pending !== undefined)) return;

  const target = revision === undefined ? previousOf(job) : job.versions.find((one) => one.revision === revision);
  if (target === undefined) return;

  // A URL that only the former version names, such as that of app-1.2.tgz, is what the user asks for.
  const { files = [] } = job.stored.spec;
  const reused = unstoredFilesOf(target.spec).find(({ url }) => files.some((file) => file.url === url));
  if (reused !== undefined) {
    const reason = `its file ${reused.name} is not in the store, and its URL has the content of the current version`;
    throw invalid('revision', target.revision, reason, 'check the URL, and apply that version again');
  }
  if (hasUnknownImage(target)) {
    const reason = `it is not known which build of ${target.spec.image} it ran`;
    throw invalid('revision', target.revision, reason, 'apply that version again, with the tag or digest of the build');
  }
  if (store === null) return;

  for (const digest of digestsOf(target.spec)) {
    if ((await store.locate(spaceOf(job.stored.principal ?? null), digest)) !== null) continue;
    throw invalid(
      'revision',
      target.revision,
      'its files are missing in the store',
      'apply that version with its files',
    );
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
