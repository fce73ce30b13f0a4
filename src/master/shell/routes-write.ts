/**
 * The write endpoints of Mesos' older API, with form and JSON bodies. Error texts and status codes are Mesos'. The
 * calls are the same as in the operator API.
 */
import { parseDuration } from '../../base/duration.js';
import { errorMessage, MeteError } from '../../base/errors.js';
import type { Exchange } from '../../base/exchange.js';
import { MAX_VALUES, tooMany } from '../../base/parse-limits.js';
import { decodeText } from '../../base/text-decoder.js';
import { respondText } from '../../platform/http/responses.js';
import { readBody } from '../../platform/http/body.js';
import { parseJsonBody } from '../../platform/http/json-body.js';
import type { PathParameters, Route } from '../../platform/http/router.js';
import { type Resource, resource } from '../../protocol/messages/common.js';
import {
  type MachineId,
  machines,
  maintenanceSchedule,
  quotaRequest,
  weightInfos,
} from '../../protocol/messages/operator-shapes.js';
import type { KillPolicy } from '../../protocol/messages/task.js';
import type { AgentId, FrameworkId, TaskId } from '../../protocol/schema/schema.js';
import { fromV1Json } from '../../protocol/v1/json.js';
import type { ExternalCall } from '../core/events.js';
import { validateResourceList } from '../core/validation/index.js';
import { type Access, authenticatePrincipal, REFUSED } from '../../platform/http/access.js';
import type { OperatorRequests } from './operator-requests.js';
import { isLeading, type LeadershipStatus } from './leadership-status.js';

const MAX_BODY_BYTES = 4 * 2 ** 20;
const MAX_QUOTED_LENGTH = 2000;
const MAX_FORM_FIELDS = 1000;

export interface WriteOptions {
  readonly access: Access;
  readonly leadershipStatus: () => LeadershipStatus;
  readonly operatorRequests: OperatorRequests;
}

/** An invalid request: answered with status 400 and this message. */
class InvalidRequest extends Error {}

type Caller = { readonly principal?: string };
type Write = (body: string, caller: Caller, exchange: Exchange, parameters: PathParameters) => ExternalCall;

/** As Mesos words it: without code and hint. */
function reasonOf(error: unknown): string {
  if (error instanceof MeteError) return error.reason.replace(/^Failed to parse body into JSON: /, '');
  return errorMessage(error);
}

/** Mesos' errors quote the whole body. */
function excerpt(body: string): string {
  return body.length > MAX_QUOTED_LENGTH ? `${body.slice(0, MAX_QUOTED_LENGTH)}…` : body;
}

function parseForm(body: string): URLSearchParams {
  if (body.split('&', MAX_FORM_FIELDS + 1).length <= MAX_FORM_FIELDS) return new URLSearchParams(body);
  throw tooMany({ field: 'body', value: `${body.length} characters` }, MAX_FORM_FIELDS, 'fields');
}

/** Parses JSON and checks its type. */
function parseJson(text: string, kind: 'object' | 'array', failed: string): unknown {
  let value: unknown;
  try {
    value = parseJsonBody(new TextEncoder().encode(text), { maxValues: MAX_VALUES.operatorCall });
  } catch (error) {
    if (error instanceof MeteError && error.code === 'LIMIT_EXCEEDED') throw error;
    throw new InvalidRequest(`${failed}${reasonOf(error)}`);
  }
  const is = Array.isArray(value) ? 'array' : typeof value;
  if (is !== kind || value === null) throw new InvalidRequest(`${failed}Unexpected JSON type parsed`);
  return value;
}

/** Runs `read` and turns its errors into InvalidRequest. */
function convert<T>(read: () => T, failed: string): T {
  try {
    return read();
  } catch (error) {
    throw new InvalidRequest(`${failed}${reasonOf(error)}`);
  }
}

function field(form: URLSearchParams, name: string): string {
  const value = form.get(name);
  if (value === null) throw new InvalidRequest(`Missing '${name}' query parameter in the request body`);
  return value;
}

/** The kill policy of a form with `gracePeriod=5secs`. */
function killPolicyIn(form: URLSearchParams): { readonly killPolicy?: KillPolicy } {
  const text = form.get('gracePeriod');
  if (text === null) return {};
  const gracePeriodMs = parseDuration(text);
  if (gracePeriodMs === null) throw new InvalidRequest(`Failed to parse 'gracePeriod': '${text}' is not a duration`);
  return { killPolicy: { gracePeriodMs } };
}

/** A list of resources in a form field. */
function resourcesIn(form: URLSearchParams, name: string, verb = 'Error in parsing'): Resource[] {
  const failed = `${verb} '${name}' query parameter in the request body: `;
  const list = parseJson(field(form, name), 'array', failed) as unknown[];
  return list.map((item) => convert(() => fromV1Json(resource, item), failed));
}

function validated(list: Resource[]): Resource[] {
  const refusal = validateResourceList(list);
  if (refusal !== null) throw new InvalidRequest(refusal);
  return list;
}

function agentIn(form: URLSearchParams): AgentId {
  return field(form, 'slaveId') as AgentId;
}

function machinesIn(body: string): MachineId[] {
  const json = parseJson(body, 'array', '');
  return convert(() => fromV1Json(machines, json), '');
}

/** The path as in Mesos' texts, always with the `/master` prefix. */
function belowMaster(path: string): string {
  return path.startsWith('/master/') ? path : `/master${path}`;
}

