/**
 * Who gets past the door of each route and call of a closed cluster. What a member then sees of the work of others is
 * the subject of the tests of members.
 */
import { createPublicKey } from 'node:crypto';
import { newKey } from '../../../src/platform/tls/certificates.js';

const OPERATORS = ['owner', 'operator'];
const MEMBERS = [...OPERATORS, 'user', 'reader'];
const OUTSIDERS = ['agent', 'account', 'noCertificate', 'forwarded', 'page'];

export const ADMITTED = {
  anyone: [...MEMBERS, ...OUTSIDERS, 'clearText'],
  /** The files of the web UI, and what it needs to sign in. They say nothing about the cluster. */
  browsers: [...MEMBERS, ...OUTSIDERS],
  /** A page of another origin changes nothing. */
  ownPages: [...MEMBERS, ...OUTSIDERS.slice(0, -1)],
  peers: [...MEMBERS, 'agent'],
  members: MEMBERS,
  users: [...OPERATORS, 'user'],
  readers: [...OPERATORS, 'reader'],
  operators: OPERATORS,
  owner: ['owner'],
  /** The route takes a secret of its own. */
  nobody: [],
  /** An agent knows an executor by its token, or by its account once it has read the call. */
  accounts: ['owner', 'account'],
} satisfies Record<string, readonly string[]>;

export type Level = keyof typeof ADMITTED;

/** `METHOD path`, or the type of a call; with a body if the route reads that before it checks permissions. */
type Row = string | readonly [request: string, body: unknown];
export type Table = Partial<Record<Level, readonly Row[]>>;

const words = (method: string, paths: string): string[] =>
  paths
    .trim()
    .split(/\s+/)
    .map((path) => `${method} ${path}`.trim());

const OF_PROCESS = words('GET', '/help /help/* /__processes__ /profiler/start /profiler/stop /memory-profiler/*');
const METRICS = words('GET', '/metrics /metrics/snapshot /metrics/prometheus');
const JOB_VERBS =
  'adjust cancel delete duration hold release requeue restart retry rollback scale signal stop use-volumes';

const CPUS = [{ name: 'cpus', type: 'SCALAR', scalar: { value: 1 } }];
/** The test replaces NAME by that of the caller. */
const JOB = { name: 'NAME', command: 'true', hold: true };
const MACHINES = [{ hostname: 'nowhere' }];
const SCHEDULE = { windows: [{ machine_ids: MACHINES, unavailability: { start: { nanoseconds: 0 } } }] };

export const MASTER_ROUTES: Table = {
  anyone: words('GET', '/health /version'),
  browsers: words('GET', '/ /static/* /session'),
  ownPages: ['DELETE /session'],
  peers: [...OF_PROCESS, ...words('GET', '/redirect /masters/self')],
  members: [
    ...words(
      'GET',
      `/state /state-summary /slaves /frameworks /roles /tasks /tasks/active /tasks/completed /tasks/unreachable /executors
       /overview /history /why /offers /weights /quota /maintenance/schedule /maintenance/status /permissions
       /permissions/user /permissions/caller /masters /history/tasks /history/usage /history/jobs /jobs /jobs/:name
       /services /services/:name /drains/:agent /store /system/stats.json /session/agents/:id /agents/:id/*`,
    ),
    ...JOB_VERBS.split(' ').map((verb) => `POST /jobs/:name/${verb}`),
    ...words('POST', '/session/links /api/v1 /api/v1/scheduler /teardown /tasks/kill'),
    ...words('POST', '/reserve /unreserve /create-volumes /destroy-volumes'),
    ['POST /slaves/probe', 'slaveId=x'],
    'DELETE /quota',
    'GET /quota/*',
    'POST /quota/*',
  ],
  users: [
    ['POST /jobs', JOB],
    ['POST /jobs/:name', JOB],
    ['POST /apply', { jobs: [JOB] }],
    ...words('POST', '/store/missing /store/objects/:digest /store/contents/:digest'),
  ],
  readers: [...METRICS, 'GET /metrics/process'],
  operators: [
    ...words('GET', '/flags /sorters /members /files/browse /files/read /files/download /files/debug /logging/toggle'),
    ...words('POST', '/invitations /members/:name/revoke'),
    ['PUT /weights', [{ role: 'r', weight: 2 }]],
    ['POST /quota', { role: 'x', force: true, guarantee: CPUS }],
    'DELETE /quota/*',
    ['POST /maintenance/schedule', SCHEDULE],
    ['POST /machine/down', MACHINES],
    ['POST /machine/up', MACHINES],
    ['POST /slaves/undrain', 'slaveId=x'],
    ['POST /slaves/resolve', 'slaveId=x&keep=x'],
  ],
  nobody: [
    ...words('GET', '/session/links/:code /store/contents/:digest/:object'),
    ['POST /session', { principal: 'ann', secret: 'guess' }],
  ],
  owner: [
    ['POST /join', { kind: 'agent', public_key: createPublicKey(newKey()).export({ type: 'spki', format: 'pem' }) }],
  ],
};

