/** Converts jobs of Chronos (docs/run/marathon.md). Facts: its `JobDeserializer.scala` and `MesosTaskBuilder.scala`. */
import { basename } from 'node:path';
import { isObject } from '../../base/fields.js';
import type { JobFile } from '../../protocol/messages/task-spec.js';
import {
  amountText,
  argsWithVariables,
  constraintsIn,
  fetchedFile,
  type Fields,
  filesIn,
  HOST_ASSIGNMENT,
  imageIn,
  jobNameOf,
  type Rules,
  unlessEmpty,
  withoutUndefined,
  withVariables,
} from './foreign-fields.js';
import { isIsoSchedule, scheduleIn } from './iso-schedule.js';

const NO_EXECUTORS = 'jobs have no custom executors';
const HOST_NETWORK = 'instances use the network of their agent';

export const JOB_RULES: Rules = {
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
  volumes: ['unsupported', 'convert the file, and give the job a `volume`'],
  parameters: ['unsupported', 'jobs have no options of Docker'],
  network: ['unsupported', HOST_NETWORK, 'HOST'],
  networkName: ['unsupported', HOST_NETWORK],
  networkInfos: ['unsupported', HOST_NETWORK],
};

/** Fields that a mistaken job file of mete is unlikely to have. */
export const CHRONOS_FIELDS = [
  'parents',
  'scheduleTimeZone',
  'environmentVariables',
  'runAsUser',
  'highPriority',
  'maxCompletionTime',
  'epsilon',
  'ownerName',
  'softError',
  'successCount',
];

export function isChronos(value: unknown): boolean {
  return (
    isObject(value) && (isIsoSchedule(value['schedule']) || CHRONOS_FIELDS.some((name) => Object.hasOwn(value, name)))
  );
}

/** Chronos' variables that depend on the task. */
const ASSIGNMENTS = [
  HOST_ASSIGNMENT,
  'mesos_task_id=$MESOS_TASK_ID',
  'CHRONOS_JOB_RUN_TIME=${METE_SCHEDULED:-$(date +%s)}000',
];

interface Program {
  readonly command?: string;
  readonly args?: string[];
  readonly script?: JobFile;
}

/**
 * Chronos appends `arguments` to a command for the shell. Without a shell, Docker gets all of them; elsewhere the first
 * one is the name of the program. `containerType` is undefined without an image.
 */
function commandIn(job: Fields, containerType: string | undefined): Program {
  const command = job.text('command');
  const given = job.texts('arguments');
  const isShell = job.flag('shell') ?? true;
  if ([command, ...given].some((text) => text?.includes('CHRONOS_JOB_RUN_ATTEMPT'))) {
    job.remark('unsupported', 'command', 'CHRONOS_JOB_RUN_ATTEMPT is not set');
  }
  if (command !== undefined && /^https?:\/\/\S+$/.test(command)) {
    const script = fetchedFile(command, false, true);
    if (given.length > 0) job.remark('ignored', 'arguments', 'a command that is a URL has none');
    return { args: argsWithVariables([`./${script.name}`], ASSIGNMENTS), script };
  }
  if (command !== undefined && isShell) return { command: withVariables([command, ...given].join(' '), ASSIGNMENTS) };
  if (containerType !== undefined) job.remark('ignored', 'HOST', 'without a shell it is not set, nor is mesos_task_id');
  if (command === undefined) {
    if (given.length > 0) job.remark('unsupported', 'arguments', 'they replace ENTRYPOINT of the image');
    return given.length === 0 ? {} : { args: given };
  }
  if (containerType === 'DOCKER') {
    job.remark('ignored', 'ENTRYPOINT', 'if the image has one, the command replaces it');
    return { args: [command, ...given] };
  }
  const [name = command, ...rest] = given;
  if (basename(name) !== basename(command)) job.remark('ignored', 'arguments[0]', 'it is the name of the program');
  const args = [command, ...rest];
  return { args: containerType === undefined ? argsWithVariables(args, ASSIGNMENTS) : args };
}

/** Chronos' own variables take precedence. */
function variablesIn(job: Fields, { cpus, mem }: { cpus: number; mem: number }): object {
  const given = job.objects('environmentVariables').map((item) => {
    const variable = [item.text('name') ?? '', item.any('value')] as const;
    item.finish();
    return variable;
  });
  const owner = job.text('owner');
  if (owner !== undefined) job.remark('ignored', 'owner', 'mete sends no mail; use notify');
  return {
    ...Object.fromEntries(given),
    CHRONOS_JOB_NAME: job.text('name') ?? '',
    CHRONOS_JOB_OWNER: owner ?? '',
    CHRONOS_RESOURCE_CPU: amountText(cpus),
    CHRONOS_RESOURCE_MEM: amountText(mem),
    CHRONOS_RESOURCE_DISK: amountText(job.number('disk') ?? 0),
  };
}

/** The job, not validated; none if it is disabled or has no runs left. */
export function chronosJobs(job: Fields, nowMs: number): object[] {
  const name = job.text('name') ?? '';
  if (job.flag('disabled') === true) {
    job.remark('ignored', 'disabled', `${name} is left out; mete stop suspends a job that exists`);
    return [];
  }
  const parents = job.texts('parents');
  if (parents.length === 0 && job.text('schedule')?.startsWith('R0/') === true) {
    job.remark('ignored', 'schedule', `it has no runs left, so ${name} is left out`);
    return [];
  }
  const container = job.object('container');
  const image = imageIn(container);
  const containerType = image === undefined ? undefined : (container.text('type')?.toUpperCase() ?? 'DOCKER');
  container.finish({ ...CONTAINER_RULES, type: 'output' });
  const { script, ...command } = commandIn(job, containerType);
  const seconds = job.number('maxCompletionTime') ?? 0;
  const amounts = { cpus: job.number('cpus') || 0.1, mem: job.number('mem') || 128 };
  const converted = withoutUndefined({
    name: jobNameOf(name),
    ...command,
    image,
    after: unlessEmpty(Object.fromEntries(parents.map((parent) => [jobNameOf(parent), 'succeeded']))),
    ...(parents.length > 0 ? {} : scheduleIn(job, nowMs)),
    retries: (job.number('retries') ?? 2) || undefined,
    resources: withoutUndefined({
      ...amounts,
      mem: job.number('mem') || undefined,
      disk: job.number('disk') || undefined,
    }),
    env: variablesIn(job, amounts),
    files: unlessEmpty([...filesIn(job, ['output_file', 'destPath']), ...(script === undefined ? [] : [script])]),
    constraints: constraintsIn(job, ['EQUALS']),
    priority: job.flag('highPriority') === true ? 1 : undefined,
    user: job.text('runAsUser'),
    timeout: seconds > 0 ? `${seconds}secs` : undefined,
  });
  const unused: Rules[string] = ['ignored', 'the job has parents'];
  job.finish({ ...JOB_RULES, schedule: unused, scheduleTimeZone: unused });
  return [converted];
}
