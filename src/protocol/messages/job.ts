/**
 * A job: what a user wants to run on the cluster, and how the master looks after it (docs/run/services.md). Job files,
 * the flags of `mete run`, the HTTP API, the registry and the TypeScript type have these fields.
 */
import type { Type } from 'typebox';
import { flag, integer, list, map, number, object, oneOf, optional, text } from '../schema/schema.js';

/** The name of the frameworks that run jobs. */
export const JOBS_FRAMEWORK = 'mete jobs';

export const RESTART_POLICIES = ['never', 'on-failure', 'always'] as const;
export const UNREACHABLE_POLICIES = ['replace', 'wait'] as const;
export const AFTER_STATES = ['succeeded', 'failed', 'ended'] as const;
export const CONCURRENCY_POLICIES = ['forbid', 'replace'] as const;
export const HEALTH_CHECK_TYPES = ['http', 'tcp', 'command'] as const;
export const NOTIFY_EVENTS = ['end', 'failure'] as const;

const health = object(
  {
    type: oneOf(HEALTH_CHECK_TYPES, '`http` (a status from 200 to 399), `tcp` (a connection) or `command` (status 0).'),
    port: optional(text('With `http` and `tcp`: one of `ports`; default: the first.')),
    path: optional(text('With `http`: the path; default: `/`.')),
    command: optional(text('With `command`: a command line for the shell.')),
    interval: optional(text('Time between two checks; default: `2secs`.')),
    timeout: optional(text('Timeout of a check; default: `5secs`.')),
    gracePeriod: optional(text('Failures do not count for this time, or until the first success; default: `1mins`.')),
    failures: optional(integer('Consecutive failures after which the instance is killed; default: 3.')),
  },
  'Health check. Without one, an instance is healthy when it has run for 5 seconds.',
);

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

const file = object(
  {
    name: text('Relative path in the sandbox.'),
    text: optional(text('The content, as text.')),
    base64: optional(text('The content, in base64.')),
    url: optional(text('Where the agent fetches it: an HTTP or HTTPS URL, or an absolute path on the agent.')),
    executable: optional(flag('Make it executable.')),
    extract: optional(flag('Unpack it, if its name is that of an archive, such as `.tar.gz`, `.zip` or `.gz`.')),
  },
  'A file, with one of `text`, `base64` and `url`.',
);

const notify = object(
  {
    url: text('HTTP or HTTPS URL that gets a POST.'),
    on: optional(oneOf(NOTIFY_EVENTS, '`end` (default): every end and every failure; `failure`: only failures.')),
  },
  'Webhook.',
);

export const jobSpec = object(
  {
    name: text('Name: letters, digits, `-` and `_`, at most 63 characters.'),
    command: optional(text('Command line for the shell.')),
    args: optional(list(text('An argument.'), 'Program and arguments, started without a shell; instead of `command`.')),
    image: optional(text('Container image, as in docker pull; without a command, the command of the image.')),
    module: optional(
      text('[Module](../run/modules.md): built in, or one of `files`. The instance is its driver, `args` its options.'),
    ),
    count: optional(integer('Number of instances, each with an index from 0 in `METE_INDEX`; default: 1.')),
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
        'What happens to the instances of an unreachable agent: `replace` (default of services and modules) starts ' +
          'them elsewhere, `wait` (default of others) waits for the agent, so that an index never runs twice.',
      ),
    ),
    after: optional(
      map(
        oneOf(AFTER_STATES, 'How the other job must have ended.'),
        'Jobs that must end before, by name: `succeeded`, `failed`, or `ended` in either way.',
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
    health: optional(health),
    update: optional(update),
    shutdownDelay: optional(
      text('Time between leaving the healthy instances and SIGTERM; default: `3secs` for services with ports, else 0.'),
    ),
    killTimeout: optional(text('Time between SIGTERM and SIGKILL; default: `3secs`.')),
    resources: optional(
      map(number('Amount.'), 'Resources of an instance by name; default: 1 for `cpus`, 128 (MB) for `mem`.'),
    ),
    ports: optional(
      list(text('Name.'), 'Names of ports. Each instance gets a port of its agent for `http` in `PORT_HTTP`.'),
    ),
    env: optional(map(text('Value.'), 'Environment variables.')),
    secrets: optional(map(text('Name of a secret.'), 'Environment variables from secrets of the agent, by variable.')),
    files: optional(list(file, 'Files in the sandbox of each instance.')),
    stdin: optional(text('A file in the sandbox that is the standard input of each instance.')),
    constraints: optional(
      map(text('Value.'), 'Attributes that an agent must have, such as `rack`; `hostname` is the name of its host.'),
    ),
    maxPerAgent: optional(integer('At most so many instances run on one agent; default: no limit.')),
    role: optional(text('Role whose resources are used; default: `*`.')),
    priority: optional(integer('Within the role, the highest starts first; default: 0.')),
    preemptible: optional(flag('Whether its instances may be preempted; default: true.')),
    minRuntime: optional(text('An instance is not preempted before it has run for this time.')),
    user: optional(text('User that runs the instances; default: that of the master process.')),
    timeout: optional(text('Longest run time of an instance, such as `10mins`; then it is killed and has failed.')),
    duration: optional(text('Like `timeout`, and the master plans with it: short jobs may start in gaps.')),
    notify: optional(notify),
    labels: optional(map(text('Value.'), 'Labels of the tasks.')),
  },
  'A job.',
);
export type JobSpec = Type.Static<typeof jobSpec>;
export type JobFile = Type.Static<typeof file>;
