/** Validates the description of a job. The errors name the field, and the similar one for a misspelled field. */
import { checkZoneName, parseCron } from '../../base/cron.js';
import { type ErrorDetail, MeteError } from '../../base/errors.js';
import { utf8Length } from '../../base/utf8.js';
import {
  checkAmounts,
  durationFault,
  fault,
  NAME,
  rangeFault,
  shapeFault,
  taskFault,
} from '../../framework/task/core/check-task.js';
import { MAX_GANG_COUNT, MAX_NICE } from '../../protocol/job-limits.js';
import { type JobSpec, jobSpec } from '../../protocol/messages/job.js';
import { compileChecks } from '../../protocol/schema/check-compiler.js';
import { nodeOf } from '../../protocol/schema/shape.js';
import { parseResources } from '../../resources/parse-text.js';
import { isPlain } from '../../resources/task-resources.js';
import { batchFault } from './check-batch.js';
import { agentRangeOf, isBound, isService, maxSurgeOf, volumeMbOf, volumeNameOf } from './policies.js';
import { templateOf } from './task.js';

export const MAX_COUNT = 100_000;
/** The entry of a job in the registry lists its volumes. */
export const MAX_VOLUMES = 500;
/** Bounds an entry of the registry. */
const MAX_BYTES = 262_144;

type Check = (spec: JobSpec) => ErrorDetail | null;

const CHECKS: readonly Check[] = [
  (spec) => {
    const length = utf8Length(JSON.stringify(spec));
    const hint = spec.script === undefined ? 'give large files by their `path` or `url`' : 'shorten script or `env`';
    return length <= MAX_BYTES ? null : fault('job', length, `its size is more than ${MAX_BYTES} bytes`, hint);
  },
  ({ name }) =>
    NAME.test(name)
      ? null
      : fault('name', name, 'it is not a name of a job', 'use letters, digits, - and _, at most 63, such as web-1'),
  checkProgram,
  batchFault,
  countFault,
  checkPortNumbers,
  checkNetworks,
  checkSpecificResources,
  checkVolume,
  checkPlacement,
  checkTasks,
  checkGang,
  (spec) => taskFault(templateOf(spec)),
  checkDurations,
  checkNumbers,
  checkSchedule,
  ({ retries, restart = 'on-failure' }) =>
    retries === undefined || restart === 'on-failure'
      ? null
      : fault('retries', retries, `restart is ${restart}`, 'remove `retries`, or set `restart` to on-failure'),
  (spec) => {
    const { update } = spec;
    if (update === undefined) return null;
    if (!isService(spec)) return fault('update', update, 'only services are updated', 'set `restart` to always');
    const isStuck = maxSurgeOf(spec) === 0 && update.maxUnavailable === 0;
    return isStuck ? fault('update.maxSurge', 0, 'maxUnavailable is 0, too', 'set one of them to at least 1') : null;
  },
  ({ notify }) => {
    const isValid = notify === undefined || (/^https?:\/\/\S+$/i.test(notify.url) && URL.canParse(notify.url));
    return isValid ? null : fault('notify.url', notify.url, 'it is not an HTTP URL', 'write https://example.org/hook');
  },
];

function checkProgram(spec: JobSpec): ErrorDetail | null {
  const { command, args, image, module, stdin } = spec;
  if (module === undefined) {
    const isMissing = (command ?? args ?? image ?? spec.script) === undefined;
    return isMissing ? fault('command', command, 'it is missing', 'give `command`, `args` or `image`') : null;
  }
  if (module === '' || module.startsWith('-')) return fault('module', module, 'it is not a name', 'name a module');
  if (stdin !== undefined) {
    return fault('stdin', stdin, 'only a command can read it', 'give `command` or `args`, and no `module`');
  }
  const reason = 'the job has a command or an image, too';
  return (command ?? image) === undefined ? null : fault('module', module, reason, 'give its options in `args`');
}

function checkDurations({ startingDeadline, shutdownDelay, update }: JobSpec): ErrorDetail | null {
  return durationFault([
    ['startingDeadline', startingDeadline, 1000],
    ['shutdownDelay', shutdownDelay, 0],
    ['update.progressDeadline', update?.progressDeadline, 1000],
  ]);
}

