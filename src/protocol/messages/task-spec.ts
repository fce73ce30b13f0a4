/**
 * What a user says about a task, however it is run. A field that is added here is a field of job files, a flag of
 * `mete run` and `mete execute`, and an option of `run`, `map` and `exec`. src/framework/task/core/template.ts says
 * what it means, and check-task.ts beside it which values are valid.
 */
import type { Type } from 'typebox';
import { flag, integer, list, map, number, object, oneOf, optional, text } from '../schema/schema.js';

export const HEALTH_CHECK_TYPES = ['http', 'tcp', 'command'] as const;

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

const file = object(
  {
    name: text('Relative path in the sandbox.'),
    text: optional(text('The content, as text.')),
    base64: optional(text('The content, in base64.')),
    url: optional(text('Where it comes from: an HTTP or HTTPS URL, or an absolute path on the agent.')),
    digest: optional(text('Its content in the [store](../run/files.md), which `mete` uploads and sets.')),
    bytes: optional(integer('With `digest`: the size of that content, which `mete` sets.')),
    unordered: optional(
      text(
        'With `digest`: that of its files without the order of their times, which `mete` sets. Versions are compared by it.',
      ),
    ),
    executable: optional(flag('Make it executable.')),
    extract: optional(flag('Unpack it, if its name is that of an archive, such as `.tar.gz`, `.zip` or `.gz`.')),
  },
  'A file, with one of `text`, `base64`, `url` and `digest`. With `digest`, a `url` only records its origin.',
);

export const TASK_FIELDS = {
  command: optional(text('Command line for the shell.')),
  args: optional(list(text('An argument.'), 'Program and arguments, started without a shell; instead of `command`.')),
  image: optional(text('Container image, as in docker pull; without a command, the command of the image.')),
  killTimeout: optional(text('Time between SIGTERM and SIGKILL; default: `3secs`.')),
  resources: optional(
    map(number('Amount.'), 'Resources of a task by name; default: 1 for `cpus`, 128 (MB) for `mem`.'),
  ),
  gpuModel: optional(text('With `gpus`: words of the model, such as `a100`, or `a100 80gb|h100`.')),
  ports: optional(
    list(
      text('Name.'),
      'Names of ports. Each task gets a port of its agent for `http` in `PORT_HTTP`; the first is also in `PORT`.',
    ),
  ),
  env: optional(map(text('Value.'), 'Environment variables.')),
  secrets: optional(map(text('Name of a secret.'), 'Environment variables from secrets of the agent, by variable.')),
  files: optional(list(file, 'Files in the sandbox of each task.')),
  stdin: optional(text('A file in the sandbox that is the standard input of each task.')),
  chdir: optional(text('Working directory of the command on its agent; default: the sandbox.')),
  constraints: optional(
    map(text('Value.'), 'Attributes that an agent must have, such as `rack`; `hostname` is the name of its host.'),
  ),
  anyOf: optional(map(text('Values.'), 'Like `constraints`, but one of several values, such as `r1,r2`.')),
  noneOf: optional(map(text('Values.'), 'Values that attributes must not have, such as `r1,r2`.')),
  health: optional(health),
  role: optional(text('Role whose resources are used; default: `*`.')),
  priority: optional(integer('Within the role, the highest starts first; default: 0.')),
  preemptible: optional(flag('Whether its tasks may be preempted; default: true.')),
  minRuntime: optional(text('A task is not preempted before it has run for this time.')),
  user: optional(text('User that runs the tasks; default of a job: the task user of the agent, or else root.')),
  timeout: optional(text('Longest run time of a task, such as `10mins`; then it is killed and has failed.')),
  duration: optional(text('Like `timeout`, and the master plans with it: short jobs may start in gaps.')),
  labels: optional(map(text('Value.'), 'Labels of the tasks.')),
};

/** The fields that only a command has. Modules and functions run in threads of an executor. */
export const COMMAND_FIELDS = ['command', 'args', 'image', 'ports', 'files', 'stdin', 'chdir', 'health'] as const;

export const taskSpec = object(TASK_FIELDS, 'A task.');
export type TaskSpec = Type.Static<typeof taskSpec>;
export type JobFile = Type.Static<typeof file>;
