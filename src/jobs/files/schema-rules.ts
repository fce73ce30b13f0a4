/**
 * The rules of `checkJob` as JSON Schema, which editors can evaluate. test/jobs/files/job-schema.test.ts checks with
 * random jobs that both give the same verdict. docs/run/job-files.md lists the rules that a schema cannot express.
 */
import { MAX_PRIORITY } from '../../allocator/demand/demand-checks.js';
import { durationPattern } from '../../base/duration.js';
import { MAX_HEALTH_FAILURES, MAX_PORTS, NAME } from '../../framework/task/core/check-task.js';
import { SHELL_NAME } from '../../framework/task/core/prelude.js';
import { DIGEST } from '../../protocol/file-store.js';
import { MAX_GANG_COUNT, MAX_NICE } from '../../protocol/job-limits.js';
import { SECRET_NAME } from '../../protocol/messages/hidden-secrets.js';
import { MAX_COUNT, MAX_VOLUMES } from '../core/check-job.js';

export type Rule = Readonly<Record<string, unknown>>;

const range = (minimum: number, maximum: number): Rule => ({ minimum, maximum });
const text = (pattern: RegExp | string): Rule => ({ type: 'string', pattern: new RegExp(pattern).source });
const fields = (properties: Readonly<Record<string, Rule | false>>): Rule => ({ properties });
const values = (rule: Rule): Rule => ({ additionalProperties: rule });
const when = (condition: Rule, ...then: Rule[]): Rule => ({ if: condition, then: { allOf: then } });
const is = (name: string, value: unknown): Rule => ({ required: [name], ...fields({ [name]: { const: value } }) });
const not = (rule: Rule): Rule => ({ not: rule });

export function hasAny(...names: readonly string[]): Rule {
  return { anyOf: names.map((name) => ({ required: [name] })) };
}

const lacks = (...names: readonly string[]): Rule => not(hasAny(...names));

/** A pattern applies only to strings. Where digits match it, a whole number or a boolean stands for its text. */
const word = (pattern: RegExp): Rule => ({
  type: ['string', 'integer', 'boolean'],
  minimum: 0,
  pattern: pattern.source,
});

const NOT_BLANK = { pattern: '\\S' };
const DURATION = { $ref: '#/definitions/duration' };
const POSITIVE_DURATION = { allOf: [DURATION, { pattern: '[1-9]' }] };
const PORT_NUMBERS = values(range(1, 65_535));
const VARIABLE_NAMES = { propertyNames: { pattern: '^[^=\\u0000]+$' } };
const ALTERNATIVES = values({ pattern: '^[^,]*[^,\\s][^,]*(?:,[^,]*[^,\\s][^,]*)*$' });
const SANDBOX_PATH = { maxLength: 255, pattern: '^(?!(?:.*/)?\\.{0,2}(?:/|$))' };
const IS_SERVICE = is('restart', 'always');
const IS_GANG = is('gang', true);
const IS_ON_EVERY_AGENT = is('everyAgent', true);

export const DEFINITIONS = { duration: text(durationPattern()) };

/** Of an item of `files` that has its content or URL. */
export const FILE_RULE: Rule = {
  oneOf: [{ required: ['text'] }, { required: ['base64'] }, hasAny('url', 'digest')],
  anyOf: [fields({ name: SANDBOX_PATH }), { allOf: [is('name', '.'), hasAny('digest')] }],
  not: { allOf: [hasAny('url'), fields({ name: { pattern: '^std(?:out|err)(?:/|$)' } })] },
  ...fields({
    digest: text(DIGEST),
    base64: { pattern: '^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$' },
    url: text(/^(?:\/|file:\/\/\/|https?:\/\/\S+$)/),
  }),
};

const HEALTH_RULES: readonly Rule[] = [
  fields({
    path: text(/^\/[!-~]*$/),
    command: NOT_BLANK,
    interval: POSITIVE_DURATION,
    timeout: POSITIVE_DURATION,
    gracePeriod: DURATION,
    failures: range(1, MAX_HEALTH_FAILURES),
  }),
  when(is('type', 'http'), lacks('command')),
  when(is('type', 'tcp'), lacks('command', 'path')),
  when(is('type', 'command'), hasAny('command'), lacks('port', 'path')),
];

const RESOURCES = { ...values({ minimum: 0 }), ...fields({ ports: false, gpus: { type: 'integer', minimum: 0 } }) };

