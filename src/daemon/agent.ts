/** `mete agent`: starts an agent from its configuration. */
import { resolve } from 'node:path';
import type { StopMode } from '../agent/shell/drive-agent.js';
import type { AgentOptions } from '../agent/shell/agent-options.js';
import { startAgent } from '../agent/shell/start-agent.js';
import { LiveAuthorizer } from '../authorizer/authorizer.js';
import { type MeteError, stackText } from '../base/errors.js';
import { DEFAULT_MASTER } from '../base/mesos-defaults.js';
import { packageVersion } from '../base/package-folder.js';
import { TRUST_VARIABLE } from '../platform/system/socket-owners.js';
import { AgentMembership } from './agent-membership.js';
import type { Host } from './host.js';
import type { AgentConfiguration, PlacedAgentConfiguration } from './settings/agent-settings.js';
import type { Controller } from '../containers/cgroups/cgroup-mounts.js';
import type { CgroupsOptions } from '../containers/cgroups/cgroups.js';
import { printHostPort } from './settings/cluster-types.js';
import { type MasterWatch, watchAddress, watchElection } from '../platform/ha/master-watch.js';
import { pollMasters } from '../platform/ha/poll-masters.js';
import { accountIn, canSwitchUser, findUser } from '../containers/launch/users.js';
import { rejectValue } from '../platform/settings/setting.js';
import { TASK_UID_RANGE, TASK_UIDS } from './settings/task-users.js';
import { loopbackWarning } from './settings/warnings.js';
import { domainOf } from '../protocol/messages/common.js';
import { MESOS_VERSION } from '../protocol/mesos-version.js';
import { standardNameFor } from '../resources/usual-names.js';
import { checkAgentPlatform } from '../platform/system/system.js';
import { openAuditLog } from '../platform/telemetry/audit-log.js';
import type { Logger } from '../platform/telemetry/logger.js';
import { tlsOfServer } from './settings/tls-settings.js';
import {
  type Tls,
  type TlsIdentity,
  usesCertificates,
  warnOfOtherNames,
  warnOfPurpose,
  watchExpiry,
} from '../platform/tls/tls.js';
import { clientLimit } from '../platform/transport/client-limit.js';
import { agentAccess, allowsClearText, credentialOfAgent, secretDirOf, transportToMaster } from './access-options.js';
import { openContainerizers } from './containerizers.js';
import { openDevices } from './devices.js';
import { hostnameOf } from './hostname.js';
import { openAgentImages } from './image-store.js';
import { Opened } from './opened.js';
import { credentialsPart, type SettingsSource, watchSettings } from './reload.js';
import { openTransport } from './server-transport.js';
import type { Daemon } from './lifecycle.js';

/** Watches the master of an agent. */
async function masterOf(config: AgentConfiguration, log: Logger['log'], tls: TlsIdentity | null): Promise<MasterWatch> {
  const { master: place, zkSessionTimeoutMs } = config;
  if (place === undefined) return watchAddress(DEFAULT_MASTER);
  if (place.type === 'election') return watchElection(place.url, zkSessionTimeoutMs, log, tls);

  const addresses = place.addresses.map(printHostPort);
  return addresses.length === 1 ? watchAddress(addresses[0]!) : pollMasters(addresses, log, tls);
}

/** Null: the agent has configured certificates. Throws MeteError INVALID_ARGUMENT. */
async function membershipOf(
  config: PlacedAgentConfiguration,
  tls: Tls | null,
  log: Logger['log'],
  onRefused: (error: MeteError) => void,
): Promise<AgentMembership | null> {
  if (tls !== null) {
    if ((config.token ?? config.tokenFile) === undefined) return null;
    return rejectValue('--token', undefined, 'the agent has a certificate already', 'remove it, or --tls-cert');
  }
  const membership = new AgentMembership(config, log, onRefused);
  if (config.master?.type === 'addresses')
    for (const { host } of config.master.addresses) await membership.checkMaster(host);
  return membership;
}

/** The cgroup controllers to use. Posix isolators only measure usage, which is always enabled. */
function isolationOf(config: AgentConfiguration, isolation: readonly string[]): CgroupsOptions | undefined {
  const { cgroupsRoot: directory, cgroupsEnableCfs: enforcesCpus, cgroupsLimitSwap: limitsSwap } = config;
  const controllers: Controller[] = [];
  if (isolation.includes('cgroups/cpu')) controllers.push('cpu');
  if (isolation.includes('cgroups/mem')) controllers.push('memory');
  if (isolation.includes('cgroups/cpuset')) controllers.push('cpuset');
  const cpuset = { cpus: config.cpusetCpus, mems: config.cpusetMems };
  return controllers.length === 0 ? undefined : { controllers, directory, enforcesCpus, limitsSwap, cpuset };
}

/** What is enforced for containers with images, whatever `--isolation` says. */
function isolatorsOfImages({ isolation, cpusetCpus, cpusetMems }: AgentConfiguration): string[] {
  const hasCpuset = isolation.includes('cgroups/cpuset') || (cpusetCpus ?? cpusetMems) !== undefined;
  return ['cgroups/cpu', 'cgroups/mem', ...(hasCpuset ? ['cgroups/cpuset'] : [])];
}