function checkNumbers({ retries, parallelism, maxPerAgent, update, nice }: JobSpec): ErrorDetail | null {
  return rangeFault([
    ['nice', nice, -MAX_NICE, MAX_NICE],
    ['parallelism', parallelism, 1, MAX_COUNT],
    ['maxPerAgent', maxPerAgent, 1, MAX_COUNT],
    ['retries', retries, 0, MAX_COUNT],
    ['update.maxSurge', update?.maxSurge, 0, MAX_COUNT],
    ['update.maxUnavailable', update?.maxUnavailable, 0, MAX_COUNT],
  ]);
}

/** The master checks the time zone, since it is the one that must know it. */
function checkSchedule(spec: JobSpec): ErrorDetail | null {
  const { schedule, after = {} } = spec;
  if (schedule === undefined) {
    const field = (['timezone', 'concurrencyPolicy', 'startingDeadline'] as const).find((name) => name in spec);
    return field === undefined ? null : fault(field, spec[field], 'the job has no schedule', 'give a `schedule`');
  }
  if (isService(spec)) return fault('schedule', schedule, 'a service always runs', 'remove `schedule` or `restart`');
  if (Object.keys(after).length > 0) {
    return fault('schedule', schedule, 'the job has `after`, too', 'give the schedule to the first job of the chain');
  }
  parseCron(schedule);
  checkZoneName(spec.timezone ?? 'UTC');
  return null;
}

function checkPlacement(spec: JobSpec): ErrorDetail | null {
  const { everyAgent = false, parallelism, count, volume, maxPerAgent, unreachable, update } = spec;
  if (parallelism !== undefined && isService(spec)) {
    return fault('parallelism', parallelism, 'all instances of a service run', 'remove it');
  }
  if (everyAgent && !isService(spec)) return fault('everyAgent', true, 'it needs a service', 'set `restart` to always');
  const [field, value] = Object.entries({ count, volume, maxPerAgent }).find(([, one]) => one !== undefined) ?? [];
  if (everyAgent && field !== undefined) return fault(field, value, 'the job has `everyAgent`', 'remove one of them');
  if (isBound(spec) && (update?.maxSurge ?? 0) > 0) {
    return fault('update.maxSurge', update?.maxSurge, 'each instance is bound to its agent', 'remove it');
  }
  if (volume === undefined || unreachable !== 'replace') return null;
  return fault('unreachable', unreachable, 'an instance cannot leave its volume', 'remove it');
}

function checkTasks({ tasks, firstOnly }: JobSpec): ErrorDetail | null {
  if (tasks === undefined) return null;
  if (firstOnly !== true) {
    return fault('tasks', tasks, 'only one instance may run the command', 'add `gang` and `firstOnly`');
  }

  const { count, resources = {} } = tasks;
  const [minAgents, maxAgents] = agentRangeOf(tasks);
  const inRange = rangeFault([
    ['tasks.count', count, 1, MAX_COUNT],
    ['tasks.minAgents', minAgents, 1, Math.min(count, MAX_GANG_COUNT)],
    ['tasks.maxAgents', maxAgents, minAgents, MAX_GANG_COUNT],
  ]);
  if (inRange !== null) return inRange;
  if (resources['cpus'] === 0) return fault('tasks.resources.cpus', 0, 'a task needs cpus', 'give a positive amount');

  const found = taskFault({ command: 'true', resources });
  return found === null ? null : { ...found, field: `tasks.${found.field}` };
}

function checkGang(spec: JobSpec): ErrorDetail | null {
  const { gang = false, near } = spec;
  if (!gang) return near === undefined ? null : fault('near', near, 'the job is not a gang', 'add `gang`');
  if (near === '') return fault('near', near, 'it is empty', 'name an attribute of agents, such as rack');
  const foreign = ['module', 'parallelism', 'everyAgent', 'volume', 'containerPorts', 'update'] as const;
  const field = foreign.find((name) => spec[name] !== undefined);
  return field === undefined ? null : fault(field, spec[field], 'the job is a gang', 'remove it, or `gang`');
}

