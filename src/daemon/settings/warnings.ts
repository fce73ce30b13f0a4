/** Warnings at startup about valid but probably unintended settings. */
import { hostPort, isLoopback } from '../../base/host-port.js';
import type { AgentConfiguration } from './agent-settings.js';
import type { MasterConfiguration } from './master-settings.js';
import { TASK_UIDS } from './task-users.js';

const LOOPBACK = {
  master: 'Master bound to loopback interface! Cannot communicate with remote schedulers or agents.',
  agent: 'Agent bound to loopback interface! Cannot communicate with remote master(s).',
} as const;

/** Mesos' warning if a process listens on a loopback address; otherwise null. */
export function loopbackWarning(process: keyof typeof LOOPBACK, ip: string): string | null {
  if (!isLoopback(ip)) return null;
  return `${LOOPBACK[process]} You might want to set '--ip' flag to a routable IP address.`;
}

const SILENCE = '--insecure silences this warning';

type Listening = Pick<MasterConfiguration, 'ip' | 'port' | 'insecure'>;

/** What an open port allows, and the flags that close it. */
function openPort({ ip, port }: Listening, danger: string, flags: readonly string[]): string {
  return `everyone who reaches ${hostPort(ip, port)} can ${danger}. Require authentication: ${flags.join(' ')}`;
}

/** The flags that are not set. */
function missing(flags: Readonly<Record<string, boolean>>): string[] {
  return Object.keys(flags).filter((flag) => flags[flag] !== true);
}

/** The warning that a master can be used without authentication; null if it cannot, or is meant to be. */
export function masterExposure(config: MasterConfiguration): string | null {
  if (config.insecure || isLoopback(config.ip) || config.tlsVerify === 'mutual') return null;
  const flags = missing({
    '--authenticate-agents': config.authenticateAgents,
    '--authenticate-frameworks': config.authenticateFrameworks,
    '--authenticate-http-frameworks': config.authenticateHttpFrameworks,
    '--authenticate-http-readwrite': config.authenticateHttpReadwrite,
  });
  if (flags.length === 0) return null;
  if (config.credentials === undefined) flags.unshift('--credentials FILE');
  return `${openPort(config, 'run commands on the agents', flags)} (${SILENCE})`;
}

/** The warning of a cluster on this machine, which has no authentication; null if only this machine reaches it. */
export function clusterExposure(config: Listening): string | null {
  if (config.insecure || isLoopback(config.ip)) return null;
  const way = 'Remove --ip to listen on loopback only';
  const place = hostPort(config.ip, config.port);
  return `everyone who reaches ${place} can run commands on this machine. ${way} (${SILENCE})`;
}

/**
 * The warning that an agent can be used without authentication, or that its tasks may run as root. `isRoot`: whether
 * the agent does.
 */
export function agentExposure(config: AgentConfiguration, isRoot: boolean): string | null {
  if (config.insecure) return null;
  const flags = missing({
    '--authenticate-http-readwrite': config.authenticateHttpReadwrite,
    '--authenticate-http-executors': config.authenticateHttpExecutors,
  });
  const texts: string[] = [];
  if (flags.length > 0 && !isLoopback(config.ip) && config.tlsVerify !== 'mutual') {
    if (config.httpCredentials === undefined) flags.unshift('--http-credentials FILE');
    if (config.jwtSecretKey === undefined) flags.push('--jwt-secret-key FILE');
    texts.push(openPort(config, `run commands${isRoot ? ' as root' : ''}`, flags));
  }
  if (isRoot && config.defaultTaskUser === undefined && config.taskUsers === undefined) {
    texts.push(`tasks may run as root. Run them as other users: --task-users ${TASK_UIDS}`);
  }
  return texts.length === 0 ? null : `${texts.join('; ')} (${SILENCE})`;
}
