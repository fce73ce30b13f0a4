/** Settings of `mete run`: the cluster, and the framework that runs the module. Modules have their own options. */
import { CLIENT_ACCESS } from './access-settings.js';
import { MASTERS, PRIORITY } from './cluster-types.js';
import { ELECTION_SETTINGS, LOG_SETTINGS, TRANSPORT_SETTINGS } from './common-settings.js';
import type { Config } from './config.js';
import { duration, FLAG, integer, MEMORY, number, PORT, TEXT } from '../../platform/settings/value-types.js';
import { optional, setting } from '../../platform/settings/setting.js';

const SECOND = 1_000;

export const RUN_SETTINGS = {
  master: optional(
    MASTERS,
    'address of the master, or of the ZooKeeper or etcd servers that elect it; default: 127.0.0.1:5050',
    'master',
  ),
  ...ELECTION_SETTINGS,
  local: setting(FLAG, false, 'run the module on a temporary cluster on this machine'),
  role: setting(TEXT, '*', 'role, such as a team, whose share of the cluster the work uses'),
  priority: optional(PRIORITY, 'priority of the tasks within the role; the highest first; default: 0'),
  preemptible: optional(FLAG, 'the master may preempt the tasks; default: true'),
  user: optional(TEXT, 'user to run tasks as; default: the current user'),
  name: optional(TEXT, 'name for mete logs, status and stop; default: from the command or module'),
  image: optional(TEXT, 'container image to run a command in, as in docker pull'),
  healthcheck: setting(FLAG, true, 'kill the command if it fails HEALTHCHECK of the image too often'),
  ...CLIENT_ACCESS,
  advertiseIp: optional(TEXT, 'address at which agents reach this process', 'advertise_ip'),
  port: setting(
    PORT,
    0,
    'names of ports for a command: http is in PORT_HTTP, and the first also in PORT. ' +
      'A number is the port on which this process serves code and ' +
      'inputs to agents; 0: any free port',
  ),
  failoverTimeoutMs: setting(duration(), 0, 'how long tasks keep running after this process disconnects'),
  cpus: optional(number({ min: 0.001 }), 'cpus per task; default: 1, or that of the module'),
  memBytes: optional(
    MEMORY,
    'memory per task, as 512MB or 1.5G; a plain number is MB; default: 128, or that of the module',
  ),
  maxAttempts: setting(
    integer({ min: 1, max: 100 }),
    3,
    'attempts to run each part of the work; the module fails after the last one',
  ),
  taskTimeoutMs: optional(duration({ min: 1 }), 'fail a task that runs longer than this'),
  taskDurationMs: optional(duration({ min: 1 }), 'the same, and the master plans with it; --duration sets it, too'),
  connectTimeoutMs: optional(
    duration({ min: 1 }),
    'timeout for the connection to the master; default: 10 s, 30 s with several masters, or 3 s if connections are refused',
  ),
  reconnectTimeoutMs: setting(
    duration({ min: 1 }),
    600 * SECOND,
    'timeout for reconnecting to the master or to a new leader',
  ),
  ...TRANSPORT_SETTINGS,
  ...LOG_SETTINGS,
  logLevel: setting(LOG_SETTINGS.logLevel, 'warn', LOG_SETTINGS.logLevel.doc),
};

export type RunConfiguration = Config<typeof RUN_SETTINGS>;
