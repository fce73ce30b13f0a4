/**
 * A job: what a user wants to run on the cluster, and how the master looks after it (docs/run/services.md). Job files,
 * the flags of `mete run`, the HTTP API, the registry and the TypeScript type have these fields. Those of its tasks are
 * in task-spec.ts.
 */
import type { Type } from 'typebox';
import { flag, integer, map, object, oneOf, optional, since, text } from '../schema/schema.js';
import { TASK_FIELDS } from './task-spec.js';

/** The name of the frameworks that run jobs. */
export const JOBS_FRAMEWORK = 'mete jobs';

export const RESTART_POLICIES = ['never', 'on-failure', 'always'] as const;
export const UNREACHABLE_POLICIES = ['replace', 'wait'] as const;
export const AFTER_STATES = ['succeeded', 'failed', 'ended'] as const;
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

export const jobSpec = object(
  {
    name: text('Name: letters, digits, `-` and `_`, at most 63 characters.'),
    ...TASK_FIELDS,
    module: optional(
      text('[Module](../run/modules.md): built in, or one of `files`. The instance is its driver, `args` its options.'),
    ),
    count: optional(integer('Number of instances, each with an index from 0 in `METE_INDEX`; default: 1.')),
    parallelism: since(4, optional(integer('At most so many instances run at a time; default: no limit.'))),
    gang: since(4, optional(flag('All instances start, end and restart together, and are told the addresses of all.'))),
    near: since(4, optional(text('With `gang`: all on agents with the same value of this attribute, such as `rack`.'))),
    everyAgent: since(4, optional(flag('Instead of `count`: one instance of the service on each suitable agent.'))),
    suspend: since(4, optional(flag('Stop the job; false resumes it. Default in a file: it stays as it is.'))),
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
    update: optional(update),
    shutdownDelay: optional(
      text('Time between leaving the healthy instances and SIGTERM; default: `3secs` for services with ports, else 0.'),
    ),
    hostPorts: since(4, optional(map(integer('Port.'), 'Fixed numbers of `ports`, by name; agents must offer them.'))),
    containerPorts: since(
      4,
      optional(map(integer('Port.'), 'With an `image`: the ports in a network of its own that `ports` lead to.')),
    ),
    volume: since(4, optional(volume)),
    maxPerAgent: optional(integer('At most so many instances run on one agent; default: no limit.')),
    notify: optional(notify),
  },
  'A job.',
);
export type JobSpec = Type.Static<typeof jobSpec>;
