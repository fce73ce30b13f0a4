/** HTTP requests of a load test to its master: metrics, and the quota guarantees of roles. */
import { MeteError } from '../../base/errors.js';
import { withTimeout } from '../../base/wait.js';
import type { JobRecordsJson } from '../../protocol/job-records.js';
import type { FrameworkFields } from '../../protocol/master-responses.js';
import type { RoleQuota } from '../workloads/model/amounts.js';

type Metrics = Readonly<Record<string, number>>;

/** Requests JSON from a path of the master, with a body if given. Throws MeteError. */
type Request = (path: string, body?: unknown) => Promise<unknown>;

/** Request timeout; late responses are dropped. */
const TIMEOUT_MS = 1000;

/** CPU time of all masters. Not one of the master's own metrics: it keeps growing when a master process is replaced. */
export const MASTER_CPU_SECS = 'master/cpu_secs';

/** When MASTER_CPU_SECS was read last, in milliseconds; only differences matter. */
export const MASTER_CPU_READ_MS = 'master/cpu_read_ms';

export interface MasterMetrics {
  /**
   * Metrics that are cheap for the master. While it does not respond: only the previous MASTER_CPU_SECS and
   * MASTER_CPU_READ_MS. Takes little more than a second at most.
   */
  readonly read: () => Promise<Metrics>;
  /** All of /metrics/snapshot. Throws MeteError. */
  readonly readAll: () => Promise<Metrics>;
}

/** The masters of a test by address. */
export interface Masters {
  readonly leader: () => string;
  readonly all: readonly string[];
  readonly requestAt: (address: string) => Request;
}

export function createMasterMetrics({ leader, all: addresses, requestAt }: Masters): MasterMetrics {
  let cpuReadMs = NaN;
  let pending: Promise<Metrics> | null = null;
  const meters = new Map(addresses.map((address) => [address, createCpuMeter()]));
  const cpuSecs = (): Metrics => {
    const secs = [...meters.values()].reduce((sum, meter) => sum + meter.secs(), 0);
    return { [MASTER_CPU_SECS]: secs, [MASTER_CPU_READ_MS]: cpuReadMs };
  };
  const fetchOne = async (address: string, path: string): Promise<Metrics> => {
    const metrics = (await requestAt(address)(path)) as Metrics;
    if (!meters.has(address)) meters.set(address, createCpuMeter(cpuSecsOf(metrics)));
    meters.get(address)?.update(metrics);
    return metrics;
  };
  /** Reads the metrics of the leader. Of other masters only CPU time is needed, and they may be gone. */
  const fetchMetrics = async (path: string): Promise<Metrics> => {
    const address = leader();
    const others = addresses.filter((other) => other !== address);
    const fetched = others.map((other) => fetchOne(other, '/metrics/process').catch(() => null));
    const [metrics] = await Promise.all([fetchOne(address, path), ...fetched]);
    cpuReadMs = performance.now();
    return { ...metrics, ...cpuSecs() };
  };
  return {
    readAll: () => fetchMetrics('/metrics/snapshot'),
    read() {
      // One request at a time: a stopped master would otherwise find all of them when it resumes.
      pending ??= fetchMetrics('/metrics/process').finally(() => (pending = null));
      return withTimeout(TIMEOUT_MS, pending, () => new Error('request timed out')).catch(cpuSecs);
    },
  };
}

export function cpuSecsOf(metrics: Metrics): number {
  return (metrics['process/cpu_user_secs'] ?? 0) + (metrics['process/cpu_system_secs'] ?? 0);
}

/** CPU time of all processes that have run at one address, without what a new leader had used as a standby. */
function createCpuMeter(standbySecs = 0): { readonly update: (metrics: Metrics) => void; readonly secs: () => number } {
  let previousSecs = 0;
  const last = { cpuSecs: 0, uptimeSecs: 0 };
  return {
    update(metrics) {
      const uptimeSecs = metrics['process/uptime_secs'] ?? 0;
      if (uptimeSecs < last.uptimeSecs) previousSecs += last.cpuSecs;
      last.uptimeSecs = uptimeSecs;
      last.cpuSecs = cpuSecsOf(metrics);
    },
    secs: () => previousSecs + last.cpuSecs - standbySecs,
  };
}

/** The master keeps the frameworks that run jobs when these have ended. Their number; 0 if a job is active. */
export async function countIdleFrameworks(request: Request, metrics: Metrics): Promise<number> {
  if ((metrics['master/frameworks_active'] ?? 0) === 0) return 0;

  const { frameworks } = (await request('/state-summary')) as { frameworks: readonly FrameworkFields[] };
  const ofJobs = frameworks.filter(({ active, runs_jobs: runsJobs }) => active && runsJobs === true);
  if (ofJobs.length === 0) return 0;

  const { jobs } = (await request('/history/jobs?active')) as JobRecordsJson;
  return jobs.length === 0 ? ofJobs.length : 0;
}

/** Throws MeteError (NOT_AVAILABLE) if a master with these metrics is in use; `source` is the option that named it. */
export function checkUnused(metrics: Metrics, master: string, source: string = '--master', idleFrameworks = 0): void {
  const agents = metrics['master/slaves_active'] ?? 0;
  const frameworks = Math.max(0, (metrics['master/frameworks_active'] ?? 0) - idleFrameworks);
  if (agents + frameworks === 0) return;
  throw new MeteError('NOT_AVAILABLE', {
    field: source,
    value: master,
    reason:
      `it is in use: ${agents} agents and ${frameworks} frameworks are active. Those frameworks would get ` +
      'offers of simulated agents, on which their tasks fail',
    hint:
      `${source === '--master' ? 'omit --master' : `unset ${source}`} to test a master started by mete load, or ` +
      'give the address of an unused one; --shared-master tests this one anyway',
  });
}

/** The quota of a role in the v1 API; without amounts, the role has none. */
interface QuotaJson {
  readonly role: string;
  readonly guarantees?: Readonly<Record<string, { value: number }>>;
  readonly limits?: Readonly<Record<string, { value: number }>>;
}

async function updateQuotas(request: Request, configs: readonly QuotaJson[]): Promise<void> {
  await request('/api/v1', { type: 'UPDATE_QUOTA', update_quota: { force: true, quota_configs: configs } });
}

/** Sets the quotas of the roles of a workload. Throws MeteError. */
export async function setQuotas(request: Request, quotas: readonly RoleQuota[]): Promise<void> {
  const values = (amounts: Record<string, number>): Record<string, { value: number }> =>
    Object.fromEntries(Object.entries(amounts).map(([name, value]) => [name, { value }]));
  const configs = quotas.map(({ role, guarantees, limits }) => {
    return { role, guarantees: values(guarantees), limits: values(limits) };
  });
  if (configs.length > 0) await updateQuotas(request, configs);
}

/** Returns a function that gives these roles the quotas that they have now. Both throw MeteError. */
export async function saveQuotas(request: Request, roles: readonly string[]): Promise<() => Promise<void>> {
  const response = (await request('/api/v1', { type: 'GET_QUOTA' })) as {
    get_quota: { status: { configs?: QuotaJson[] } };
  };
  const { configs = [] } = response.get_quota.status;
  const former = roles.map((role) => configs.find((config) => config.role === role) ?? { role });
  return () => updateQuotas(request, former);
}
