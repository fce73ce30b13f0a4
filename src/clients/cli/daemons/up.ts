/** `mete up`: starts a cluster on this machine and divides its resources among the agents. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { detectedResources, readMachine } from '../../../agent/shell/resources.js';
import { counted } from '../../../base/counted.js';
import { defined } from '../../../base/defined.js';
import { LOCAL_OPERATOR } from '../../../base/local-peer.js';
import { flagOf } from '../../../platform/settings/setting.js';
import { TLS_SETTINGS, withoutTls } from '../../../daemon/settings/tls-settings.js';
import { UP_SETTINGS, type UpConfiguration } from '../../../daemon/settings/up-settings.js';
import type { AgentListJson } from '../../../protocol/master-responses.js';
import { parseResources } from '../../../resources/parse-text.js';
import { printLot } from '../../../resources/print-text.js';
import { countRanges, type Ranges } from '../../../resources/ranges.js';
import type { Resources } from '../../../resources/resources.js';
import { type LocalCluster, ownEnvironment, startLocalCluster } from '../../../daemon/local-cluster.js';
import { type Daemon, serve, urlOf } from '../../../daemon/lifecycle.js';
import { clientOf } from '../client-flags.js';
import { configOf } from '../settings-flags.js';
import type { CommandContext } from '../context.js';
import { cancellable } from '../interrupts.js';
import { conflictNotes } from '../views/agent-list.js';

const FIRST_PORT = 31_000;
const PORTS = 1000;
const POLL_MS = 250;

/**
 * The resources of one of `agents` agents: an equal share of cpus, memory and disk, and its own ports. An agent has at
 * least one cpu, because most tasks need one.
 */
export function shareOfMachine(agents: number, index: number, whole: Readonly<Record<string, string>>): Resources {
  const cpus = Math.max(1, Math.floor(Number(whole['cpus']) / agents));
  const mem = Math.floor(Number(whole['mem']) / agents);
  const disk = Math.floor(Number(whole['disk']) / agents);
  return parseResources(`cpus:${cpus};mem:${mem};disk:${disk};${defaultPorts(agents, index)}`);
}

function defaultPorts(agents: number, index: number): string {
  const ports = Math.max(1, Math.floor(PORTS / agents));
  const first = FIRST_PORT + index * ports;
  return `ports:[${first}-${first + ports - 1}]`;
}

/** One of `agents` equal parts of some ports, as `[1-2,5-5]`; the first parts get the rest. */
function partOf(ranges: Ranges, agents: number, index: number): string {
  const boundOf = (n: number): number => Math.ceil((countRanges(ranges) * n) / agents);
  const from = boundOf(index);
  const to = boundOf(index + 1);
  const parts: string[] = [];
  let before = 0;
  for (let i = 0; i < ranges.length; i += 2) {
    const [begin = 0, end = 0] = ranges.slice(i, i + 2);
    const first = Math.max(begin, begin + from - before);
    const last = Math.min(end, begin + to - before - 1);
    if (first <= last) parts.push(`${first}-${last}`);
    before += end - begin + 1;
  }
  return `[${parts.join(',')}]`;
}

