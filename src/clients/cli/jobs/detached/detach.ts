/**
 * `--detach` on a master with `--no-jobs`: starts a driver in the cluster, and prints the id of its task.
 * Everything that can be checked here is checked before.
 */
import { defined } from '../../../../base/defined.js';
import { ensembleUrlText, type MasterLocator, printServer } from '../../../../base/ensemble-url.js';
import { MeteError } from '../../../../base/errors.js';
import { DEFAULT_MASTER } from '../../../../base/mesos-defaults.js';
import { frameworkUser } from '../../../../base/own-user.js';
import { configTexts, flagOf, type Settings } from '../../../../daemon/settings/config.js';
import { RESOURCES } from '../../../../daemon/settings/cluster-types.js';
import { DEFAULT_RESOURCES } from '../../../../framework/task/core/template.js';
import { credentialOfClient } from '../../../../platform/settings/credentials.js';
import { tlsOfClient } from '../../../../daemon/settings/tls-settings.js';
import type { RunConfiguration } from '../../../../daemon/settings/run-settings.js';
import { isLoopback } from '../../../../framework/driver/shell/addresses.js';
import { DRIVER_FAILOVER_SECONDS, CLIENT_CAPABILITIES } from '../../../../framework/driver/core/calls.js';
import { launchDriver } from '../../../../framework/task/shell/launch-driver.js';
import { defaultConnectMs, parseMasters } from '../../../../framework/driver/shell/master-source.js';
import type { FrameworkInfo, MasterInfo } from '../../../../protocol/messages/framework.js';
import { Resources } from '../../../../resources/resources.js';
import { clientLog } from '../../client-log.js';
import { type CommandContext, ExitCode } from '../../context.js';
import { withReachableMaster } from '../../reach-master.js';
import { explainsWaiting } from '../waiting.js';
import { type JobPackage, PACKAGE_FILE, placeOf, servePackage } from './package.js';

const DEFAULT_MEM = Resources.fromScalars({ mem: DEFAULT_RESOURCES.mem });

/** The settings of `mete run` and `mete execute` that the launch needs. */
type Configuration = Pick<
  RunConfiguration,
  | 'master'
  | 'zkSessionTimeoutMs'
  | 'role'
  | 'priority'
  | 'user'
  | 'principal'
  | 'secretFile'
  | 'credential'
  | 'preemptible'
  | 'connectTimeoutMs'
  | 'transport'
  | 'logLevel'
  | 'logFile'
  | 'logFormat'
  | 'tlsCa'
  | 'tlsCert'
  | 'tlsKey'
  | 'tlsVerify'
> &
  Partial<Pick<RunConfiguration, 'advertiseIp' | 'port' | 'failoverTimeoutMs'>>;

export interface DetachedJob {
  readonly command: 'run' | 'execute';
  /** Of the framework. */
  readonly name: string;
  readonly labels?: FrameworkInfo['labels'];
  readonly settings: Settings;
  readonly config: Configuration;
  /** Flags that are not settings, and operands. */
  readonly args: readonly string[];
  readonly inputs: JobPackage['inputs'];
  readonly files: JobPackage['files'];
  /** `--driver-resources` */
  readonly resources: unknown;
}

/** Settings of this process only: credentials are sent separately, and the driver has another address. */
const OWN_SETTINGS: ReadonlySet<string> = new Set([
  ...['master', 'credential', 'secretFile', 'user', 'local', 'advertiseIp', 'port', 'logFile'],
  // The driver trusts the same authorities as its agent.
  ...['tlsCa', 'tlsCert', 'tlsKey', 'tlsVerify', 'tlsCurves', 'tlsSupportDowngrade'],
]);

/** The masters as the driver reaches them: `127.0.0.1` is another machine there. */
export function mastersFor(masters: MasterLocator, leader: MasterInfo | undefined): string {
  if (masters.type === 'election') return ensembleUrlText(masters.url);
  const { ip, hostname, port } = leader?.address ?? {};
  const host = ip ?? hostname ?? leader?.hostname;
  const known = host === undefined ? [] : [printServer({ host, port: port ?? leader?.port ?? 0 })];
  const others = masters.addresses.filter((server) => known.length === 0 || !isLoopback(server.host));
  return [...new Set([...known, ...others.map(printServer)])].join(',');
}

