/** What `-h` shows of commands with many flags, and of `mete` itself: the common ones, in a line each. */

/** Lines by heading. */
export type Overview = Readonly<Record<string, readonly (readonly [term: string, text: string])[]>>;

const COMMANDS: Overview = {
  'Measure and deploy': [
    ['bench', 'benchmark the allocator: native against TypeScript'],
    ['load', 'load-test a master with simulated agents'],
    ['master', 'run the master of a cluster'],
    ['agent', 'run an agent, on each machine of a cluster'],
    ['up', 'start a master and agents on this machine'],
  ],
  'Run work': [
    ['run', 'run a command, an array, a service or a module'],
    ['jobs', 'list jobs: arrays, services and schedules'],
    ['logs', 'print the output of a job or task'],
    ['why', 'explain why work waits'],
    ['stop', 'stop a job'],
  ],
};

const RUN: Overview = {
  'What runs': [
    ['--name NAME', 'name for mete logs, status and stop'],
    ['-d, --detach', 'run it in the background'],
    ['--file PATH', 'copy a file or directory into the sandbox'],
    ['--env NAME=VALUE', 'set an environment variable'],
    ['--image IMAGE', 'run it in a container'],
  ],
  Resources: [
    ['--cpus N, --mem SIZE', 'for each task, as --cpus 2 --mem 4G'],
    ['--gpus N', 'GPUs for each task'],
    ['--timeout DURATION', 'kill a task after this time, as 10mins'],
  ],
  'Arrays and services': [
    ['--count N', 'N instances, each with its METE_INDEX'],
    ['--parallelism N', 'at most N of them at a time'],
    ['--retries N', 'start a failed instance again, up to N times'],
    ['--restart always', 'keep it running, as a service'],
    ['--port NAME', 'give it a port; http is in PORT and PORT_HTTP'],
  ],
  'When and where': [
    ['--schedule CRON', 'run it at these times'],
    ['--after JOB', 'wait until that job has succeeded'],
    ['--role ROLE', 'the team whose share it uses'],
    ['--master HOST:PORT', 'the cluster; default: 127.0.0.1:5050'],
  ],
};

const EXECUTE: Overview = {
  'What runs': [
    ['--command TEXT', 'the shell command'],
    ['--name NAME', 'name for mete logs, status and kill'],
    ['--resources TEXT', 'default: cpus:1;mem:128'],
    ['--image IMAGE', 'run it in a container'],
    ['-d, --detach', 'run it in the background'],
    ['--quiet', 'print only its output, not the states of its task'],
    ['--master HOST:PORT', 'the cluster; default: 127.0.0.1:5050'],
  ],
};

const LOAD_TARGET: Overview = {
  'Master under test': [
    ['--engine NAME', 'native or typescript'],
    ['--master-flag NAME=VALUE', 'a flag for the master that the test starts'],
    ['--master HOST:PORT', 'test a running master instead'],
  ],
  Results: [
    ['--html FILE', 'write a report with charts'],
    ['--json FILE', 'write the result, for mete load compare'],
  ],
};

const LOAD: Overview = {
  Load: [
    ['--agents N', 'number of simulated agents'],
    ['--rate N', 'tasks per second'],
    ['--duration DURATION', 'length of the test, as 30secs'],
    ['--task-length DURATION', 'mean duration of a task'],
    ['--mix KIND:N,…', 'frameworks, as batch:20,ci:5'],
    ['--api NAME', "native, or Mesos' HTTP API: json or protobuf"],
  ],
  ...LOAD_TARGET,
};

const MASTER: Overview = {
  'Address and state': [
    ['--ip ADDRESS', 'address to listen on; default: all'],
    ['--port PORT', 'for agents, clients and the web UI; default: 5050'],
    ['--work-dir PATH', 'keep jobs and history here, not in the default directory'],
    ['--zk URL', 'elect a leader with ZooKeeper or etcd'],
  ],
  'Security (without it, anyone who reaches the port can run commands)': [
    ['--config FILE', 'settings in JSON; mete certs writes a secure one'],
    ['--acls FILE', 'rules for what each principal may do'],
  ],
  'Sharing the cluster': [
    ['--weights ROLE=N,…', 'initial weights of roles'],
    ['--role-sorter NAME', 'drf (default), hdrf, usage or random'],
    ['--preemption', 'kill tasks to make room for more important ones'],
  ],
  Process: [
    ['--engine NAME', 'native or typescript; default: native if available'],
    ['--log-level LEVEL', 'debug, info (default), warn or error'],
  ],
};

const AGENT: Overview = {
  'Address and state': [
    ['--master HOST:PORT', 'the master; with standby masters, their --zk'],
    ['--ip ADDRESS', 'address to listen on; default: all'],
    ['--port PORT', 'default: 5051'],
    ['--work-dir PATH', 'directory for sandboxes and checkpoints'],
  ],
  Resources: [
    ['--resources TEXT', "as 'cpus:8;mem:16384'; default: detected"],
    ['--attributes TEXT', "for placement, as 'rack:r1;zone:a'"],
  ],
  'Security and isolation': [
    ['--config FILE', 'settings in JSON; mete certs writes a secure one'],
    ['--isolation cgroups', 'enforce the cpus and memory of tasks (needs root)'],
    ['--default-task-user USER', 'run tasks as this user instead of root'],
    ['--explain-isolation', 'print what a task may do here, and exit'],
  ],
};

/** By the words after `mete`. For other commands, `-h` is the same as `--help`. */
export const OVERVIEWS: Readonly<Record<string, Overview>> = {
  '': COMMANDS,
  run: RUN,
  execute: EXECUTE,
  'load run': { Scenario: [['--list', 'list the scenarios; flags override their values']], ...LOAD },
  'load max': LOAD,
  master: MASTER,
  agent: AGENT,
};