/** `--resources` for one of several agents. They share the addresses of the machine, so each has its own ports. */
export function withOwnPorts(given: Resources, agents: number, index: number): string {
  const others = given.lots.filter(({ descriptor }) => descriptor.name !== 'ports').map(printLot);
  const ports = given.lots
    .filter(({ descriptor }) => descriptor.name === 'ports')
    .map((lot) => printLot(lot).replace(/\[[^[]*$/, partOf(lot.ranges, agents, index)));
  const own = ports.length === 0 ? [defaultPorts(agents, index)] : ports;
  return [...others, ...own].join(';');
}

/** Marks a work directory whose agents have their own ports. */
const OWN_PORTS_FILE = 'own-ports';

/** Agents that an earlier version has started with equal ports must keep them: their resources may not change. */
function dividesPorts(workDir: string | undefined, { err }: CommandContext): boolean {
  if (workDir === undefined || existsSync(join(workDir, OWN_PORTS_FILE))) return true;
  if (existsSync(join(workDir, 'agent-1'))) {
    err(`mete: warning: the agents in ${workDir} offer the same ports; those in a new --work-dir have their own`);
    return false;
  }
  mkdirSync(workDir, { recursive: true });
  writeFileSync(join(workDir, OWN_PORTS_FILE), '');
  return true;
}

type TlsSetting = keyof typeof TLS_SETTINGS;

const NO_PATHS: readonly string[] = ['tlsVerify', 'tlsCurves'];

/** The flags for TLS, with absolute paths. */
function tlsFlags(options: Pick<UpConfiguration, TlsSetting>): string[] {
  return Object.keys(TLS_SETTINGS).flatMap((name) => {
    const value = options[name as TlsSetting];
    if (value === undefined || value === false) return [];
    return [`${flagOf(name)}=${NO_PATHS.includes(name) || value === true ? value : resolve(value)}`];
  });
}

/** Variables for TLS that name no certificate are those of a client of another cluster, so they are ignored. */
export function upConfigOf(flags: Readonly<Record<string, unknown>>, context: CommandContext): UpConfiguration {
  const { environment } = context;
  const isServer = (flags['tlsCert'] ?? flags['config'] ?? (environment['METE_TLS_CERT'] || undefined)) !== undefined;
  return configOf(UP_SETTINGS, flags, isServer ? context : { ...context, environment: withoutTls(environment) });
}

/** Shares of the machine grow with it. Their agents get them as `--resources`, and would take that for a new setting. */
function growthFlags({ resources }: UpConfiguration, { environment }: CommandContext): string[] {
  const hasPolicy = ['METE', 'MESOS'].some((prefix) => environment[`${prefix}_RECONFIGURATION_POLICY`]);
  return resources === undefined && !hasPolicy ? ['--reconfiguration-policy', 'additive'] : [];
}

/** A master with certificates starts only if its operators are named. Here, whoever runs the command is one. */
function operatorFlags({ operators, tlsCa, insecure }: UpConfiguration): string[] {
  const names = operators ?? (tlsCa === undefined || insecure ? [] : [LOCAL_OPERATOR]);
  return names.length === 0 ? [] : [`--operators=${names.join()}`];
}

/** Starts the cluster, unless `signal` is aborted. Throws MeteError UNAVAILABLE. */
export async function startCluster(
  options: UpConfiguration,
  context: CommandContext,
  signal: AbortSignal,
): Promise<LocalCluster> {
  // A directory that does not exist has no disk to measure.
  if (options.workDir !== undefined) mkdirSync(options.workDir, { recursive: true });
  const whole = detectedResources(readMachine(options.workDir ?? tmpdir()));
  const { logFile, logFormat = 'auto' } = options;
  const common = ['--transport', options.transport, '--log-level', options.logLevel, '--log-format', logFormat];
  common.push(...tlsFlags(options));
  // All processes append to the same file; each line contains the process name.
  if (options.insecure) common.push('--insecure');
  if (options.allowedHosts !== undefined) common.push('--allowed-hosts', options.allowedHosts.join(','));
  if (logFile !== undefined) common.push('--log-file', resolve(logFile));
  const { agents, resources } = options;
  const isDivided = resources !== undefined && agents > 1 && dividesPorts(options.workDir, context);
  const resourcesOf = (index: number): string =>
    isDivided ? withOwnPorts(resources, agents, index) : String(resources ?? shareOfMachine(agents, index, whole));
  return startLocalCluster({
    agents,
    ip: options.ip ?? '127.0.0.1',
    port: options.port,
    resourcesOf,
    masterFlags: [...common, '--engine', options.engine, ...operatorFlags(options)],
    agentFlags: [...common, ...growthFlags(options, context)],
    workDir: options.workDir,
    self: context.self,
    signal,
  });
}

/** Names the agents that wait for an operator, as those in a copied directory do, once all have reached the master. */
async function reportConflicts(master: string, config: UpConfiguration, context: CommandContext, signal: AbortSignal) {
  const { agents, tlsCa, tlsCert, tlsKey, tlsVerify } = config;
  const own = { ...context, environment: ownEnvironment(context.environment) };
  const request = clientOf({ master, ...defined({ tlsCa, tlsCert, tlsKey, tlsVerify }) }, own, '--master', signal);
  for (;;) {
    await sleep(POLL_MS, undefined, { signal });
    const lists = (await request('/slaves')) as AgentListJson;
    if (lists.slaves.length + (lists.conflicts?.length ?? 0) < agents) continue;

    for (const note of conflictNotes(lists)) context.err(`mete: ${note}`);
    return;
  }
}

/** Starts the cluster, prints its address, and runs it until it is stopped. Returns the exit code. */
export async function serveCluster(config: UpConfiguration, context: CommandContext): Promise<number> {
  const { out } = context;
  const cluster = await cancellable(({ signal }) => startCluster(config, context, signal));
  const isSecure = config.tlsCert !== undefined;
  const daemon: Daemon = { address: cluster.master, isSecure, ended: cluster.broken, close: () => cluster.close() };

  const announce = (): void => {
    const url = urlOf(daemon);
    const how = isSecure ? `${url} --tls-ca ${config.tlsCa ?? 'FILE'}` : cluster.master;
    out(`mete master on ${url}, ${counted(config.agents, 'agent')}; logs and sandboxes in ${cluster.workDir}`);
    out(`try: mete run pi --master ${how}    Ctrl-C stops the cluster`);
  };
  const stop = new AbortController();
  // The cluster also runs if this command may not list its agents.
  if (config.workDir !== undefined) reportConflicts(urlOf(daemon), config, context, stop.signal).catch(() => {});
  return serve(daemon, announce, out).finally(() => stop.abort());
}
