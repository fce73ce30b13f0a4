/**
 * The master under test: an existing one, one started for the test, or several with leader election. Also kills the
 * leader for failover tests.
 */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type EnsembleUrl, ensembleUrlText, printEnsembleUrl, printServer } from '../../../base/ensemble-url.js';
import { invalid, MeteError } from '../../../base/errors.js';
import { LOAD_SETTINGS, type TestConfiguration } from '../../../daemon/settings/load-settings.js';
import { openElection } from '../../../platform/ha/open-election.js';
import { removePath } from '../../../platform/ha/remove-path.js';
import type { PrincipalSecret } from '../../../platform/settings/credentials.js';
import type { Failover } from '../../../sim/load/restart.js';
import { findScenario, jobCaseOf, masterSettingsOf, type Setup } from '../../../sim/load/scenarios.js';
import { masterHostPort } from '../../../protocol/stored/master-znode.js';
import { Tls, type TlsFiles } from '../../../platform/tls/tls.js';
import { clientAt, type MasterClient } from '../master-client.js';
import { lastLine, type ChildDaemon } from '../../../daemon/child-process.js';
import { openRunningMaster, type RunningMaster } from './running-master.js';
import { LOAD_PRINCIPAL } from './surroundings.js';

export type ServingMember = ChildDaemon & { readonly address: string };

/** Child processes of the test. */
export interface TestProcesses {
  readonly workDir: string;
  /** Aborted if the start of the test is cancelled. */
  readonly signal: AbortSignal;
  readonly start: (name: string, args: readonly string[], nodeFlags?: readonly string[]) => Promise<ServingMember>;
  /** Registers cleanup to run after all processes have exited. */
  readonly atEnd: (clean: () => Promise<void>) => void;
}

export interface LoadedMaster extends Partial<RunningMaster> {
  /** `host:port` of the leader. */
  readonly address: () => string;
  /** `host:port` of all masters that the test has started. */
  readonly addresses: readonly string[];
  readonly isOwn: boolean;
  /** Kills the leader; resolves when a master serves again. Null for an existing master. */
  readonly kill: ((failover: Failover) => Promise<void>) | null;
  /** Throws MeteError UNAVAILABLE if the leader has exited unexpectedly. */
  readonly check: () => void;
}

/** Whom the test acts as. A master that the test starts has all of them as operators. */
interface Identities {
  readonly tls: TlsFiles | null;
  readonly credential: PrincipalSecret | null;
  /** The users of jobs must authenticate with it. */
  readonly userSecret: string | null;
}

/** Throws MeteError. */
export async function openMaster(
  setup: Setup,
  config: TestConfiguration,
  processes: TestProcesses,
  { tls, credential, userSecret }: Identities,
): Promise<LoadedMaster> {
  const { master, zk } = config;
  const { masterFlag = [], restartAtMs } = setup.parameters;
  if (master === undefined) {
    const journal = masterFlag.find((text) => text.startsWith('journal='));
    if (journal !== undefined && (zk !== undefined || restartAtMs > 0)) {
      const hint = 'remove it, or run a scenario with a single master and no restart';
      const reason = 'a journal records one master, and only until it restarts';
      throw invalid('--master-flag', journal, reason, hint);
    }
    const users = userSecret === null ? [] : userFlags(setup, userSecret, processes);
    const principals = [
      ...(tls === null ? [] : [LOAD_PRINCIPAL]),
      ...(credential === null ? [] : [credential.principal]),
      ...(userSecret === null ? [] : usersOf(setup)),
      ...masterFlag.flatMap((text) => /^operators=(.+)/.exec(text)?.[1] ?? []),
    ];
    const operators = principals.length === 0 ? [] : [`--operators=${principals.join()}`];
    const flags = [...flagsOf(setup, config, tls), ...users, ...operators];
    if (zk === undefined) return openAlone(setup, flags, processes);
    return openElected(zk, config, flags, processes, tls);
  }
  const [flag] = masterFlag;
  if (zk !== undefined) throw notForOthers('--zk', printEnsembleUrl(zk));
  if (flag !== undefined) throw notForOthers('--master-flag', flag);
  if (userSecret !== null) throw notForOthers('--job-principals', 'true');
  if (config.tls) throw notForOthers('--tls', 'true');
  if (restartAtMs > 0) {
    const reason = 'only a master that is started for the test can be killed';
    throw invalid('--restart-at', `${restartAtMs}ms`, reason, 'omit --master, or set --restart-at 0secs');
  }
  const running = await openRunningMaster(master, tls === null ? null : new Tls(tls), processes.signal);
  return { ...running, addresses: [], isOwn: false, kill: null, check: () => undefined };
}