function checkPortNumbers({ ports = [], hostPorts, containerPorts, image }: JobSpec): ErrorDetail | null {
  if (containerPorts !== undefined && image === undefined) {
    return fault('containerPorts', containerPorts, 'only a container has its own network', 'give an `image`');
  }
  for (const [field, numbers] of Object.entries({ hostPorts, containerPorts })) {
    const used = new Set<number>();
    for (const [name, port] of Object.entries(numbers ?? {})) {
      const path = `${field}.${name}`;
      if (!ports.includes(name)) return fault(path, port, `the job has no port ${name}`, 'add this name to `ports`');
      if (port < 1 || port > 65_535) return fault(path, port, 'it is not a port', 'give a number from 1 to 65535');
      if (used.has(port)) return fault(path, port, 'another name has this number', 'use different numbers');
      used.add(port);
    }
  }
  return null;
}

function checkNetworks({ networks, image, containerPorts }: JobSpec): ErrorDetail | null {
  if (networks === undefined) return null;
  if (image === undefined)
    return fault('networks', networks, 'only a container has its own network', 'give an `image`');
  return containerPorts === undefined
    ? null
    : fault('networks', networks, 'the job has `containerPorts`, too', 'remove one of them');
}

function checkSpecificResources(spec: JobSpec): ErrorDetail | null {
  const { specificResources: text, resources = {} } = spec;
  if (text === undefined) return null;

  const refuse = (reason: string, hint: string): ErrorDetail => fault('specificResources', text, reason, hint);
  const other = (['module', 'exclusive', 'allMemory', 'gang'] as const).find((name) => spec[name] !== undefined);
  if (other !== undefined) return refuse(`the job has \`${other}\`, too`, 'remove one of them');

  try {
    const exactResources = parseResources(text);
    const { lots } = exactResources;
    if (!lots.every(isPlain)) return refuse('it has a disk with a source', 'give a `volume`');

    const twice = lots.find(({ descriptor: { name, type } }) => type !== 'SCALAR' && Object.hasOwn(resources, name));
    if (twice !== undefined) return refuse(`\`resources\` has ${twice.descriptor.name}, too`, 'remove one of them');

    // The template adds both kinds, so it cannot be made from invalid amounts.
    return checkAmounts({ resources, exactResources });
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    return refuse(error.reason, error.hint);
  }
}

function checkVolume({ volume, role = '*', image, files = [] }: JobSpec): ErrorDetail | null {
  if (volume === undefined) return null;
  const { path, size } = volume;
  if (role === '*') return fault('role', role, 'a volume is reserved for a role', 'give one, such as db');
  if (!(volumeMbOf(size) >= 1)) return fault('volume.size', size, 'it is not a size of at least 1 MB', 'write 10GB');
  const isPath = image !== undefined && /^(?:\/[\w-][\w.-]*)+$/.test(path);
  if (!isPath && !/^[\w-][\w.-]*$/.test(path)) {
    const hint = 'write a name, such as data; with an `image` also an absolute path, such as /var/lib/data';
    return fault('volume.path', path, 'it is not the name of a directory', hint);
  }
  const taken = ['stdout', 'stderr', ...files.map(({ name }) => name.split('/')[0])];
  if (!taken.includes(volumeNameOf(path))) return null;
  return fault('volume.path', path, `a file of the sandbox is called ${volumeNameOf(path)}`, 'rename one of them');
}

export function countFault({ count = 1, volume, gang = false }: JobSpec): ErrorDetail | null {
  const max = gang ? MAX_GANG_COUNT : volume === undefined ? MAX_COUNT : MAX_VOLUMES;
  if (Number.isInteger(count) && count >= 0 && count <= max) return null;
  return fault('count', count, `it is not a whole number from 0 to ${max}`, 'give a number in this range');
}

const hasShapeOfJob = compileChecks([nodeOf(jobSpec)])[0]!;

/** Returns the description if it is valid. Throws MeteError (INVALID_ARGUMENT) with the first invalid field. */
export function checkJob(value: unknown): JobSpec {
  const found = hasShapeOfJob(value) ? null : shapeFault(nodeOf(jobSpec), value);
  if (found !== null) throw new MeteError('INVALID_ARGUMENT', found);
  const spec = value as JobSpec;
  for (const check of CHECKS) {
    const detail = check(spec);
    if (detail !== null) throw new MeteError('INVALID_ARGUMENT', detail);
  }
  return spec;
}
