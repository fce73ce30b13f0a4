/**
 * A job: what a user wants to run on the cluster, and how the master looks after it (docs/run/services.md). Job files,
 * the flags of `mete run`, the HTTP API, the registry and the TypeScript type have these fields. Those of its tasks are
 * in task-spec.ts.
 */
import type { Type } from 'typebox';
import { flag, integer, list, map, number, object, oneOf, optional, text } from '../schema/schema.js';
import { SIGNAL_TARGETS, SIGNALS } from './task-signals.js';
import { TASK_FIELDS } from './task-spec.js';

export const RESTART_POLICIES = ['never', 'on-failure', 'always'] as const;
export const UNREACHABLE_POLICIES = ['replace', 'wait'] as const;
export const AFTER_STATES = ['succeeded', 'failed', 'ended', 'started'] as const;
export const CONCURRENCY_POLICIES = ['forbid', 'replace'] as const;
export const NOTIFY_EVENTS = ['end', 'failure'] as const;

const update = object(
  {
    maxSurge: optional(integer('Additional instances at a time; default: a quarter of `count`, at least 1.')),
    maxUnavailable: optional(integer('How many of `count` instances may be missing; default: 0.')),
    progressDeadline: optional(
      text('A version is rolled back if no instance becomes healthy for this time; default: `10mins`.'),
    ),
  },
  'How the instances of a service are replaced in an update or a drain.',
);

const volume = object(
  {
    path: text('Where it is: a directory in the sandbox, or with an `image` an absolute path.'),
    size: text('Its size, such as `10GB`.'),
  },
  'A persistent volume for each index, on the agent where that first runs. It needs a `role`.',
);

const notify = object(
  {
    url: text('HTTP or HTTPS URL that gets a POST.'),
    on: optional(oneOf(NOTIFY_EVENTS, '`end` (default): every end and every failure; `failure`: only failures.')),
  },
  'Webhook.',
);

const warning = object(
  {
    signal: oneOf(SIGNALS, 'Signal that the command gets before its time limit, and when it is preempted.'),
    before: optional(text('How long before the time limit; default: `1mins`.')),
    target: optional(
      oneOf(SIGNAL_TARGETS, '`command` (default): its first process; `steps`: those with `METE_STEP`; or `all`.'),
    ),
  },
  'A signal before the end, so that the command can save its state.',
);

const network = object(
  {
    name: text('Name of the network.'),
    portMappings: optional(
      list(
        object(
          {
            hostPort: integer('Port of the agent; one of `specificResources`.'),
            containerPort: integer('Port in the container.'),
            protocol: optional(oneOf(['tcp', 'udp'], 'Default: `tcp`.')),
          },
          'A published port.',
        ),
        'Published ports.',
      ),
    ),
  },
  'A network.',
);

const tasks = object(
  {
    count: integer('Number of the tasks.'),
    resources: optional(map(number('Amount.'), 'What each task needs; default: 1 cpu.')),
    minAgents: optional(integer('The tasks are on at least so many agents; default: 1.')),
    maxAgents: optional(integer('They are on at most so many; default: 256.')),
  },
  'With `firstOnly`, instead of `count`: room for so many tasks on any agents, with an instance on each of these.',
);

const instanceCondition = object(
  {
    job: text('Name or number of the other job.'),
    index: optional(integer('Index of its instance; default: each instance waits for the one with its own index.')),
    state: optional(oneOf(AFTER_STATES, 'As in `after`; default: `succeeded`.')),
  },
  'An instance to wait for.',
);
export type InstanceCondition = Type.Static<typeof instanceCondition>;

