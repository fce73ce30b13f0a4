/**
 * A detached module whose inputs do not fit into the registry. Its job has only their list. The first driver copies
 * them from this process; a later one finds them only on a shared file system.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MeteError } from '../../../../base/errors.js';
import { hasEnded } from '../../../columns/jobs.js';
import type { RunConfiguration } from '../../../../daemon/settings/run-settings.js';
import { type CommandContext, ExitCode } from '../../context.js';
import { cancellable } from '../../interrupts.js';
import { changeJob, type JobView, watchJob } from '../managed/requests.js';
import { type JobClient, offerJob, progressPrinter, type Refusal } from '../managed/submit.js';
import { packed } from '../sent-files.js';
import { INPUT_LIST_FILE, type InputList, type PackedFile, placeOf, servePackage } from './package.js';

export interface LargeJob {
  /** The fields of the job, without inputs. */
  readonly fields: Readonly<Record<string, unknown>>;
  readonly code: readonly PackedFile[];
  readonly inputs: readonly PackedFile[];
  readonly config: RunConfiguration;
  /** For the list. */
  readonly directory: string;
}

const WARNING = 'mete: the inputs are too large to store, so a lost driver starts again only on an agent that has them';

function failure({ name, state, message }: JobView): MeteError {
  const reason = `it has ended before its driver had the inputs: ${message || state}`;
  const hint = `see mete logs --stderr ${name}; agents must be able to connect to this machine (--advertise-ip)`;
  return new MeteError('UNAVAILABLE', { field: 'job', value: name, reason, hint });
}

/** Returns the exit code when the driver has the inputs. Ctrl-C stops the job. Throws MeteError if it fails before. */
export async function submitWithInputs(
  { fields, code, inputs, config, directory }: LargeJob,
  client: JobClient,
  context: CommandContext,
): Promise<number | Refusal> {
  let isCopied = false;
  const place = await placeOf(config, client.access.tls ?? null);
  const server = await servePackage({ ...place, inputs, onCopied: () => (isCopied = true) });
  try {
    const path = join(directory, INPUT_LIST_FILE);
    await writeFile(path, JSON.stringify({ inputs, source: server.urlOf('/') } satisfies InputList));
    const offered = await offerJob(fields, [...code, packed(path, INPUT_LIST_FILE)], client);
    if ('refusal' in offered) return offered;
    const { name } = offered;
    const { request } = client;
    const printProgress = progressPrinter(request, context);
    const until = (job: JobView): boolean => {
      if (isCopied || job.state === 'SUCCEEDED') return true;
      if (hasEnded(job)) throw failure(job);
      if (job.state === 'WAITING') printProgress(job);
      return false;
    };
    return await cancellable(async ({ signal }) => {
      try {
        await watchJob(request, name, { until, signal });
      } catch (error) {
        if (!signal.aborted) throw error;
        await changeJob(request, name, 'stop');
        return ExitCode.CANCELLED;
      }
      context.err(WARNING);
      context.out(name);
      return ExitCode.OK;
    });
  } finally {
    await server.close();
  }
}
