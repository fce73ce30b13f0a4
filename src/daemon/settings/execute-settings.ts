/** Settings of `mete execute`: one command, its resources and its cluster. Names are those of mesos-execute. */
import { CLIENT_ACCESS } from './access-settings.js';
import { MASTERS, PRIORITY, RESOURCES } from './cluster-types.js';
import { ELECTION_SETTINGS, LOG_SETTINGS, TRANSPORT_SETTINGS } from './common-settings.js';
import type { Config } from './config.js';
import { PORT_MAPPINGS } from './port-mappings.js';
import { duration, FLAG, LIST, TEXT } from '../../platform/settings/value-types.js';
import { optional, setting } from '../../platform/settings/setting.js';
import { parseResources } from '../../resources/parse-text.js';

export const EXECUTE_SETTINGS = {
  master: optional(
    MASTERS,
    'address of the master, or of the ZooKeeper or etcd servers that elect it; default: 127.0.0.1:5050',
    'master',
  ),
  ...ELECTION_SETTINGS,
  command: optional(TEXT, 'shell command to run', 'command'),
  image: optional(
    TEXT,
    'container image to run the command in, as in docker pull; without --command: the command of the image',
  ),
  healthcheck: setting(FLAG, true, 'kill the command if it fails HEALTHCHECK of the image too often'),
  networks: optional(LIST, 'networks of the container: bridge, none, host, or CNI networks; default: host', 'networks'),
  publish: optional(
    PORT_MAPPINGS,
    'map ports of the agent to ports of the container, as 31080:80; --networks is then bridge by default',
  ),
  name: setting(TEXT, 'execute', 'name and ID of the task', 'name'),
  resources: setting(RESOURCES, parseResources('cpus:1;mem:128'), 'resources of the task', 'resources'),
  role: setting(TEXT, '*', 'role, such as a team, whose share of the cluster the work uses', 'role'),
  priority: optional(PRIORITY, 'priority of the task within the role; the highest first; default: 0'),
  preemptible: optional(FLAG, 'the master may preempt the task; default: true'),
  quiet: setting(FLAG, false, 'print only the output of the command, not the states of its task'),
  user: optional(TEXT, 'user to run the task as; default: the current user'),
  killAfterMs: optional(duration({ min: 1 }), 'kill the task after this time', 'kill_after'),
  ...CLIENT_ACCESS,
  connectTimeoutMs: optional(
    duration({ min: 1 }),
    'timeout for the connection to the master; default: 10 s, 30 s with several masters, or 3 s if connections are refused',
  ),
  ...TRANSPORT_SETTINGS,
  ...LOG_SETTINGS,
  logLevel: setting(LOG_SETTINGS.logLevel, 'warn', LOG_SETTINGS.logLevel.doc),
};

export type ExecuteConfiguration = Config<typeof EXECUTE_SETTINGS>;
