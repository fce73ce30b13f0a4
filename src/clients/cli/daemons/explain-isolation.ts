/** `mete agent --explain-isolation`: what a task may do on this agent, from its settings and the machine. */
import { readFileSync, statSync } from 'node:fs';
import { hasProc } from '../../../platform/system/system.js';
import type { AgentConfiguration, PlacedAgentConfiguration } from '../../../daemon/settings/agent-settings.js';
import { findController } from '../../../containers/cgroups/cgroup-mounts.js';
import { readMountInfo } from '../../../containers/processes/mounts.js';
import { mayAccess, obstacleTo } from '../../../containers/launch/start-failure.js';
import { canSwitchUser, currentUser, findUser, type User } from '../../../containers/launch/users.js';
import { TASK_UIDS } from '../../../daemon/settings/task-users.js';
import { runtimeOf } from '../../../daemon/containerizers.js';

type Fact = readonly [topic: string, text: string];

const WRITE = 2;
const DOCKER_SOCKET = '/var/run/docker.sock';

/** Settings with the path of a file that tasks should not read. */
const SECRET_FILES = {
  '--credential': 'credential',
  '--http-credentials': 'httpCredentials',
  '--jwt-secret-key': 'jwtSecretKey',
} as const satisfies Readonly<Record<string, keyof AgentConfiguration>>;

/** The user of a task whose command and framework name none but root; null: that of the agent. */
function usualUser({ switchUser, defaultTaskUser, taskUsers }: AgentConfiguration): User | null {
  if (!switchUser || !canSwitchUser()) return null;
  if (taskUsers !== undefined) {
    const { by, first } = taskUsers;
    return { name: `a user for each ${by}`, uid: first, gid: first, groups: [first], home: '/' };
  }
  if (defaultTaskUser === undefined) return null;
  return defaultTaskUser === currentUser() ? null : findUser(defaultTaskUser);
}

function userFacts({ switchUser, taskUsers }: AgentConfiguration, user: User | null): Fact[] {
  if (!canSwitchUser() || !switchUser) return [['user', `${currentUser()}, the user of the agent`]];
  const usual = `that of its framework${user === null ? ', even root' : `; ${user.name} if that is root`}`;
  const own: Fact = ['user', `${usual}; its command can name another (see --acls of the master)`];
  if (user === null || taskUsers !== undefined) return [own];
  const shared = `can read the variables and files of other tasks of ${user.name}`;
  return [own, ['', `${shared}; to prevent it: --task-users ${TASK_UIDS}`]];
}

function fileFacts(config: PlacedAgentConfiguration, user: User | null, isRoot: boolean): Fact[] {
  const sandbox = `its sandbox is below ${config.workDir}/slaves`;
  if (isRoot) return [['files', `can read and write every file of this machine; ${sandbox}`]];
  const own: Fact = ['files', `can read and write what its user can; ${sandbox}`];
  const open = Object.entries(SECRET_FILES).flatMap(([flag, name]): Fact[] => {
    const path = config[name];
    if (path === undefined || obstacleTo(path, user, 'read') !== null) return [];
    return [['', `can read the secrets of ${flag}; to prevent it: chmod go-rwx ${path}`]];
  });
  return [own, ...open];
}

function mayUseDocker(user: User | null): boolean {
  const stats = statSync(DOCKER_SOCKET, { throwIfNoEntry: false });
  return stats !== undefined && mayAccess(stats, user, WRITE);
}

/** On which CPUs a task runs, if they are limited. */
function cpusetFacts({ isolation, cpusetCpus }: AgentConfiguration, mountInfo: string): Fact[] {
  if (!isolation.includes('cgroups/cpuset')) {
    const hint = '--cpuset-cpus only limits tasks with an image; to limit all: --isolation cgroups,cgroups/cpuset';
    return cpusetCpus === undefined ? [] : [['', `runs on all CPUs: ${hint}`]];
  }
  if (findController('cpuset', mountInfo) === null) {
    return [['', '--isolation cgroups/cpuset does not work: this machine has no cgroup controller cpuset']];
  }
  return [['', cpusetCpus === undefined ? 'runs on the CPUs of --cgroups-root' : `runs on the CPUs ${cpusetCpus}`]];
}

/** Whether the agent enforces a limit; throws like the agent would if the machine has no such controller. */
function limitFacts(config: AgentConfiguration): Fact[] {
  const { isolation, cgroupsEnableCfs } = config;
  const mountInfo = readMountInfo();
  const limited = (isolator: string, controller: 'cpu' | 'memory', text: string): string => {
    if (!isolation.includes(isolator)) return 'not limited; to enforce the allocated amount: --isolation cgroups';
    if (findController(controller, mountInfo) !== null) return text;
    return `--isolation ${isolator} does not work: this machine has no cgroup controller ${controller}`;
  };
  const hard = 'at most the allocated amount';
  const cpus = cgroupsEnableCfs ? hard : 'the allocated amount, and more while CPUs are idle';
  return [
    ['cpus', limited('cgroups/cpu', 'cpu', cpus)],
    ...cpusetFacts(config, mountInfo),
    ['memory', limited('cgroups/mem', 'memory', `${hard}; a task that exceeds it is killed`)],
  ];
}

/** What a task may do with processes. RLIMIT_NPROC does not limit root: getrlimit(2). */
function processText(isRoot: boolean): string {
  const own = isRoot ? 'can kill every process of this machine' : 'sees all, can kill those of its user';
  const limits = hasProc() ? readFileSync('/proc/self/limits', 'utf8') : '';
  const limit = /^Max processes\s+(\S+)/m.exec(limits)?.[1] ?? 'unknown';
  return `${own}; maximum number per user${isRoot && limit !== 'unlimited' ? ', except root' : ''}: ${limit}`;
}

/** What is different for tasks with images. */
async function imageFact(config: AgentConfiguration): Promise<Fact> {
  const runtime = await runtimeOf(config);
  if (typeof runtime === 'string') return ['images', `not supported: ${runtime}`];
  const own = 'a task with an image sees only its own files and processes';
  const more = '; with --allow-privileged it can also request host paths, host namespaces and all capabilities';
  return ['images', `${own}${config.allowPrivileged ? more : ''}`];
}

/** One line per fact. Rejects with MeteError INVALID_ARGUMENT for an unknown user. */
export async function explainIsolation(config: PlacedAgentConfiguration): Promise<string[]> {
  const user = usualUser(config);
  const isRoot = user === null ? canSwitchUser() : user.uid === 0;
  const facts: Fact[] = [
    ...userFacts(config, user),
    ...fileFacts(config, user, isRoot),
    ['network', 'that of the machine: can listen on its addresses, and connect to every host that it reaches'],
    ['processes', processText(isRoot)],
    ...limitFacts(config),
    await imageFact(config),
  ];
  if (!isRoot && mayUseDocker(user)) facts.push(['Docker', `can access ${DOCKER_SOCKET}, and thereby become root`]);
  const width = Math.max(...facts.map(([topic]) => topic.length));
  const lines = facts.map(([topic, text]) => `  ${topic.padEnd(width)}  ${text}`);
  return ['A task without an image on this agent:', ...lines];
}
