/** Settings shared by all long-running processes. */
import { duration, FLAG, integer, oneOf, PATH, PORT, TEXT } from '../../platform/settings/value-types.js';
import { optional, type Setting, setting } from '../../platform/settings/setting.js';
import { TLS_SETTINGS } from './tls-settings.js';

export const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'silent'] as const;

export const LOG_SETTINGS = {
  logLevel: setting(oneOf(LOG_LEVELS), 'info', 'minimum log level'),
  logFile: optional(PATH, 'also write the log to this file, as JSON lines'),
  logFormat: setting(
    oneOf(['auto', 'pretty', 'json']),
    'auto',
    'log format on standard error; auto: pretty on a terminal, otherwise json',
  ),
};

/** For daemons whose log is collected by their supervisor, such as systemd or a container runtime. */
export const EXTERNAL_LOG_SETTINGS = {
  externalLogFile: optional(
    PATH,
    "log file written by this process' supervisor, to show in the web UI and /files if --log-file is unset",
    'external_log_file',
  ),
};

export const TRANSPORT_SETTINGS = {
  transport: setting(
    oneOf(['auto', 'uws', 'ws']),
    'auto',
    'network library without TLS; auto: uWebSockets.js if available, otherwise ws',
  ),
  ...TLS_SETTINGS,
};

export const ENGINE_SETTINGS = {
  engine: setting(
    oneOf(['auto', 'native', 'typescript']),
    'auto',
    'allocation engine; auto: native if available, otherwise typescript',
  ),
};

/** When the session of a master with the election servers expires, a standby takes over. */
export const ELECTION_SETTINGS = {
  zkSessionTimeoutMs: setting(
    duration({ min: 100, max: 10 * 60_000 }),
    10_000,
    'session timeout of ZooKeeper, or lease TTL of etcd (whole seconds); a standby takes over when it expires',
    'zk_session_timeout',
  ),
};

export const INSECURE = setting(
  FLAG,
  false,
  'admit everyone who reaches the port, also in clear text; configured TLS, authentication and ACLs still apply',
);

const ADVERTISED_PORT = integer({ min: 1, max: 65_535 });

/** Listen address, and the advertised address if it differs. Each process has its own default port. */
export const LISTEN_SETTINGS = {
  ip: setting(TEXT, '0.0.0.0', 'address to listen on', 'ip'),
  hostname: optional(TEXT, "hostname to advertise; default: the machine's", 'hostname'),
  hostnameLookup: setting(FLAG, true, 'advertise the hostname instead of the IP address', 'hostname_lookup'),
  advertiseIp: optional(TEXT, 'address to advertise, if it differs from --ip', 'advertise_ip'),
  advertisePort: optional(ADVERTISED_PORT, 'port to advertise, if it differs from --port', 'advertise_port'),
  maxConnections: optional(
    integer({ min: 1, max: 1_000_000 }),
    'maximum HTTP connections, idle ones included; further clients get 503; default: 20000, or what `ulimit -n` allows',
  ),
  insecure: INSECURE,
};

/** The port setting with the default of a process. */
export function portSetting(port: number): Setting<number> {
  return setting(PORT, port, 'port to listen on; 0: any free port', 'port');
}
