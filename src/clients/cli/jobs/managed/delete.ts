/** `mete delete`. It checks all jobs and volumes before it removes any, and destroys only the volumes that it has listed. */
import { errorMessage, invalid, MeteError } from '../../../../base/errors.js';
import type { VolumeView } from '../../../../protocol/job-responses.js';
import { type ChangeFlags, type ReportChange, reportChanges } from '../../changes.js';
import { clientOf } from '../../client-flags.js';
import type { CommandContext } from '../../context.js';
import { readKnownAgents } from '../../lookup/list-objects.js';
import type { MasterClient } from '../../master-client.js';
import { operatorCall } from '../../operator-call.js';
import { destroyOnAgent, probeAgent, unconfirmed } from '../../operators/confirmed-calls.js';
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

interface DoomedVolume extends VolumeView {
  readonly job: string;
  readonly host: string;
}

/** One call for each agent, which destroys all of its volumes or none. The calls leave together. */
async function destroyVolumes(
  request: MasterClient,
  doomed: readonly DoomedVolume[],
  report: ReportChange,
  context: CommandContext,
): Promise<void> {
  const calls = [...Map.groupBy(doomed, (volume) => volume.agent_id)].map(async ([agentId, own]) => {
    const resources = own.map((one) => one.resource);
    const isConfirmed = await destroyOnAgent(request, agentId, resources);
    // A repeated command cannot release the disks, because the job forgets its volumes when the agent confirms.
    for (const volume of own) if (volume.reserved) await releaseDisk(request, volume, context);
    const ids = own.map(({ id }) => id);
    if (!isConfirmed) throw unconfirmed(ids, own[0]!.host);

    for (const { job, index, id } of own) {
      report(`deleted the volume of ${job}.${index}`, { action: 'delete', kind: 'volume', id });
    }
  });
  await Promise.allSettled(calls);
  await Promise.all(calls);
}

/** Another job of the role may have taken the disk meanwhile, which must not interrupt the deletion. */
async function releaseDisk(request: MasterClient, volume: DoomedVolume, { err }: CommandContext): Promise<void> {
  const { disk: _volume, ...disk } = volume.resource;
  try {
    await operatorCall(request, 'UNRESERVE_RESOURCES', { agent_id: { value: volume.agent_id }, resources: [disk] });
  } catch (error) {
    err(
      printableCell(`mete: warning: the disk of ${volume.id} stays reserved on ${volume.host}: ${errorMessage(error)}`),
    );
  }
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

/** Returns the volumes that are left to destroy, or throws if one cannot be. `areStopped`: the jobs have no tasks. */
async function checkVolumes(
  request: MasterClient,
  jobs: readonly JobView[],
  areStopped: boolean,
): Promise<DoomedVolume[]> {
  const volumes = jobs.flatMap(({ name, volumes: own = [] }) => own.map((volume) => ({ ...volume, job: name })));
  const agents = volumes.length === 0 ? [] : await readKnownAgents(request);
  // An agent is also probed if the master lists none of its volumes, since their destruction may be unconfirmed.
  const probes = agents
    .filter(
      ({ id, absence, connected }) =>
        absence === undefined && connected !== false && volumes.some((one) => one.agent_id === id),
    )
    .map(async ({ id }) => ((await probeAgent(request, id)) ? id : null));
  const responding = await Promise.all(probes);
  return volumes.flatMap((volume) => {
    const { id, agent_id: agentId } = volume;
    const agent = agents.find((one) => one.id === agentId);
    const isAway = agent === undefined || !responding.includes(agentId);
    const host = agent?.hostname ?? agentId;
    const isUsed = !isAway && areStopped && isVolumeInUse(agent, id);
    if (isUsed === null) return [];
    if (!isAway && !isUsed) return [{ ...volume, host }];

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
  for (const { id, host } of await checkVolumes(request, doomed, false))
    context.err(printableCell(`mete: this destroys ${id} on ${host}`));

  for (const { name } of jobs) {
    // For a job that has ended, this only checks that the user may change it.
    await changeJob(request, name, 'stop?active');
    await untilStopped(name, flags, context);
  }
  for (const job of doomed) await checkUnchanged(request, job);
  const volumes = await checkVolumes(request, doomed, true);

  await reportChanges(flags, context, async (report) => {
    await destroyVolumes(request, volumes, report, context);

    for (const { name } of jobs) {
      await changeJob(request, name, destroys || keeps ? 'delete?volumes=forget' : 'delete');
      report(`deleted job ${name}`, { action: 'delete', kind: 'job', id: name });
    }
  });
}
