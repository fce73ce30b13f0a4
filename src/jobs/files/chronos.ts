/** Converts jobs of Chronos (docs/run/marathon.md). Facts: its `JobDeserializer.scala` and `MesosTaskBuilder.scala`. */
import type { JobFile } from '../../protocol/messages/job.js';
import {
  constraintsIn, fetchedFile, type Fields, isObject, jobNameOf, type Rules, unlessEmpty, withoutUndefined,
} from './foreign-fields.js';
import { isIsoSchedule, scheduleIn } from './iso-schedule.js';

const NO_EXECUTORS = 'jobs have no custom executors';
const HOST_NETWORK = 'instances use the network of their agent';

export const JOB_RULES: Rules = {
  owner: ['ignored', 'mete sends no mail; use notify'],
  ownerName: ['ignored', 'jobs belong to principals'],
  description: ['ignored', 'jobs have no description'],
  epsilon: ['ignored', 'a late run starts however late it is; use startingDeadline'],
  dataProcessingJobType: ['ignored', 'mete counts no processed elements'],
  concurrent: ['unsupported', 'runs of a job never overlap'],
  softError: ['unsupported', 'successors state whether they accept a failure, with after'],
  async: ['unsupported', 'a run ends with its command'],
  executor: ['unsupported', NO_EXECUTORS],
  executorFlags: ['unsupported', NO_EXECUTORS],
  taskInfoData: ['unsupported', NO_EXECUTORS],
  ...Object.fromEntries(
    ['successCount', 'errorCount', 'lastSuccess', 'lastError', 'errorsSinceLastSuccess'].map((n) => [n, 'output']),
  ),
};

export const CONTAINER_RULES: Rules = {
  forcePullImage: ['ignored', 'the agent decides when it pulls'],
  volumes: ['unsupported', 'jobs have no volumes'],
  parameters: ['unsupported', 'jobs have no options of Docker'],
  network: ['unsupported', HOST_NETWORK, 'HOST'],
  networkName: ['unsupported', HOST_NETWORK],
  networkInfos: ['unsupported', HOST_NETWORK],
};

/** Fields that a mistaken job file of mete is unlikely to have. */
const OWN_FIELDS = [
  'parents', 'scheduleTimeZone', 'environmentVariables', 'runAsUser', 'highPriority', 'maxCompletionTime', 'epsilon',
  'ownerName', 'softError', 'successCount',
];

export function isChronos(value: unknown): boolean {
  return isObject(value) && (isIsoSchedule(value['schedule']) || OWN_FIELDS.some((name) => Object.hasOwn(value, name)));
}

/** Mesos uses `arguments` only without a shell; the first one is the name of the program. */
function commandIn(job: Fields): { command?: string; args?: string[]; script?: JobFile } {
  const [command, given, isShell] = [job.text('command'), job.texts('arguments'), job.flag('shell') ?? true];
  if (command === undefined) {
    if (given.length > 0) job.remark('unsupported', 'arguments', 'they replace ENTRYPOINT of the image');
    return given.length === 0 ? {} : { args: given };
  }
  if (/^https?:\/\/\S+$/.test(command)) {
    const script = fetchedFile(command, false, true);
    return { args: [`./${script.name}`], script };
  }
  if (!isShell) return { args: [command, ...given.slice(1)] };
  if (given.length > 0) job.remark('ignored', 'arguments', 'a command for the shell has none');
  return { command };
}

function filesIn(job: Fields): JobFile[] {
  const fetched = job.objects('fetch').map((item) => {
    const name = item.text('output_file') ?? item.text('destPath');
    const file = fetchedFile(item.text('uri') ?? '', item.flag('extract') ?? true, item.flag('executable'), name);
    item.finish({ cache: ['ignored', 'files are fetched for each run'] });
    return file;
  });
  return [...fetched, ...job.texts('uris').map((uri) => fetchedFile(uri, true))];
}

/** The job, not validated; none if it is disabled. */
export function chronosJobs(job: Fields, nowMs: number): object[] {
  const name = job.text('name') ?? '';
  if (job.flag('disabled') === true) {
    job.remark('ignored', 'disabled', `${name} is left out; mete stop suspends a job that exists`);
    return [];
  }
  const { script, ...command } = commandIn(job);
  const container = job.object('container');
  const image = container.text('image');
  container.finish({ ...CONTAINER_RULES, type: 'output' });
  const parents = job.texts('parents');
  const variables = job.objects('environmentVariables').map((item) => [item.text('name') ?? '', item.any('value')]);
  const seconds = job.number('maxCompletionTime') ?? 0;
  const amounts = { cpus: job.number('cpus') || 0.1, mem: job.number('mem') || 128 };
  const converted = withoutUndefined({
    name: jobNameOf(name),
    ...command,
    image,
    after: unlessEmpty(Object.fromEntries(parents.map((parent) => [jobNameOf(parent), 'succeeded']))),
    ...(parents.length > 0 ? {} : scheduleIn(job, nowMs)),
    retries: (job.number('retries') ?? 2) || undefined,
    resources: withoutUndefined({ ...amounts, disk: job.number('disk') || undefined }),
    env: { CHRONOS_JOB_NAME: name, ...(Object.fromEntries(variables) as object) },
    files: unlessEmpty([...filesIn(job), ...(script === undefined ? [] : [script])]),
    constraints: constraintsIn(job, ['EQUALS']),
    priority: job.flag('highPriority') === true ? 1 : undefined,
    user: job.text('runAsUser'),
    timeout: seconds > 0 ? `${seconds}secs` : undefined,
  });
  const unused: Rules[string] = ['ignored', 'the job has parents'];
  job.finish({ ...JOB_RULES, schedule: unused, scheduleTimeZone: unused });
  return [converted];
}