const WRITES: readonly { readonly method: string; readonly path: string; readonly write: Write }[] = [
  {
    method: 'POST',
    path: '/teardown',
    write(body) {
      return { type: 'TEARDOWN', frameworkId: field(parseForm(body), 'frameworkId') as FrameworkId };
    },
  },
  {
    method: 'POST',
    path: '/tasks/kill',
    write(body) {
      const form = parseForm(body);
      const frameworkId = field(form, 'frameworkId') as FrameworkId;
      const taskId = field(form, 'taskId') as TaskId;
      return { type: 'KILL_TASK', frameworkId, taskId, ...killPolicyIn(form) };
    },
  },
  {
    method: 'POST',
    path: '/slaves/resolve',
    write(body) {
      const form = parseForm(body);
      return {
        type: 'RESOLVE_AGENT',
        agentId: agentIn(form),
        keep: field(form, 'keep'),
        force: form.get('force') === 'true',
        takesClusterId: form.get('takeClusterId') === 'true',
      };
    },
  },
  {
    method: 'POST',
    path: '/slaves/probe',
    write: (body) => ({ type: 'PROBE_AGENT', agentId: agentIn(parseForm(body)) }),
  },
  {
    method: 'POST',
    path: '/slaves/undrain',
    write: (body) => ({ type: 'REACTIVATE_AGENT', agentId: agentIn(parseForm(body)), cancelsDrain: true }),
  },
  {
    method: 'POST',
    path: '/reserve',
    write(body, caller) {
      const form = parseForm(body);
      const agentId = agentIn(form);
      const resources = validated(resourcesIn(form, 'resources', 'Error parsing'));
      const source = form.has('source') ? validated(resourcesIn(form, 'source', 'Error parsing')) : [];
      return { type: 'RESERVE_RESOURCES', agentId, resources, source, ...caller };
    },
  },
  {
    method: 'POST',
    path: '/unreserve',
    write(body) {
      const form = parseForm(body);
      const agentId = agentIn(form);
      return { type: 'UNRESERVE_RESOURCES', agentId, resources: validated(resourcesIn(form, 'resources')) };
    },
  },
  {
    method: 'POST',
    path: '/create-volumes',
    write(body, caller) {
      const form = parseForm(body);
      const agentId = agentIn(form);
      return { type: 'CREATE_VOLUMES', agentId, volumes: resourcesIn(form, 'volumes'), ...caller };
    },
  },
  {
    method: 'POST',
    path: '/destroy-volumes',
    write(body) {
      const form = parseForm(body);
      const agentId = agentIn(form);
      const confirms = form.get('confirm') === 'true';
      return { type: 'DESTROY_VOLUMES', agentId, volumes: resourcesIn(form, 'volumes'), confirms };
    },
  },
  {
    method: 'PUT',
    path: '/weights',
    write(body) {
      const json = parseJson(body, 'array', `Failed to parse update weights request JSON '${excerpt(body)}': `);
      const failed = `Failed to convert weights JSON array to protobuf '${excerpt(body)}': `;
      const infos = convert(() => fromV1Json(weightInfos, json), failed);
      return { type: 'UPDATE_WEIGHTS', weights: infos.map(({ role = '', weight }) => ({ role, weight })) };
    },
  },
  {
    method: 'POST',
    path: '/quota',
    write(body, caller) {
      const json = parseJson(body, 'object', `Failed to parse set quota request JSON '${excerpt(body)}': `);
      const failed = `Failed to validate set quota request JSON '${excerpt(body)}': `;
      const request = convert(() => fromV1Json(quotaRequest, json), failed);
      const { role = '', force = false, guarantee } = request;
      return { type: 'SET_QUOTA', role, force, guarantee, ...caller };
    },
  },
  {
    method: 'DELETE',
    path: '/quota/*',
    write: (_body, _by, { request }, parameters) => {
      return { type: 'REMOVE_QUOTA', role: parameters['*']!, path: belowMaster(request.path) };
    },
  },
  {
    method: 'DELETE',
    path: '/quota',
    write(_body, _by, { request }) {
      const path = belowMaster(request.path);
      const found = path.split('/').filter((part) => part !== '').length;
      const expected = `expected 3 tokens, found ${found} tokens`;
      throw new InvalidRequest(`Failed to parse remove quota request for path '${path}': ${expected}`);
    },
  },
  {
    method: 'POST',
    path: '/maintenance/schedule',
    write: (body) => ({
      type: 'UPDATE_MAINTENANCE_SCHEDULE',
      schedule: convert(() => fromV1Json(maintenanceSchedule, parseJson(body, 'object', '')), ''),
    }),
  },
  {
    method: 'POST',
    path: '/machine/down',
    write: (body) => ({ type: 'START_MAINTENANCE', machines: machinesIn(body) }),
  },
  {
    method: 'POST',
    path: '/machine/up',
    write: (body) => ({ type: 'STOP_MAINTENANCE', machines: machinesIn(body) }),
  },
];

/** The routes, without the `/master` prefix. */
export function writeRoutes({ access, leadershipStatus, operatorRequests }: WriteOptions): Route[] {
  return WRITES.map(({ method, path, write }) => ({
    method,
    path,
    async handle(exchange, parameters) {
      const principal = authenticatePrincipal(access, exchange, 'readwrite');
      if (principal === REFUSED || !isLeading(exchange, leadershipStatus())) return;
      const body = decodeText(await readBody(exchange, MAX_BODY_BYTES), { field: 'body', value: undefined });
      let call: ExternalCall;
      try {
        call = write(body, principal === null ? {} : { principal }, exchange, parameters);
      } catch (error) {
        if (!(error instanceof InvalidRequest)) throw error;
        return respondText(exchange, 400, error.message);
      }
      operatorRequests.execute(exchange, principal, call);
    },
  }));
}
