/** Defaults of Mesos that several processes use. */

/** Default `refuse_seconds` of a declined offer. */
export const REFUSE_SECONDS = 5;

/** The master marks an agent unreachable after this number of consecutive ping timeouts. */
export const PING_TIMEOUT_MS = 15_000;
export const MAX_PING_TIMEOUTS = 5;

/** Default grace period between SIGTERM and SIGKILL. */
export const KILL_GRACE_MS = 3000;

/** The port of a master, and the master that clients and agents use if none is named. */
export const DEFAULT_MASTER_PORT = 5050;
export const DEFAULT_MASTER = `127.0.0.1:${DEFAULT_MASTER_PORT}`;