/** Warnings for resource names that look like misspelled standard names. */
function misnamedResources({ resources }: AgentConfiguration): string[] {
  return [...(resources?.names ?? [])].flatMap((name) => {
    const standard = standardNameFor(name);
    return standard === undefined ? [] : [`--resources offers "${name}"; did you mean ${standard}?`];
  });
}

/** Throws MeteError INVALID_ARGUMENT for an unknown user. Agents that are not root run all tasks as their own user. */
function defaultUserOf({ defaultTaskUser, switchUser }: AgentConfiguration): string | null {
  if (defaultTaskUser === undefined || !switchUser || !canSwitchUser()) return null;
  return findUser(defaultTaskUser).name;
}

/** Undefined: tasks have no users of their own. Throws MeteError INVALID_ARGUMENT if an account has one of the uids. */
function taskUsersOf({ taskUsers, switchUser }: AgentConfiguration): AgentConfiguration['taskUsers'] {
  if (taskUsers === undefined || !switchUser || !canSwitchUser()) return undefined;
  const { first, last } = taskUsers;
  const account = accountIn(first, last);
  if (account === null) return taskUsers;
  const reason = `${account.name} has the uid ${account.uid}`;
  return rejectValue('--task-users', `${first}-${last}`, reason, `use a range without accounts, such as ${TASK_UIDS}`);
}

/** Longest text of an environment variable for authorities; Linux allows 128 KiB. */
const TEXT_LENGTH = 32 * 1024;

/**
 * With these variables executors, and mete in their tasks, connect with TLS. They contain the authorities themselves,
 * because the user of a task may not have access to the file.
 */
function tlsVariables(tls: Tls | null): Record<string, string> {
  if (tls === null) return {};
  const { ca = '' } = tls.files;
  const text = [...tls.material.ca, ...tls.material.crl].join('\n');
  const authorities = text.length > TEXT_LENGTH ? resolve(ca) : text;
  const verify = tls.verify === 'none' ? 'none' : 'server';
  return { METE_TLS_VERIFY: verify, ...(authorities === '' ? {} : { METE_TLS_CA: authorities }) };
}

function coreOptions(config: AgentConfiguration, executorEnvironment: Record<string, string>): AgentOptions['core'] {
  return {
    version: MESOS_VERSION,
    executorEnvironment,
    switchUser: config.switchUser,
    defaultTaskUser: defaultUserOf(config),
    taskUsersBy: taskUsersOf(config)?.by ?? null,
    httpCommandExecutor: config.httpCommandExecutor,
    sharedCommandExecutor: config.sharedCommandExecutor,
    executorRegistrationTimeoutMs: config.executorRegistrationTimeoutMs,
    executorReregistrationTimeoutMs: config.executorReregistrationTimeoutMs,
    executorShutdownGracePeriodMs: config.executorShutdownGracePeriodMs,
    recoveryTimeoutMs: config.recoveryTimeoutMs,
    statusUpdateRetryMinMs: config.statusUpdateRetryMinMs,
    statusUpdateRetryMaxMs: config.statusUpdateRetryMaxMs,
    registrationBackoffMs: config.registrationBackoffFactorMs,
    maxCompletedFrameworks: config.maxCompletedFrameworks,
    maxCompletedExecutorsPerFramework: config.maxCompletedExecutorsPerFramework,
    maxCompletedTasksPerExecutor: config.maxCompletedTasksPerExecutor,
    reconfigurationPolicy: config.reconfigurationPolicy,
  };
}

function warningsFor(config: AgentConfiguration): string[] {
  const warnings = [loopbackWarning('agent', config.ip)];
  return [...warnings.filter((text) => text !== null), ...misnamedResources(config)];
}

const SERVICE_LOG_BYTES = 50 * 2 ** 20;

function sandboxLimitsOf(config: AgentConfiguration): NonNullable<AgentOptions['sandboxLimits']> {
  const { containerLogMaxBytes: maxBytes, containerLogFiles: files } = config;
  return {
    enforcesDisk: config.enforceContainerDiskQuota,
    logs: maxBytes === undefined ? null : { maxBytes, files },
    serviceLogs: { maxBytes: SERVICE_LOG_BYTES, files, maxCopyBytes: 2 * SERVICE_LOG_BYTES },
    intervalMs: config.containerDiskWatchIntervalMs,
  };
}

/** Undefined: tasks may listen on any port. */
function portLimitsOf(config: AgentConfiguration): AgentOptions['portLimits'] {
  const { isolation, enforceContainerPorts: enforces, containerPortsWatchIntervalMs: intervalMs } = config;
  return isolation.includes('network/ports') ? { enforces, intervalMs } : undefined;
}

/** Where an agent runs. */
export interface AgentPlace extends Host {
  readonly logger: Logger;
  /** What happens to its tasks when it is closed. */
  readonly stop: () => StopMode;
  readonly handlesSignals: boolean;
  readonly source: SettingsSource<AgentConfiguration>;
}

