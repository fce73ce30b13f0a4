/**
 * Validates the demand that frameworks send, and converts it to the allocator's format. Drivers use the same checks.
 */
import { invalid } from '../../base/errors.js';
import { nameSalt } from '../../base/mix32.js';
import type { DemandMessage, DemandRequestMessage } from '../../protocol/messages/demand.js';
import { roleConstraints } from '../../protocol/messages/framework.js';
import type { MessageOf } from '../../protocol/messages/messages.js';
import { demandOfRequests } from '../../protocol/v1/demand-requests.js';
import { toV1Json } from '../../protocol/v1/json.js';
import { quantitiesFromRecord } from '../../resources/quantities.js';
import { checkDemand, type CompileConstraints } from './demand-checks.js';
import type { DemandRequest } from '../model.js';

export function requestFromMessage(request: DemandRequestMessage, field = 'request'): DemandRequest {
  // Two fields are dropped here, because only the master's preemption and views use them.
  const { resources, count = 1, constraints, name: _name, atMost: _atMost, ...more } = request;
  return {
    resources: quantitiesFromRecord(resources, `${field}.resources`),
    count,
    ...more,
    ...(constraints === undefined ? {} : { constraints: toV1Json(roleConstraints, constraints) }),
  };
}

/** Returns the label of a request in `/why`: its id, or else a hash of what its tasks need. */
export function labelOf({ id, resources, constraints, priority = 0 }: DemandRequest): string {
  return id ?? String(nameSalt(JSON.stringify([[...resources].sort(), constraints, priority])));
}

export type DemandByRole = ReadonlyMap<string, readonly DemandRequest[]>;

/** Converts a demand message to requests by role. Throws MeteError for invalid amounts. */
export function demandFromMessage(demand: DemandMessage): DemandByRole {
  const byRole = new Map<string, DemandRequest[]>();
  for (const role of Object.keys(demand)) {
    byRole.set(
      role,
      demand[role]!.map((request, i) => requestFromMessage(request, `demand.${role}[${i}]`)),
    );
  }
  return byRole;
}

/** The calls that state a demand. REQUEST does so only if the framework has the capability DEMAND. */
export type DemandCall = MessageOf<'SUBSCRIBE'> | MessageOf<'REVIVE'> | MessageOf<'REQUEST'>;

const REPAIR_ROLE = 'add it to them, or leave it out';

/** Validates and converts the demand that a framework with these roles states. Throws MeteError with the field. */
export function checkDemandCall(
  call: DemandCall,
  roles: ReadonlySet<string>,
  compile: CompileConstraints,
): DemandByRole {
  const demand = call.type === 'REQUEST' ? demandOfRequests(call.requests, roles) : (call.demand ?? {});
  const byRole = demandFromMessage(demand);
  const revived = call.type === 'REVIVE' ? (call.roles ?? []) : [];
  for (const [role, requests] of byRole) {
    const field = `demand.${role}`;
    if (revived.length > 0 && !revived.includes(role)) {
      throw invalid(field, role, 'it is not one of the revived roles', REPAIR_ROLE);
    }
    if (!roles.has(role)) throw invalid(field, role, "it is not one of the framework's roles", REPAIR_ROLE);
    checkDemand(field, requests, compile);
  }
  return byRole;
}
