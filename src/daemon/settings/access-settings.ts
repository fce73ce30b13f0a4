/** Settings for authentication and authorization: of masters, agents and their clients. */
import { aclsToJson, readAcls, type Acls } from '../../authorizer/acls.js';
import { RATE_LIMITS } from './rate-types.js';
import { duration, FILE, FLAG, json, jsonOrFile, LIST, PATH, TEXT } from '../../platform/settings/value-types.js';
import { type ValueType, optional, setting } from '../../platform/settings/setting.js';

const SECOND = 1_000;
const POSITIVE_TIME = duration({ min: 1 });

const ACL_FILES = new WeakMap<Acls, string>();

/** The file from which the ACLs of a configuration were read, if any. */
export function fileOfAcls(acls: Acls | undefined): string | undefined {
  return acls && ACL_FILES.get(acls);
}

const ACLS_JSON = json((value, source): Acls => readAcls(value, source));

/** ACLs: JSON, or the path of a file of it, with or without `file://`. */
const ACLS: ValueType<Acls> = {
  form: '<json|path>',
  besideFile: true,
  read(value, source) {
    const given = typeof value === 'string' ? jsonOrFile(value) : value;
    const acls = ACLS_JSON.read(given, source);
    if (typeof given === 'string' && given.startsWith('file://')) ACL_FILES.set(acls, given.slice('file://'.length));
    return acls;
  },
  print: (acls) => JSON.stringify(aclsToJson(acls)),
};

export const ALLOWED_HOSTS = {
  allowedHosts: optional(
    LIST,
    'host names in URLs of this process, besides its own, for clients without credentials; *.example.org, or * for all',
  ),
};

const COMMON = {
  ...ALLOWED_HOSTS,
  authenticateHttpReadonly: setting(
    FLAG,
    false,
    'require HTTP authentication for read requests',
    'authenticate_http_readonly',
  ),
  authenticateHttpReadwrite: setting(
    FLAG,
    false,
    'require HTTP authentication for the operator API and for requests that change state',
    'authenticate_http_readwrite',
  ),
  auditLog: setting(
    TEXT,
    'log',
    'where to record who did what (docs/operate/audit-log.md): a file, syslog, log (the log of the process) or none',
  ),
};

export const MASTER_ACCESS = {
  ...COMMON,
  acls: optional(
    ACLS,
    'access control rules (docs/operate/authorization.md); default: users have only their own work',
    'acls',
  ),
  operators: optional(LIST, 'without --acls: the principals that may do everything'),
  readers: optional(LIST, 'without --acls: the principals that may view the cluster and its metrics, but no output'),
  authenticateHttpFrameworks: setting(
    FLAG,
    false,
    'require HTTP authentication for frameworks of the v1 API',
    'authenticate_http_frameworks',
  ),
  authenticateFrameworks: setting(
    FLAG,
    false,
    'require authentication for frameworks that use the native protocol',
    'authenticate_frameworks',
  ),
  authenticateAgents: setting(FLAG, false, 'require authentication for agents', 'authenticate_agents'),
  bindAgentIds: setting(
    FLAG,
    true,
    'an agent keeps its id only with the principal that registered it; disable it while agents change their principals',
  ),
  rateLimits: optional(
    RATE_LIMITS,
    'rate limits of principals (docs/operate/rate-limits.md); default: none',
    'rate_limits',
  ),
  credentials: optional(
    FILE,
    'file with the principals that may authenticate, and their secrets or hashes of them (mete certs hash)',
    'credentials',
  ),
  sessionKey: optional(
    FILE,
    'file with the key that signs the sessions of the web UI, the same for all masters; default: derived from the ' +
      'secrets, or a random one if --credentials has hashes',
  ),
  authenticationTimeoutMs: setting(
    POSITIVE_TIME,
    15 * SECOND,
    'timeout for authentication of a new connection',
    'authentication_v0_timeout',
  ),
};

export const AGENT_ACCESS = {
  ...COMMON,
  acls: optional(ACLS, "access control rules (docs/operate/authorization.md) that apply besides the master's", 'acls'),
  token: optional(TEXT, 'token with which this machine joins the cluster (mete invite --agent); a restart needs none'),
  tokenFile: optional(FILE, 'file that contains the token, instead of --token'),
  secretDir: optional(PATH, 'directory with the secrets that tasks may reference, one file each; default: none'),
  authenticateHttpExecutors: setting(
    FLAG,
    false,
    'require executors to authenticate with the token that the agent gives them',
    'authenticate_http_executors',
  ),
  jwtSecretKey: optional(FILE, 'file with the key that signs the tokens of executors', 'jwt_secret_key'),
  httpCredentials: optional(
    FILE,
    'file with the principals that may authenticate over HTTP, and their secrets',
    'http_credentials',
  ),
  credential: optional(
    FILE,
    "file with the agent's principal and secret, for authentication with the master",
    'credential',
  ),
  authenticationBackoffFactorMs: setting(
    POSITIVE_TIME,
    SECOND,
    'maximum backoff after a failed authentication; doubles with each failure, up to the maximum timeout',
    'authentication_backoff_factor',
  ),
  authenticationTimeoutMinMs: setting(
    POSITIVE_TIME,
    5 * SECOND,
    'initial timeout for authentication with the master',
    'authentication_timeout_min',
  ),
  authenticationTimeoutMaxMs: setting(
    POSITIVE_TIME,
    60 * SECOND,
    'maximum timeout for authentication; the timeout grows with each failure',
    'authentication_timeout_max',
  ),
};

/** Of frameworks and the command line. */
export const CLIENT_ACCESS = {
  principal: optional(TEXT, 'principal to authenticate as'),
  secretFile: optional(PATH, 'file that contains only the secret of the principal'),
  credential: optional(FILE, 'file with principal and secret, instead of --principal and --secret-file', 'credential'),
};