/** Tasks of other users can read its files only if the umask of the process allows it. */
export function startAgentProcess(config: PlacedAgentConfiguration, place: AgentPlace): Promise<Daemon> {
  checkAgentPlatform();
  const opened = new Opened();
  return opened.orClose(() => startIn(opened, config, place));
}

async function startIn(
  opened: Opened,
  config: PlacedAgentConfiguration,
  { self, logger, environment, stop, handlesSignals, source }: AgentPlace,
): Promise<Daemon> {
  const log: Logger['log'] = (level, text, fields) => logger.log(level, text, fields);
  const warn = (text: string): void => log('warn', text);
  const tls = tlsOfServer(config, environment, warn, 'agent');
  const reloadFailures = new Map<string, boolean>();
  const transport = await openTransport(config.transport, tls, log);
  const audit = openAuditLog(config.auditLog, 'agent', log);
  opened.add(() => audit.close());
  let fail: (why: string) => void = () => undefined;
  const failed = new Promise<string>((done) => (fail = done));
  const membership = await membershipOf(config, tls, log, ({ message }) => {
    log('error', message);
    fail('the master refuses the token');
  });
  opened.add(() => membership?.close());
  const master = await masterOf(config, log, tls ?? membership?.tlsToMaster ?? null);
  opened.add(() => master.close());
  for (const text of warningsFor(config)) warn(text);
  const workDir = resolve(config.workDir);
  const images = await openAgentImages(config, log);
  opened.add(() => images?.close());
  const containerizers = await openContainerizers(config, { workDir, images, log });
  const access = agentAccess(config, warn, usesCertificates(tls));
  const authorizer = config.acls === undefined ? null : new LiveAuthorizer(config.acls);
  const credential = credentialOfAgent(config, warn);
  const variablesNow = (): Record<string, string> => ({
    ...tlsVariables(tls),
    ...(config.insecure ? { [TRUST_VARIABLE]: '1' } : {}),
    ...config.executorEnvironmentVariables,
  });
  const executorEnvironment = variablesNow();
  const agent = await startAgent({
    host: config.ip,
    port: config.port,
    advertise: { ip: config.advertiseIp, port: config.advertisePort, hostname: hostnameOf(config) },
    master,
    workDir,
    runtimeDir: config.runtimeDir,
    ...(config.resources === undefined ? {} : { resources: config.resources }),
    attributes: config.attributes,
    ...(config.domain === undefined ? {} : { domain: domainOf(config.domain) }),
    transport,
    limits: { maxConnections: clientLimit(config.maxConnections, warn) },
    transportToMaster: transportToMaster(membership?.toMaster(transport) ?? transport, config, credential),
    tls: tls ?? membership?.tlsToMaster ?? null,
    issuedTls: membership?.tls,
    allowsClearText: allowsClearText(config, tls),
    reloadFailures,
    fetcherLimits: { maxCacheBytes: config.fetcherCacheSizeBytes },
    isolation: isolationOf(config, config.isolation),
    imageIsolation: isolationOf(config, isolatorsOfImages(config)),
    containerizers,
    devices: await openDevices(config, environment, log),
    sandboxLimits: sandboxLimitsOf(config),
    portLimits: portLimitsOf(config),
    access: { ...access, authorizer, audit },
    onRevoked: (ids) => (tls ?? membership?.tls)?.peers.revoke(ids),
    secretDir: secretDirOf(config, warn),
    taskUids: taskUsersOf(config) ?? (config.switchUser && canSwitchUser() ? TASK_UID_RANGE : undefined),
    program: self,
    handlesSignals,
    core: coreOptions(config, executorEnvironment),
    gc: config,
    minFreeDiskBytes: config.minFreeDiskBytes,
    pruneImages: (excluded) => images?.collect({ excluded }) ?? Promise.resolve(),
    recover: config.recover,
    strict: config.strict,
    version: packageVersion(),
    logFile: config.logFile ?? config.externalLogFile,
    log,
    onDefect: (error) => {
      logger.log('error', 'internal error in the agent; exiting', { error: stackText(error) });
      fail('internal error');
    },
  });
  warnOfOtherNames(tls, agent.address, warn);
  warnOfPurpose(tls, 'agent', warn);
  opened.add(watchExpiry(tls, warn));
  opened.add(() => agent.close(stop()));

  const watch = watchSettings<AgentConfiguration>({
    config,
    source,
    tls,
    useAcls: (acls) => authorizer?.replace(acls),
    failures: reloadFailures,
    parts: [
      credentialsPart(access.credentials, '--http-credentials', ({ httpCredentials }) => httpCredentials, warn),
      {
        name: 'agent_credential',
        fileOf: (settings) => settings.credential,
        apply: (settings) => void Object.assign(credential ?? {}, credentialOfAgent(settings, warn)),
      },
    ],
    onCertificates: () => void Object.assign(executorEnvironment, variablesNow()),
    log,
  });
  opened.add(watch.stop);
  const ended = Promise.race([agent.ended, failed]);
  return { address: agent.address, isSecure: tls !== null, ended, reload: watch.reload, close: () => opened.close() };
}