/** The settings that the driver gets, as flags. */
export function settingFlags({ settings, config }: Pick<DetachedJob, 'settings' | 'config'>): string[] {
  const own = Object.fromEntries(Object.entries(settings).filter(([name]) => !OWN_SETTINGS.has(name)));
  return Object.entries(configTexts(own, config)).map(([name, text]) => `${flagOf(name)}=${text}`);
}

/** The command line for the driver. */
function argumentsOf(job: DetachedJob, masters: string): string[] {
  // The master may replace a login, and the driver then runs as the user that its tasks need.
  const { user, userIsLogin = false } = frameworkUser(job.config.user);
  return [
    job.command,
    `--master=${masters}`,
    ...(userIsLogin ? [] : [`--user=${user}`]),
    ...settingFlags(job),
    ...job.args,
  ];
}

function frameworkInfoOf(job: DetachedJob, principal: string | undefined): FrameworkInfo {
  const { name, labels, config } = job;
  return {
    ...frameworkUser(job.config.user),
    name,
    roles: [config.role],
    // The driver and its tasks survive a restart of their agent.
    checkpoint: true,
    failoverTimeoutSeconds: (config.failoverTimeoutMs ?? 0) / 1000 || DRIVER_FAILOVER_SECONDS,
    capabilities: CLIENT_CAPABILITIES,
    ...defined({ principal, labels }),
  };
}

/** Returns the exit code: 0 when the driver has taken over. */
export async function detach(job: DetachedJob, context: CommandContext): Promise<number> {
  const { config, name, inputs, files } = job;
  const resources = RESOURCES.read(job.resources, '--driver-resources');
  const hasDefaultMem = resources.get('mem') === 0;
  const masters = config.master ?? parseMasters([DEFAULT_MASTER]);
  const credential = credentialOfClient(config, (text) => context.err(`mete: ${text}`));
  const tls = tlsOfClient(config, context.environment, (text) => context.err(`mete: ${text}`));
  let args: readonly string[] = [];
  const server = await servePackage({
    ...(await placeOf(config, tls)),
    certificate: tls?.material.identity ?? null,
    credential,
    inputs,
    files,
    args: () => args,
  });
  const log = await clientLog(job.command, config, context.err);
  const cancel = new AbortController();
  const onSignal = (): void => cancel.abort();
  process.on('SIGINT', onSignal).on('SIGTERM', onSignal);
  try {
    const launch = (): ReturnType<typeof launchDriver> =>
      launchDriver({
        masters,
        sessionTimeoutMs: config.zkSessionTimeoutMs,
        transport: config.transport,
        ...(tls === null ? {} : { tls }),
        ...(credential === null ? {} : { credential }),
        frameworkInfo: frameworkInfoOf(job, config.principal ?? credential?.principal),
        name: `driver of ${name}`,
        template: {
          ...defined({ role: config.role, priority: config.priority, preemptible: config.preemptible }),
          meteArguments: ['driver'],
          uris: [{ value: server.urlOf(`/${PACKAGE_FILE}`), outputFile: PACKAGE_FILE, extract: false }],
          exactResources: hasDefaultMem ? resources.plus(DEFAULT_MEM) : resources,
          hasDefaultMem,
        },
        connectTimeoutMs: config.connectTimeoutMs ?? defaultConnectMs(masters),
        onMaster: (leader) => (args = argumentsOf(job, mastersFor(masters, leader))),
        onLog: log.log,
        onWaiting: explainsWaiting(masters, credential, tls, context.err),
        signal: cancel.signal,
      });
    const id = await (config.connectTimeoutMs === undefined ? withReachableMaster(masters, cancel, launch) : launch());
    if (id === null) return ExitCode.CANCELLED;
    context.err('mete: the job does not start again if its machine is lost: the master has --no-jobs');
    context.out(id);
    return ExitCode.OK;
  } catch (error) {
    throw log.explain(error);
  } finally {
    log.close();
    process.off('SIGINT', onSignal).off('SIGTERM', onSignal);
    await server.close();
  }
}

/** Rejects a flag that only makes sense while a job is attached. */
export function refuseAttached(flag: string, value: unknown): never {
  const hint = 'remove it, or run it without --detach';
  throw new MeteError('INVALID_ARGUMENT', { field: flag, value, reason: 'it does not apply with --detach', hint });
}