/** One warning for each flag that has no effect. They are no errors, since scripts for earlier versions may have them. */
export function ignoredFlags(setup: Setup, config: TestConfiguration): string[] {
  const { parameters, scenario, trace } = setup;
  const changed = (flags: Readonly<Partial<Record<keyof TestConfiguration, string>>>): string[] =>
    Object.entries(flags)
      .filter(
        ([key]) => config[key as keyof TestConfiguration] !== LOAD_SETTINGS[key as keyof TestConfiguration].default,
      )
      .map(([, flag]) => flag);
  const ofElection = changed({ masters: '--masters', zkSessionTimeoutMs: '--zk-session-timeout' });
  if (config.master === undefined) {
    return config.zk === undefined ? ofElection.map((flag) => `${flag} has no effect without --zk`) : [];
  }

  const unset = [...changed({ engine: '--engine', transport: '--transport' }), ...ofElection];
  if (parameters.preemption === true) unset.push('--preemption');
  if (trace === undefined && findScenario(scenario).offerTimeoutMs !== undefined) {
    unset.push(`the offer timeout of ${scenario}`);
  }
  unset.push(...masterSettingsOf(setup).map((setting) => `the scenario's setting ${setting}`));
  return unset.map((flag) => `${flag} applies only to masters that the test starts; yours keeps its own settings`);
}

function notForOthers(field: string, value: string): MeteError {
  const reason = 'it applies to masters started for the test, not to the master given by --master';
  return invalid(field, value, reason, 'remove one of the two flags');
}

/** Flags of the master. Those of the user come last and take precedence. */
function flagsOf(setup: Setup, { engine, transport }: TestConfiguration, tls: TlsFiles | null): string[] {
  const { scenario, parameters, trace } = setup;
  const common = ['--ip', '127.0.0.1', '--engine', engine, '--transport', transport, '--log-level', 'warn'];
  const offerTimeoutMs = trace === undefined ? findScenario(scenario).offerTimeoutMs : undefined;
  const offerTimeout = offerTimeoutMs === undefined ? [] : ['--offer-timeout', `${offerTimeoutMs}ms`];
  const certificates = tls === null ? [] : [`--tls-cert=${tls.cert}`, `--tls-key=${tls.key}`, `--tls-ca=${tls.ca}`];
  const curves = tls?.curves === undefined ? [] : [`--tls-curves=${tls.curves}`];
  const own = [...masterSettingsOf(setup), ...(parameters.masterFlag ?? [])].map((flag) => `--${flag}`);
  const preemption = parameters.preemption === true ? ['--preemption'] : [];
  return ['master', ...common, ...certificates, ...curves, ...offerTimeout, ...preemption, ...own];
}

function usersOf({ parameters }: Setup): string[] {
  return Array.from({ length: parameters.jobUsers ?? 1 }, (_, i) => `u${i}`);
}

/** Writes the credentials of the users of jobs, and returns the flags that make the master require them. */
function userFlags(setup: Setup, secret: string, { workDir }: TestProcesses): string[] {
  const file = join(workDir, 'credentials.json');
  const credentials = usersOf(setup).map((principal) => ({ principal, secret }));
  writeFileSync(file, JSON.stringify({ credentials }), { mode: 0o600 });
  return [`--credentials=${file}`, '--authenticate-http-readwrite'];
}

async function killed({ child }: ChildDaemon): Promise<void> {
  const gone = new Promise((resolve) => child.once('exit', resolve));
  child.kill('SIGKILL');
  await gone;
}

const REPORT = 'report it, with the scenario and its parameters';

function checkAlive({ child, log }: ChildDaemon, hint = REPORT): void {
  if (child.exitCode === null && child.signalCode === null) return;
  const reason = `the master exited with ${child.signalCode ?? `exit code ${child.exitCode}`}`;
  throw new MeteError('UNAVAILABLE', { field: 'master', value: lastLine(log), reason, hint });
}

