/** `mete master`: starts a master from its configuration. */
import { join } from 'node:path';
import type { Acls } from '../authorizer/acls.js';
import { defined } from '../base/defined.js';
import { stackText } from '../base/errors.js';
import { isLoopback } from '../base/host-port.js';
import { packageFolder, packageVersion } from '../base/package-folder.js';
import type { Host } from './host.js';
import { openAuthority } from './master-authority.js';
import { configTexts } from './settings/config.js';
import { historyDirOf, MASTER_SETTINGS, type MasterConfiguration } from './settings/master-settings.js';
import { flowOptions } from './settings/offer-flow.js';
import { preemptionOf } from './settings/preemption-settings.js';
import { loopbackWarning } from './settings/warnings.js';
import type { ChosenEngine } from '../allocator/native/create-engine.js';
import { openElection, type OpenElection } from '../platform/ha/open-election.js';
import { type MasterOptions, startMaster, type RunningMaster } from './start-master.js';
import { checkWhitelist } from '../master/shell/whitelist.js';
import { openAuditLog } from '../platform/telemetry/audit-log.js';
import type { Logger } from '../platform/telemetry/logger.js';
import { tlsOfServer } from './settings/tls-settings.js';
import {
  type TlsIdentity,
  usesCertificates,
  warnOfOtherNames,
  warnOfPurpose,
  watchExpiry,
} from '../platform/tls/tls.js';
import { clientLimit } from '../platform/transport/client-limit.js';
import { allowsClearText, masterAccess } from './access-options.js';
import { allocatorOptions, masterSorters } from './allocator-options.js';
import { hostnameOf } from './hostname.js';
import { aclsOf, checkMembers } from './member-rules.js';
import { registrarOpener, registryOf } from './open-registry.js';
import { storeOf } from './open-store.js';
import { Opened } from './opened.js';
import { credentialsPart, type SettingsSource, watchSettings } from './reload.js';
import { openTransport } from './server-transport.js';
import type { Daemon } from './lifecycle.js';

/** A leader that has lost its agents may have lost its shared folder, too, and must still give way. */
const RESTART_FLUSH_MS = 5000;

/** The certificate of a master with its own authority follows the addresses of its machine. */
const RENEWAL_MS = 24 * 3600 * 1000;

export function coreOptions(config: MasterConfiguration): MasterOptions['core'] {
  return defined({
    offerTimeoutMs: config.offerTimeoutMs,
    ...flowOptions(config).master,
    preemption: preemptionOf(config),
    roles: config.roles,
    weights: config.weights,
    rootSubmissions: config.rootSubmissions,
    acls: aclsOf(config),
    authenticateFrameworks: config.authenticateFrameworks,
    authenticateAgents: config.authenticateAgents,
    bindAgentIds: config.bindAgentIds,
    agentPingTimeoutMs: config.agentPingTimeoutMs,
    maxAgentPingTimeouts: config.maxAgentPingTimeouts,
    agentReregisterTimeoutMs: config.agentReregisterTimeoutMs,
    outageListingTimeoutMs: config.outageListingTimeoutMs,
    agentRemovalRate: config.agentRemovalRate,
    recoveryAgentRemovalLimit: config.recoveryAgentRemovalLimit,
    registryGcIntervalMs: config.registryGcIntervalMs,
    registryMaxAgentAgeMs: config.registryMaxAgentAgeMs,
    registryMaxAgentCount: config.registryMaxAgentCount,
    maxExecutorsPerAgent: config.maxExecutorsPerAgent,
    requireAgentDomain: config.requireAgentDomain,
    strictMesosApi: config.strictMesosApi,
    cluster: config.cluster,
    maxCompletedFrameworks: config.maxCompletedFrameworks,
    maxCompletedTasksPerFramework: config.maxCompletedTasksPerFramework,
    maxUnreachableTasksPerFramework: config.maxUnreachableTasksPerFramework,
    maxReportedTasks: config.maxReportedTasks,
    heartbeatIntervalMs: config.heartbeatIntervalMs,
  });
}

function historyOf(config: MasterConfiguration): MasterOptions['history'] {
  const directory = historyDirOf(config);
  if (directory === undefined) return undefined;
  return {
    directory,
    maxBytes: config.historyMaxSizeBytes,
    taskAgeMs: config.historyTaskAgeMs,
    maxAgeMs: config.historyMaxAgeMs,
    prices: config.historyPrices,
  };
}

/** Joins the configured leader election; null without one. */
async function electionOf(
  config: MasterConfiguration,
  log: Logger['log'],
  tls: TlsIdentity | null,
): Promise<OpenElection | null> {
  const { zk: url, zkSessionTimeoutMs: sessionTimeoutMs, quorum } = config;
  if (url === undefined) return null;
  if (quorum !== undefined) log('info', 'ignoring --quorum: the servers of --zk have their own quorum', { quorum });
  return openElection({ url, sessionTimeoutMs, log, tls });
}

/** Where a master runs. */
export interface MasterPlace {
  readonly logger: Logger;
  readonly environment: Host['environment'];
  /** Called once nothing can be sent any more, because the master lost its leadership or the registry failed. */
  readonly exit: (reason: string, code: number) => void;
  readonly onEvent?: MasterOptions['onEvent'];
  readonly source: SettingsSource<MasterConfiguration>;
}

/** Starts a master. `ended` of the result resolves if its core fails; the process should exit then. */
export function startMasterProcess(
  config: MasterConfiguration,
  engine: ChosenEngine,
  place: MasterPlace,
): Promise<Daemon> {
  const opened = new Opened();
  return opened.orClose(() => startIn(opened, config, engine, place));
}

