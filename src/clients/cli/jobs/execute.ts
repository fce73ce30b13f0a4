/** `mete execute` and `mete run -- COMMAND`: their flags, as a request for a command. */
import { printDuration } from '../../../base/duration.js';
import { invalid } from '../../../base/errors.js';
import type { Fields } from '../../../base/fields.js';
import { MIB } from '../../../base/size.js';
import { EXECUTE_SETTINGS } from '../../../daemon/settings/execute-settings.js';
import type { PublishedPort } from '../../../daemon/settings/port-mappings.js';
import { RUN_SETTINGS } from '../../../daemon/settings/run-settings.js';
import { DEFAULT_RESOURCES, type TaskTemplate } from '../../../framework/task/core/template.js';
import { commandFramework } from '../../../protocol/messages/command-framework.js';
import type { NetworkInfos } from '../../../protocol/messages/container.js';
import { parseResources } from '../../../resources/parse-text.js';
import type { CommandContext } from '../context.js';
import { inContext } from '../contexts/choose-cluster.js';
import { checkUtf8 } from '../raw-arguments.js';
import { configOf } from '../settings-flags.js';
import { splitFlags, taskOfSettings } from './command-flags.js';
import type { Task } from './run-task.js';
import { startCommand } from './start-command.js';

/** `mete execute --command LINE`: returns the exit code of the command. */
export async function runExecute(flags: Fields, context: CommandContext): Promise<number> {
  const {
    others: { detach, driverResources, port, ...settings },
    ...split
  } = splitFlags(flags);
  if (port !== undefined) throw invalid('--port', port, 'it is not a name', 'write --port http');
  const config = inContext(configOf(EXECUTE_SETTINGS, settings, context), flags, context.environment);
  const { command = null, image } = config;
  if (command === null && image === undefined) {
    const hint = "add --command 'sleep 1', or an --image with a command";
    throw invalid('--command', undefined, 'it is missing', hint);
  }
  checkUtf8('--command', [command ?? '']);
  checkUtf8('--env', Object.entries(split.task.env ?? {}).flat());
  const { networks = [], publish = [], resources } = config;
  if (image === undefined && networks.length + publish.length > 0) {
    const [name, value] = networks.length > 0 ? ['--networks', networks] : ['--publish', publish];
    throw invalid(name, value, 'only containers with an image have networks', 'add --image');
  }
  const ports = publish.map(({ hostPort }) => `${hostPort}-${hostPort}`).join(',');
  const held = ports === '' ? resources : resources.plus(parseResources(`ports:[${ports}]`));
  const networkInfos = networkInfosOf(networks, publish);
  const template: TaskTemplate = {
    ...taskOfSettings(config),
    ...(command === null ? {} : { command }),
    ...(config.killAfterMs === undefined ? {} : { timeout: printDuration(config.killAfterMs) }),
    exactResources: held,
    hasDefaultMem: resources === EXECUTE_SETTINGS.resources.default,
    networkInfos,
    ignoresImageHealthCheck: image !== undefined && !config.healthcheck,
  };
  const task: Task = { ...config, template, limitFlag: '--kill-after' };
  const own = { command: 'execute', ...commandFramework(config.name), settings: EXECUTE_SETTINGS } as const;
  const driver = detach === true ? { ...own, config, args: [], resources: driverResources } : null;
  const name = settings['name'] === undefined ? undefined : config.name;
  return startCommand({ flags: split, task, name, driver }, context);
}

/** Ports are published in the first network. */
function networkInfosOf(networks: readonly string[], publish: readonly PublishedPort[]): NetworkInfos {
  const names = networks.length === 0 && publish.length > 0 ? ['bridge'] : networks;
  const portMappings = publish.length === 0 ? {} : { portMappings: [...publish] };
  return names.map((name, i) => ({ name, ...(i === 0 ? portMappings : {}) }));
}

const ON_LOCAL_CLUSTER = 'remove it; mete up starts a cluster on this machine';

/** By flag of modules, what a command has in its place. */
const INSTEAD: Readonly<Record<string, string>> = {
  input: 'send files with --file',
  copies: 'run several instances with --count',
  out: 'redirect the output with > FILE',
  resources: 'use --cpus, --mem and --gpus',
  agents: ON_LOCAL_CLUSTER,
  local: ON_LOCAL_CLUSTER,
};

/** `mete run -- PROGRAM [ARGUMENT…]`: as `execute --quiet`, without a shell. */
export async function runAsCommand(words: readonly string[], flags: Fields, context: CommandContext): Promise<number> {
  const { others, ...split } = splitFlags(flags);
  const { input, copies, out, agents, resources, detach, driverResources, ...settings } = others;
  const ofModules = Object.entries({ input, copies, out, agents, resources, local: settings['local'] });
  const [refused] = ofModules.filter(([, value]) => value !== undefined);
  if (refused !== undefined) {
    const [name, value] = refused;
    throw invalid(`--${name}`, value, 'it applies to modules, not to commands', INSTEAD[name] ?? 'remove it');
  }
  if (words.length === 0) throw invalid('command', undefined, 'it is missing', 'write mete run -- COMMAND');
  checkUtf8('command', words);
  checkUtf8('--env', Object.entries(split.task.env ?? {}).flat());
  const config = inContext(configOf(RUN_SETTINGS, settings, context), flags, context.environment);
  const { name, cpus = DEFAULT_RESOURCES.cpus, memBytes = DEFAULT_RESOURCES.mem * MIB } = config;
  const { taskTimeoutMs, taskDurationMs } = config;
  const template: TaskTemplate = {
    ...taskOfSettings(config),
    args: [...words],
    ...(taskTimeoutMs === undefined ? {} : { timeout: printDuration(taskTimeoutMs) }),
    ...(taskDurationMs === undefined ? {} : { duration: printDuration(taskDurationMs) }),
    exactResources: parseResources(`cpus:${cpus};mem:${memBytes / MIB}`),
    hasDefaultMem: config.memBytes === undefined,
    ignoresImageHealthCheck: config.image !== undefined && !config.healthcheck,
  };
  const task: Task = { ...config, name: name ?? 'run', template, limitFlag: '--task-timeout', quiet: true };
  const own = { command: 'run', ...commandFramework(task.name), settings: RUN_SETTINGS } as const;
  const driver = detach === true ? { ...own, config, args: ['--', ...words], resources: driverResources } : null;
  return startCommand({ flags: split, task, name, driver }, context);
}
