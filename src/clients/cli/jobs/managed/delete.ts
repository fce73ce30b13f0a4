/** `mete delete`. It checks all jobs and volumes before it removes any, and destroys only the volumes that it has listed. */
import { invalid, MeteError } from '../../../../base/errors.js';
import type { VolumeView } from '../../../../protocol/job-responses.js';
import { hasEnded } from '../../../columns/jobs.js';
import { type ChangeFlags, reportChanges } from '../../changes.js';
import { clientOf } from '../../client-flags.js';
import type { CommandContext } from '../../context.js';
import { readKnownAgents } from '../../lookup/list-objects.js';
import type { MasterClient } from '../../master-client.js';
import { operatorCall } from '../../operator-call.js';
import { isVolumeInUse } from '../../operators/volumes.js';
import { printableCell } from '../../table.js';
import { explainMissing, untilStopped } from './change.js';
import { changeJob, type JobView, nameOfJob, readJob } from './requests.js';
import { followersFirst } from './stop-order.js';

export interface DeleteFlags extends ChangeFlags {
  readonly volumes?: boolean;
  readonly keepVolumes?: boolean;
}

const KEEP = '--keep-volumes leaves them on the agents';

/** Destroys a volume with the permissions of the user, and releases its disk. */
async function destroyVolume(request: MasterClient, volume: VolumeView): Promise<void> {
  const agent = { agent_id: { value: volume.agent_id } };
  await operatorCall(request, 'DESTROY_VOLUMES', { ...agent, volumes: [volume.resource] });
  const { disk: _volume, ...disk } = volume.resource;
  if (volume.reserved) await operatorCall(request, 'UNRESERVE_RESOURCES', { ...agent, resources: [disk] });
}

function checkJob(job: JobView, flags: DeleteFlags): void {
  const { name, volumes = [] } = job;
  if (volumes.length === 0 || flags.keepVolumes === true) return;

  if (flags.volumes !== true)
    throw invalid('job', name, 'it has volumes', `add --volumes to delete their data; ${KEEP}`);
  if (job.rival_volumes !== undefined) {
    throw invalid('job', name, 'an index has two volumes', `choose one as mete job ${name} says; ${KEEP}`);
  }
  if (job.may_delete_volumes === false) {
    const reason = 'you may not delete its volumes (ACLs destroy_volumes and unreserve_resources)';
    const hint = 'ask the user who submitted it, or use --keep-volumes';
    throw new MeteError('FORBIDDEN', { field: 'job', value: name, reason, hint });
  }
}

/** Throws unless all volumes can be destroyed. Returns a line for each. `areStopped`: the jobs have no tasks any more. */
async function checkVolumes(request: MasterClient, jobs: readonly JobView[], areStopped: boolean): Promise<string[]> {
  const volumes = jobs.flatMap((job) => job.volumes ?? []);
  const agents = volumes.length === 0 ? [] : await readKnownAgents(request);
  return volumes.map(({ id, agent_id: agentId }) => {
    const agent = agents.find((one) => one.id === agentId);
    const isAway = agent === undefined || agent.absence !== undefined || agent.connected === false;
    const host = agent?.hostname ?? agentId;
    if (!isAway && !(areStopped && isVolumeInUse(agent, id))) return `${id} on ${host}`;

    const reason = `${isAway ? `its agent ${host} is away` : 'another task uses it'}, so nothing was deleted`;
    throw new MeteError('NOT_AVAILABLE', { field: 'volume', value: id, reason, hint: `try again later; ${KEEP}` });
  });
}

/** A job may get a volume until it has stopped. */
async function checkUnchanged(request: MasterClient, { name, volumes = [] }: JobView): Promise<void> {
  const idsOf = (all: readonly VolumeView[] = []): string =>
    all
      .map(({ id }) => id)
      .sort()
      .join();
  if (idsOf((await readJob(request, name)).volumes) === idsOf(volumes)) return;

  const reason = 'its volumes have changed meanwhile, so nothing was deleted';
  throw new MeteError('NOT_AVAILABLE', { field: 'job', value: name, reason, hint: 'repeat the command' });
}

/** Stops jobs that run, and removes them. */
export async function deleteJobs(names: readonly string[], flags: DeleteFlags, context: CommandContext): Promise<void> {
  const request = clientOf(flags, context);
  const { volumes: destroys = false, keepVolumes: keeps = false } = flags;
  if (destroys && keeps) throw invalid('--keep-volumes', undefined, '--volumes is set, too', 'remove one of them');

  const found = new Map<string, JobView>();
  for (const text of names) {
    const name = await nameOfJob(request, text, true);
    const job = await readJob(request, name).catch(async (error: unknown) => {
      throw await explainMissing(error, request, name);
    });
    checkJob(job, flags);
    found.set(name, job);
  }

  const jobs = followersFirst([...found.values()]);
  const doomed = destroys ? jobs : [];
  for (const line of await checkVolumes(request, doomed, false))
    context.err(`mete: this destroys ${printableCell(line)}`);

  for (const job of jobs) {
    if (!hasEnded(job)) await changeJob(request, job.name, 'stop');
    await untilStopped(job.name, flags, context);
  }
  for (const job of doomed) await checkUnchanged(request, job);
  await checkVolumes(request, doomed, true);

  await reportChanges(flags, context, async (report) => {
    for (const { name, volumes = [] } of jobs) {
      for (const volume of destroys ? volumes : []) {
        await destroyVolume(request, volume);
        report(`deleted the volume of ${name}.${volume.index}`, { action: 'delete', kind: 'volume', id: volume.id });
      }
      await changeJob(request, name, destroys || keeps ? 'delete?volumes=forget' : 'delete');
      report(`deleted job ${name}`, { action: 'delete', kind: 'job', id: name });
    }
  });
}
