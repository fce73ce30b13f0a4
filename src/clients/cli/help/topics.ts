/** The topics under which `--help` lists the flags of commands that have many. */

/** Flags by heading, without their dashes and separated by spaces. `health-*` stands for all with that beginning. */
export type Topics = Readonly<Record<string, string>>;

const PROCESS = 'config log-* external-log-file engine transport help';
const ADDRESS = 'ip port hostname hostname-lookup advertise-* allowed-hosts max-connections';

const RUN: Topics = {
  'What runs': 'command name display-name script image healthcheck networks user detach',
  Resources: 'cpus mem gpus gpu-model exclusive all-memory tasks-* port publish host-port container-port volume-*',
  'Files and environment': 'file stdin env env-pattern inherit-env secret chdir umask label',
  Output: 'keep-order line-buffer quiet stdout stderr append notify notify-on',
  'Arrays and gangs': 'count indices parallelism gang near first-only',
  'Retries and time limits':
    'restart retries requeue unreachable timeout duration kill-after kill-timeout warning warning-*',
  'Services (docs/run/services.md)': 'every-agent health health-* update-* shutdown-delay suspend',
  'When it starts':
    'schedule timezone concurrency-policy starting-deadline after after-once stop-if-unmet not-before hold',
  'Where it runs': 'constraint any-of none-of max-per-agent',
  'Sharing the cluster': 'role priority nice preemptible min-runtime',
  'Modules only (docs/run/modules.md)':
    'input copies out local agents resources max-attempts task-* driver-resources advertise-ip failover-timeout',
  Process: PROCESS,
};

const LOAD: Topics = {
  Scenario: 'list size seed duration warm-up drain',
  Trace: 'format decimal dates frameworks limit speed-up',
  'Simulated cluster': 'agents agent-resources racks processes',
  Rate: 'rate fill arrivals growth step until tasks allow-overload',
  Tasks: 'job-tasks task-* length-spread gangs near priorities',
  Frameworks: 'mix roles guaranteed api await-responses demand durations acknowledge-starts',
  'Scenarios with jobs': 'job-*',
  Faults: 'link-drops agent-turnover framework-turnover restart-at',
  'Master under test': 'master shared-master master-flag engine preemption tls zk masters readers',
  Results: 'json html',
  Process: PROCESS,
};

const MASTER: Topics = {
  Address: `${ADDRESS} cluster domain`,
  'Stored state': 'work-dir registry registry-*',
  'Standby masters (docs/operate/high-availability.md)': 'zk zk-* quorum',
  'Security (docs/operate/security.md)':
    'insecure credentials authenticate-* authentication-* bind-agent-ids session-key operators readers acls ' +
    'root-submissions rate-limits audit-log',
  'Jobs and their files': 'jobs jobs-* plan-order store store-* notify-hosts',
  'Sharing the cluster':
    'roles weights role-sorter usage-half-life framework-sorter fair-sharing-excluded-resource-names',
  'Preemption (docs/run/preemption.md)': 'preemption preemption-*',
  Offers:
    'allocation-interval reoffer-interval first-offers offer-* min-allocatable-resources filter-gpu-resources ' +
    'whitelist allocator-* heartbeat-interval',
  Agents:
    'agent-* max-agent-ping-timeouts outage-* recovery-agent-removal-limit require-agent-domain max-executors-per-agent',
  'History (docs/run/history.md)': 'history history-*',
  'Limits of memory': 'max-*',
  Process: `${PROCESS} journal webui-dir strict-mesos-api`,
};

const AGENT: Topics = {
  'Master and directories': 'master token token-file work-dir runtime-dir',
  Address: ADDRESS,
  Resources: 'resources attributes domain devices device-* gpu-*',
  'Users of tasks (docs/operate/task-users.md)': 'switch-user default-task-user task-users secret-dir',
  Isolation: 'isolation explain-isolation cgroups-* cpuset-* enforce-* container-ports-watch-interval',
  'Containers (docs/run/containers.md)':
    'containerizers oci-runtime allow-privileged effective-capabilities bounding-capabilities ' +
    'container-max-processes sandbox-directory network-* docker docker-socket docker-remove-delay docker-kill-orphans',
  'Images (docs/run/images.md)': 'docker-* insecure-registries image-gc-config',
  'Disk and output of tasks': 'gc-* min-free-disk disk-watch-interval container-* fetcher-cache-size',
  'Security (docs/operate/security.md)':
    'insecure credential http-credentials authenticate-* authentication-* jwt-secret-key acls audit-log',
  'Restarts and retries (docs/operate/agent-recovery.md)':
    'recover recovery-timeout strict reconfiguration-policy registration-backoff-factor status-update-*',
  Executors: 'executor-* shared-command-executor http-command-executor',
  'Limits of memory': 'max-*',
  Process: PROCESS,
};

const SIMULATION: Topics = {
  Preemption: 'preemption preemption-*',
  Results: 'json html',
  Process: PROCESS,
};

/** By the words after `mete`. The first topic that names a flag gets it; other flags are listed as options. */
export const TOPICS: Readonly<Record<string, Topics>> = {
  run: RUN,
  execute: { ...RUN, Resources: `resources ${RUN['Resources']!}` },
  'load run': LOAD,
  'load max': LOAD,
  'load trace': LOAD,
  master: MASTER,
  agent: AGENT,
  'sim workload': SIMULATION,
  'sim load': SIMULATION,
  'sim synthetic': SIMULATION,
  'sim trace': SIMULATION,
  'sim what-if': SIMULATION,
};

/** The place of a flag in a topic; -1 if the topic does not name it. */
export function placeIn(topic: string, flag: string): number {
  return topic
    .split(' ')
    .findIndex((name) => (name.endsWith('*') ? flag.startsWith(name.slice(0, -1)) : name === flag));
}