async function startIn(
  opened: Opened,
  config: MasterConfiguration,
  engine: ChosenEngine,
  { logger, environment, exit, onEvent, source }: MasterPlace,
): Promise<Daemon> {
  const warning = loopbackWarning('master', config.ip);
  if (warning !== null) logger.log('warn', warning);
  const log: Logger['log'] = (level, text, fields) => logger.log(level, text, fields);
  const warn = (text: string): void => log('warn', text);
  const { sorters, sorterStatus } = await masterSorters(config, log);
  const tls = tlsOfServer(config, environment, warn, 'master');
  checkMembers(config, usesCertificates(tls), warn);
  const reloadFailures = new Map<string, boolean>();
  const transport = await openTransport(config.transport, tls, log);
  const audit = openAuditLog(config.auditLog, 'master', log);
  opened.add(() => audit.close());
  let fail: (why: string) => void = () => undefined;
  const ended = new Promise<string>((resolve) => (fail = resolve));
  const authority = await openAuthority(config, tls);
  const renewal = setInterval(() => authority?.renew(), RENEWAL_MS).unref();
  opened.add(() => clearInterval(renewal));
  const access = masterAccess(config, warn, usesCertificates(tls), authority?.sessionKey);
  const flags = configTexts(MASTER_SETTINGS, config);
  let currentAcls = aclsOf(config);
  let hasEnded = false;
  let restarted = Promise.resolve();

  if (config.whitelist !== undefined) await checkWhitelist(config.whitelist);

  const common: Omit<MasterOptions, 'port' | 'core'> = {
    host: config.ip,
    advertise: { ip: config.advertiseIp, port: config.advertisePort, hostname: hostnameOf(config) },
    transport,
    tls: tls ?? authority?.tls ?? null,
    authority: authority ?? undefined,
    allowsClearText: allowsClearText(config, tls),
    reloadFailures,
    limits: { maxConnections: clientLimit(config.maxConnections, warn) },
    engine: engine.factory,
    allocator: allocatorOptions(config, sorters),
    sorterStatus,
    version: packageVersion(),
    workDir: config.workDir,
    journal: config.journal,
    jobs: config.jobs,
    notifyHosts: config.notifyHosts,
    jobBudget: { totalBytes: config.jobsMaxSizeBytes, principalBytes: config.jobsMaxSizePerPrincipalBytes },
    // Without the setting, only the master of a temporary cluster has its registry in memory.
    refusesVolumes: config.registry !== undefined && registryOf(config) === 'memory',
    history: historyOf(config),
    logFile: config.logFile ?? config.externalLogFile,
    webuiDir: config.webuiDir ?? join(packageFolder(), 'dist/ui'),
    access: { ...access, audit },
    ...(config.rateLimits === undefined ? {} : { rateLimits: config.rateLimits }),
    authenticationTimeoutMs: config.authenticationTimeoutMs,
    maxSubscribers: config.maxOperatorEventStreamSubscribers,
    ...(config.whitelist === undefined ? {} : { whitelist: config.whitelist }),
    log,
    onEvent,
    onExit: (reason, code) => {
      hasEnded = true;
      log('error', reason);
      exit(reason, code);
    },
    onDefect: (error) => {
      logger.log('error', 'internal error in the master; exiting', { error: stackText(error) });
      fail('internal error');
    },
  };

  async function start(port: number): Promise<RunningMaster> {
    const store = await storeOf(config, environment);
    const election = await electionOf(config, log, tls);
    return startMaster({
      ...common,
      port,
      core: { ...coreOptions(config), ...defined({ acls: currentAcls }), flags },
      store,
      ...(election === null ? {} : { election: election.election }),
      openRegistrar: registrarOpener(config, election, log),
      onRestart: registryOf(config) === 'memory' ? undefined : (reason) => void (restarted = restart(reason)),
    });
  }

  async function restart(reason: string): Promise<void> {
    if (hasEnded || master === null) return;

    const former = master;
    master = null;
    log('warn', 'restarting the master', { reason });
    try {
      await former.close(RESTART_FLUSH_MS);
      master = await start(config.port || former.masterInfo.port);

      // A reload may have come meanwhile.
      master.updateAccess(currentAcls);
    } catch (error) {
      log('error', 'failed to restart the master', { error: stackText(error) });
      fail('the restart has failed');
    }
  }

  /** Null during a restart. */
  let master: RunningMaster | null = await start(config.port);
  const { address } = master;
  warnOfOtherNames(tls, address, warn);
  warnOfPurpose(tls, 'master', warn);
  opened.add(watchExpiry(tls, warn));
  opened.add(async () => {
    hasEnded = true;
    await restarted;
    await master?.close();
  });

  const useAcls = (acls: Acls): void => {
    const { members } = acls;
    if (members === undefined) flags['acls'] = MASTER_SETTINGS.acls.print(acls);
    else Object.assign(flags, { operators: members.operators.join(), readers: members.readers.join() });
    currentAcls = acls;
    master?.updateAccess(acls);
  };
  const { reload, stop } = watchSettings<MasterConfiguration>({
    config,
    source,
    tls,
    aclsOf,
    useAcls,
    failures: reloadFailures,
    parts: [credentialsPart(access.credentials, '--credentials', ({ credentials }) => credentials, warn)],
    onCertificates: () => master?.updateAccess(),
    log,
  });
  opened.add(stop);
  const invitation = async (): Promise<string | null> =>
    config.insecure || isLoopback(config.ip) ? null : ((await master?.firstInvitation()) ?? null);
  return { address, isSecure: tls !== null, ended, reload, invitation, close: () => opened.close() };
}