/** Fields for commands that work on shared files (docs/run/batch-jobs.md). */
const BATCH_FIELDS = {
  displayName: optional(text('Any text by which users find the job; other jobs may have the same.')),
  script: optional(text('Instead of `command`: the text of a script. `args` are its arguments.')),
  stdout: optional(text('File for the output, such as `out-%j.log`; default: `stdout` in the sandbox.')),
  stderr: optional(text('File for standard error; default: that of `stdout`.')),
  append: optional(
    flag(
      'Append to the files of `stdout` and `stderr`; default: services append, other jobs truncate them at each start.',
    ),
  ),
  umask: optional(text('The mask for the modes of new files, such as `027`; default: that of the agent.')),
  envPatterns: optional(map(text('Pattern.'), 'Environment variables with patterns as in `stdout`.')),
  indices: optional(text('Instead of `count`: the indices of the instances, such as `1,3,10-20:2`.')),
  exclusive: optional(flag('An instance gets all cpus and GPUs of its agent that services leave.')),
  allMemory: optional(flag('An instance gets all memory of its agent that services leave.')),
  tasks: optional(tasks),
  warning: optional(warning),
  hold: optional(flag('No instance starts until the job is released. A file without it keeps a hold.')),
  notBefore: optional(text('No instance starts before this time, such as `2030-01-31T22:00:00Z`.')),
  requeue: optional(flag('Whether an instance that is preempted or lost starts again; default: true.')),
  afterOnce: optional(flag('With `after`: once it has started, new runs of those jobs do not repeat it.')),
  afterInstances: optional(list(instanceCondition, 'Single instances of other jobs to wait for.')),
  stopIfUnmet: optional(flag('Stop what waits for a job or instance that has ended in another way.')),
  firstOnly: optional(flag('With `gang`: only instance 0 runs the command; the others hold resources.')),
  nice: optional(integer('Among the jobs of one user and priority, the lowest starts first; default: 0.')),
};

export const jobSpec = object(
  {
    name: text('Name: letters, digits, `-` and `_`, at most 63 characters.'),
    ...TASK_FIELDS,
    module: optional(
      text('[Module](../run/modules.md): built in, or one of `files`. The instance is its driver, `args` its options.'),
    ),
    count: optional(integer('Number of instances, each with an index from 0 in `METE_INDEX`; default: 1.')),
    parallelism: optional(integer('At most so many instances run at a time; default: no limit.')),
    gang: optional(flag('All instances start, end and restart together, and are told the addresses of all.')),
    near: optional(text('With `gang`: all on agents with the same value of this attribute, such as `rack`.')),
    everyAgent: optional(flag('Instead of `count`: one instance of the service on each suitable agent.')),
    suspend: optional(flag('Stop the job; false resumes it. Default in a file: it stays as it is.')),
    restart: optional(
      oneOf(
        RESTART_POLICIES,
        'When an instance that has ended starts again; default: `never`. `always` makes the job a service.',
      ),
    ),
    retries: optional(integer('How often a failed instance starts again; implies `on-failure`. Default: no limit.')),
    unreachable: optional(
      oneOf(
        UNREACHABLE_POLICIES,
        'What happens to the instances of an unreachable agent: `replace` (default of services, modules and gangs) ' +
          'starts them elsewhere, `wait` (default of others) waits for the agent, so that no index runs twice.',
      ),
    ),
    after: optional(
      map(
        oneOf(AFTER_STATES, 'How the other job must have ended.'),
        'Jobs to wait for, by name or number: until they have `succeeded`, `failed`, `ended` or `started`.',
      ),
    ),
    schedule: optional(text('When it runs, as in crontab: `0 2 * * *` or `@daily`.')),
    timezone: optional(text('Time zone of `schedule`, such as `Europe/Berlin`; default: `UTC`.')),
    concurrencyPolicy: optional(
      oneOf(
        CONCURRENCY_POLICIES,
        'If a run is due while the last one runs: `forbid` (default) skips the new run, `replace` stops the old one.',
      ),
    ),
    startingDeadline: optional(text('A run that is later than this, such as `1hrs`, is missed; default: no limit.')),
    update: optional(update),
    shutdownDelay: optional(
      text('Time between leaving the healthy instances and SIGTERM; default: `3secs` for services with ports, else 0.'),
    ),
    hostPorts: optional(map(integer('Port.'), 'Fixed numbers of `ports`, by name; agents must offer them.')),
    containerPorts: optional(
      map(integer('Port.'), 'With an `image`: the ports in a network of its own that `ports` lead to.'),
    ),
    networks: optional(list(network, 'With an `image`: its [networks](../run/networks.md).')),
    imageHealthCheck: optional(flag('Whether HEALTHCHECK of the `image` applies; default: true.')),
    specificResources: optional(
      text('Besides `resources`: reserved amounts and ranges, as `cpus(ads):1;ports:[31000-31001]`.'),
    ),
    volume: optional(volume),
    maxPerAgent: optional(integer('At most so many instances run on one agent; default: no limit.')),
    notify: optional(notify),
    ...BATCH_FIELDS,
  },
  'A job.',
);
export type JobSpec = Type.Static<typeof jobSpec>;