export const AGENT_ROUTES: Table = {
  anyone: words('GET', '/health /version'),
  peers: OF_PROCESS,
  members: [
    ...words('GET', '/state /containers /monitor/statistics /system/stats.json'),
    ...words('POST', '/api/v1 /input /files/outputs'),
  ],
  readers: METRICS,
  operators: [
    ...words('GET', '/flags /containerizer/debug /files/debug /logging/toggle'),
    ...['browse', 'read', 'download', 'archive'].map((verb) => `GET /files/${verb}?path=/slave/log`),
  ],
  accounts: ['POST /api/v1/executor'],
};

const AGENT_ID = { agent_id: { value: 'x' } };
const LOG = { path: '/slave/log', offset: 0 };
const LEVEL = ['SET_LOGGING_LEVEL', { level: 0, duration: { nanoseconds: 1 } }] as const;
const COMMON_READS =
  'GET_HEALTH GET_VERSION GET_LOGGING_LEVEL GET_STATE GET_FRAMEWORKS GET_EXECUTORS GET_OPERATIONS GET_TASKS';

export const MASTER_CALLS: Table = {
  members: words(
    '',
    `${COMMON_READS} GET_AGENTS GET_ROLES GET_WEIGHTS GET_MASTER GET_QUOTA GET_MAINTENANCE_STATUS GET_MAINTENANCE_SCHEDULE
     SUBSCRIBE TEARDOWN RESERVE_RESOURCES UNRESERVE_RESOURCES CREATE_VOLUMES DESTROY_VOLUMES GROW_VOLUME SHRINK_VOLUME`,
  ),
  readers: [['GET_METRICS', {}]],
  operators: [
    'GET_FLAGS',
    LEVEL,
    ['LIST_FILES', LOG],
    ['READ_FILE', LOG],
    ['UPDATE_WEIGHTS', { weight_infos: [{ role: 'r', weight: 2 }] }],
    ['UPDATE_QUOTA', { quota_configs: [{ role: 'r' }] }],
    ['SET_QUOTA', { quota_request: { role: 'q', force: true, guarantee: CPUS } }],
    ['REMOVE_QUOTA', { role: 'q' }],
    ['UPDATE_MAINTENANCE_SCHEDULE', { schedule: SCHEDULE }],
    ['START_MAINTENANCE', { machines: MACHINES }],
    ['STOP_MAINTENANCE', { machines: MACHINES }],
    ...['DRAIN_AGENT', 'DEACTIVATE_AGENT', 'REACTIVATE_AGENT', 'MARK_AGENT_GONE'].map(
      (type) => [type, AGENT_ID] as const,
    ),
  ],
};

const CONTAINER = { container_id: { value: 'x' } };

export const AGENT_CALLS: Table = {
  members: words(
    '',
    `${COMMON_READS} GET_CONTAINERS GET_AGENT GET_RESOURCE_PROVIDERS LAUNCH_NESTED_CONTAINER LAUNCH_NESTED_CONTAINER_SESSION
     WAIT_NESTED_CONTAINER KILL_NESTED_CONTAINER REMOVE_NESTED_CONTAINER ATTACH_CONTAINER_INPUT ATTACH_CONTAINER_OUTPUT
     ADD_RESOURCE_PROVIDER_CONFIG UPDATE_RESOURCE_PROVIDER_CONFIG REMOVE_RESOURCE_PROVIDER_CONFIG MARK_RESOURCE_PROVIDER_GONE`,
  ),
  readers: [['GET_METRICS', {}]],
  operators: [
    'GET_FLAGS',
    LEVEL,
    ['LIST_FILES', LOG],
    ['READ_FILE', LOG],
    ['PRUNE_IMAGES', {}],
    ['LAUNCH_CONTAINER', { ...CONTAINER, command: { value: 'true' }, resources: CPUS }],
    ...['WAIT_CONTAINER', 'KILL_CONTAINER', 'REMOVE_CONTAINER'].map((type) => [type, CONTAINER] as const),
  ],
};
