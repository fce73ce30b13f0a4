/** Why the task of `execute.ts` does not start: errors, and texts while it waits. */
import { printEnsembleUrl, printServer } from '../../../base/ensemble-url.js';
import type { Rejection } from '../../../base/error-facts.js';
import { MeteError } from '../../../base/errors.js';
import type { UnmetRequest } from '../../../protocol/messages/demand.js';
import type { OfferMessage } from '../../../protocol/messages/offer.js';
import { resourcesFromMessages, resourcesToMessages } from '../../../resources/message-form.js';
import type { Resources } from '../../../resources/resources.js';
import { type Masters, parseMasters } from '../../driver/shell/master-source.js';
import { standardNameFor } from '../../../resources/usual-names.js';

export function tooSmall(needed: Resources, offers: readonly OfferMessage[]): string {
  const largest = offers.map(({ resources }) => resourcesFromMessages(resources).toString()).slice(0, 3);
  return `the task needs ${needed.toString()}, but only ${largest.join(' and ')} is offered; waiting for larger offers`;
}

/** The error for a misspelled resource: no agent offers it, and all offer the standard name that was probably meant. */
export function misnamedResource(needed: Resources, offers: readonly OfferMessage[]): MeteError | null {
  const offered = offers.map(({ resources }) => new Set(resources.map(({ name }) => name)));
  for (const { name } of resourcesToMessages(needed)) {
    const standard = standardNameFor(name);
    if (standard === undefined || !offered.every((names) => names.has(standard) && !names.has(name))) continue;
    return misnamedError(name, standard);
  }
  return null;
}

/** The same error, if the master knows that no agent has the resource. */
export function misnamedInDemand(requests: readonly UnmetRequest[]): MeteError | null {
  for (const name of requests.flatMap(({ unknownResources = [] }) => unknownResources)) {
    const standard = standardNameFor(name);
    if (standard !== undefined) return misnamedError(name, standard);
  }
  return null;
}

function misnamedError(name: string, standard: string): MeteError {
  const reason = 'no agent offers a resource of this name';
  const hint = `did you mean ${standard}?`;
  return new MeteError('INVALID_ARGUMENT', { field: '--resources', value: name, reason, hint });
}

interface Connection {
  readonly masters: Masters;
  readonly connectTimeoutMs: number;
}

/** `cause`: why the last connection failed. */
export function noMasterError({ masters, connectTimeoutMs }: Connection, cause?: string): MeteError {
  const place = parseMasters(masters);
  const value = place.type === 'election' ? printEnsembleUrl(place.url) : place.addresses.map(printServer).join(',');
  const reason = `no master responded within ${connectTimeoutMs} ms${cause === undefined ? '' : ` (${cause})`}`;
  return new MeteError('UNAVAILABLE', { field: 'master', value, reason, hint: 'check that a master runs there' });
}

/** The master has rejected a framework. Mesos' text for a forbidden role does not name the ACL, so the hint does. */
export function rejectedError(name: string, { message, facts = {} }: Rejection, field = 'framework'): MeteError {
  const hint =
    facts.acl === 'register_frameworks'
      ? 'choose a role (--role) that the ACL register_frameworks permits to your principal; mete permissions lists them'
      : 'check its role, user and principal; `mete help connection` has the flags for passwords and certificates';
  return new MeteError('FORBIDDEN', { field, value: name, reason: message, hint: facts.hint ?? hint, facts });
}