const VALUES = fields({
  name: word(NAME),
  command: NOT_BLANK,
  script: NOT_BLANK,
  module: { pattern: '^[^-]' },
  displayName: { minLength: 1, maxLength: 1024, pattern: '^[^\\u0000-\\u001f\\u007f-\\u009f]*$' },
  count: range(0, MAX_COUNT),
  indices: {
    ...word(/^\d{1,9}(?:-\d{1,9}(?::\d{1,9})?)?(?:,\d{1,9}(?:-\d{1,9}(?::\d{1,9})?)?)*$/),
    type: ['string', 'integer'],
  },
  parallelism: range(1, MAX_COUNT),
  maxPerAgent: range(1, MAX_COUNT),
  retries: range(0, MAX_COUNT),
  nice: range(-MAX_NICE, MAX_NICE),
  priority: range(-MAX_PRIORITY, MAX_PRIORITY),
  resources: RESOURCES,
  tasks: fields({
    count: range(1, MAX_COUNT),
    resources: { allOf: [RESOURCES, fields({ cpus: { exclusiveMinimum: 0 } })] },
    minAgents: range(1, MAX_GANG_COUNT),
    maxAgents: range(1, MAX_GANG_COUNT),
  }),
  ports: { maxItems: MAX_PORTS, uniqueItems: true, items: word(NAME) },
  hostPorts: PORT_NUMBERS,
  containerPorts: PORT_NUMBERS,
  env: VARIABLE_NAMES,
  secrets: { ...VARIABLE_NAMES, ...values({ pattern: SECRET_NAME.source }) },
  envPatterns: { propertyNames: { pattern: SHELL_NAME.source } },
  anyOf: ALTERNATIVES,
  noneOf: ALTERNATIVES,
  near: { minLength: 1 },
  specificResources: text(/:/),
  stdin: SANDBOX_PATH,
  stdout: { minLength: 1 },
  stderr: { minLength: 1 },
  chdir: text(/^\//),
  umask: { ...word(/^0?[0-7]{3}$/), type: ['string', 'integer'], maximum: 777 },
  notBefore: text(/^\d{4}-\d\d-\d\d/),
  schedule: text(/^\s*(?:@\w+|\S+(?:\s+\S+){4})\s*$/),
  timeout: POSITIVE_DURATION,
  duration: POSITIVE_DURATION,
  startingDeadline: POSITIVE_DURATION,
  minRuntime: DURATION,
  killTimeout: DURATION,
  shutdownDelay: DURATION,
  health: { allOf: HEALTH_RULES },
  warning: fields({ before: DURATION }),
  notify: fields({ url: text(/^[Hh][Tt][Tt][Pp][Ss]?:\/\/\S+$/) }),
  update: {
    ...fields({
      maxSurge: range(0, MAX_COUNT),
      maxUnavailable: range(0, MAX_COUNT),
      progressDeadline: POSITIVE_DURATION,
    }),
    ...not({ allOf: [is('maxSurge', 0), is('maxUnavailable', 0)] }),
  },
});

const hasItems = (name: string): Rule => ({ required: [name], ...fields({ [name]: { minItems: 1 } }) });
const hasEntries = (name: string): Rule => ({ required: [name], ...fields({ [name]: { minProperties: 1 } }) });
const inner = (name: string, rule: Rule): Rule => ({ required: [name], ...fields({ [name]: rule }) });

export const JOB_RULES: readonly Rule[] = [
  VALUES,

  // The program.
  hasAny('command', 'args', 'image', 'script', 'module'),
  when(hasAny('command'), lacks('args', 'script')),
  when(hasAny('module'), lacks('command', 'image', 'script', 'stdin')),
  when(lacks('module', 'script'), fields({ args: { minItems: 1, items: [{ minLength: 1 }] } })),
  when(
    hasAny('chdir', 'stdout', 'stderr', 'umask', 'envPatterns', 'stdin'),
    hasAny('command', 'args', 'script'),
    lacks('module'),
  ),
  when(hasAny('stdin'), hasItems('files')),
  when(hasAny('append'), hasAny('stdout', 'stderr')),

  // Services, schedules and retries.
  when(
    IS_SERVICE,
    lacks('indices', 'exclusive', 'allMemory', 'hold', 'notBefore', 'requeue', 'firstOnly', 'afterOnce'),
    lacks('parallelism', 'schedule'),
  ),
  when(hasAny('update'), IS_SERVICE),
  when(hasAny('retries'), fields({ restart: { const: 'on-failure' } })),
  when(hasAny('afterOnce'), hasAny('after')),
  when(hasAny('afterInstances', 'stopIfUnmet'), not(IS_SERVICE), lacks('schedule')),
  when(IS_GANG, fields({ afterInstances: { items: hasAny('index') } })),
  when(hasAny('timezone', 'concurrencyPolicy', 'startingDeadline'), hasAny('schedule')),
  when(hasAny('schedule'), not(hasEntries('after'))),

  // Instances and their places.
  when(hasAny('indices'), lacks('count', 'volume'), not(IS_GANG)),
  when(IS_ON_EVERY_AGENT, IS_SERVICE, lacks('count', 'volume', 'maxPerAgent')),
  when({ anyOf: [IS_ON_EVERY_AGENT, hasAny('volume')] }, fields({ update: fields({ maxSurge: { const: 0 } }) })),
  when(
    { anyOf: [IS_ON_EVERY_AGENT, hasAny('volume', 'hostPorts')] },
    fields({ update: when(lacks('maxSurge'), not(is('maxUnavailable', 0))) }),
  ),
  when(hasAny('near', 'firstOnly'), IS_GANG),
  when(hasAny('tasks'), is('firstOnly', true), lacks('count', 'maxPerAgent')),
  when(
    IS_GANG,
    lacks('module', 'parallelism', 'everyAgent', 'volume', 'containerPorts', 'update'),
    fields({ count: range(0, MAX_GANG_COUNT) }),
  ),
  when(
    hasAny('volume'),
    not(is('role', '*')),
    not(is('unreachable', 'replace')),
    fields({ count: range(0, MAX_VOLUMES) }),
  ),
  when(hasAny('image'), fields({ volume: fields({ path: { pattern: '^(?:[\\w-][\\w.-]*|(?:/[\\w-][\\w.-]*)+)$' } }) })),
  when(lacks('image'), lacks('containerPorts'), fields({ volume: fields({ path: { pattern: '^[\\w-][\\w.-]*$' } }) })),
  when(hasAny('gpuModel'), inner('resources', inner('gpus', { minimum: 1 }))),

  when(hasAny('networks'), hasAny('image'), lacks('containerPorts')),
  when(hasAny('specificResources'), lacks('module', 'exclusive', 'allMemory', 'gang')),

  // Ports. A gang has one of its own.
  when({ anyOf: [hasEntries('hostPorts'), hasEntries('containerPorts')] }, hasItems('ports')),
  when(inner('health', not(is('type', 'command'))), {
    anyOf: [hasItems('ports'), { allOf: [IS_GANG, lacks('tasks')] }],
  }),
];
