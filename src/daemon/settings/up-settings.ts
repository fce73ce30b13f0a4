/** Settings of `mete up`: a cluster on this machine. */
import { ALLOWED_HOSTS, MASTER_ACCESS } from './access-settings.js';
import { RESOURCES } from './cluster-types.js';
import { ENGINE_SETTINGS, INSECURE, LOG_SETTINGS, TRANSPORT_SETTINGS } from './common-settings.js';
import type { Config } from './config.js';
import { integer, PATH, PORT, TEXT } from '../../platform/settings/value-types.js';
import { optional, setting } from '../../platform/settings/setting.js';

export const UP_SETTINGS = {
  agents: setting(integer({ min: 1, max: 1_000 }), 2, 'number of agents'),
  resources: optional(RESOURCES, 'resources of each agent (ports are divided); default: a share of the machine'),
  ip: setting(TEXT, '127.0.0.1', 'address to listen on'),
  port: setting(PORT, 5050, 'port of the master; 0: any free port'),
  insecure: INSECURE,
  operators: MASTER_ACCESS.operators,
  ...ALLOWED_HOSTS,
  workDir: optional(PATH, 'directory for logs and sandboxes; default: a temporary one, removed at exit', 'work_dir'),
  ...ENGINE_SETTINGS,
  ...TRANSPORT_SETTINGS,
  ...LOG_SETTINGS,
};

export type UpConfiguration = Config<typeof UP_SETTINGS>;