async function openAlone(setup: Setup, flags: readonly string[], processes: TestProcesses): Promise<LoadedMaster> {
  // A master that will be restarted needs a persistent registry. Storing jobs is a part of their cost.
  const isKept = setup.parameters.restartAtMs > 0 || jobCaseOf(setup) !== null;
  const registry = isKept ? ['--work-dir', join(processes.workDir, 'registry')] : ['--registry', 'memory'];
  const start = (port: string): Promise<ServingMember> =>
    processes.start('master', [...flags, '--port', port, ...registry]);
  let current = await start('0');
  let isAway = false;
  const { address } = current;
  return {
    address: () => address,
    addresses: [address],
    isOwn: true,
    async kill({ mark }) {
      isAway = true;
      await killed(current);
      current = await start(address.split(':').at(-1)!);
      isAway = false;
      mark('master serves again');
    },
    check: () => {
      if (!isAway) checkAlive(current);
    },
  };
}

/** Interval of requests to a new leader until it responds. */
const POLL_MS = 10;
const REQUEST_TIMEOUT_MS = 2000;

/** Timeout for a takeover, in addition to the session timeout of the former leader. */
const TAKE_OVER_MS = 60_000;

async function openElected(
  given: EnsembleUrl,
  config: TestConfiguration,
  flags: readonly string[],
  processes: TestProcesses,
  tls: TlsFiles | null,
): Promise<LoadedMaster> {
  const { zkSessionTimeoutMs: sessionTimeoutMs, masters: count } = config;
  const identity = tls === null ? null : new Tls(tls);
  // Use a path of its own, to keep this election separate from others.
  const url = { ...given, path: `${given.path}/load-${randomBytes(6).toString('hex')}` };
  const urlFile = join(processes.workDir, 'zk');
  writeFileSync(urlFile, ensembleUrlText(url), { mode: 0o600 });
  const opened = await openElection({ url, sessionTimeoutMs, log: () => undefined, tls: identity });
  processes.atEnd(async () => {
    await removePath(opened, url.path);
    await opened.election.close();
  });
  let leader: string | null = null;
  const zk = ['--zk', `file://${urlFile}`, '--zk-session-timeout', `${sessionTimeoutMs}ms`, '--port', '0'];
  const start = (_: unknown, i: number): Promise<ServingMember> =>
    processes.start(`master-${i + 1}`, [...flags, ...zk]);
  const masters = await Promise.all(Array.from({ length: count }, start));
  opened.election.watch((info) => (leader = info === null ? null : printServer(masterHostPort(info))));
  /** Waits for a leader other than `former`, then until it responds. */
  const next = async (former: string | null, led: () => void): Promise<ServingMember> => {
    const endMs = performance.now() + sessionTimeoutMs + TAKE_OVER_MS;
    const until = async (isSo: () => boolean | Promise<boolean>): Promise<void> => {
      while (!(await isSo())) {
        processes.signal.throwIfAborted();
        if (performance.now() > endMs) throw noLeader(config);
        await new Promise((resolve) => setTimeout(resolve, POLL_MS));
      }
    };
    await until(() => leader !== null && leader !== former);
    led();
    const request = (): ReturnType<MasterClient> =>
      clientAt(leader!, null, REQUEST_TIMEOUT_MS, identity)('/state-summary');
    await until(() =>
      request().then(
        () => true,
        () => false,
      ),
    );
    return masters.find(({ address }) => address === leader)!;
  };
  let current = await next(null, () => undefined);
  let isAway = false;
  return {
    address: () => current.address,
    addresses: masters.map(({ address }) => address),
    isOwn: true,
    async kill({ mark, follow }) {
      isAway = true;
      await killed(current);
      current = await next(current.address, () => mark('new leader elected'));
      isAway = false;
      mark('new leader serves');
      follow(current.address);
    },
    check: () => {
      // On an overloaded machine a master may miss the heartbeats of a whole session.
      if (!isAway) checkAlive(current, `if its session expired, increase --zk-session-timeout; otherwise ${REPORT}`);
    },
  };
}

function noLeader({ zk }: TestConfiguration): MeteError {
  const value = zk === undefined ? undefined : printEnsembleUrl(zk);
  const reason = `no leader responded within ${TAKE_OVER_MS / 1000} s`;
  return new MeteError('TIMED_OUT', { field: '--zk', value, reason, hint: 'check that these servers are running' });
}
