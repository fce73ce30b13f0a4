/** What the instances of a job need of an agent. */
import { nameSalt } from '../../base/mix32.js';
import type { DemandRequestMessage } from '../../protocol/messages/demand.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import type { OfferMessage } from '../../protocol/messages/offer.js';
import { ranges } from '../../resources/lot.js';
import { Resources } from '../../resources/resources.js';
import { takeForTask } from '../../resources/task-resources.js';
import { hasAttributes, requiring } from '../../framework/task/core/attributes.js';
import { msOf } from './policies.js';

const DEFAULTS = { cpus: 1, mem: 128 } as const;
/** The driver of a module leaves the work to its tasks. */
const DRIVER_DEFAULTS = { cpus: 0.1, mem: 128 } as const;

function amountsOf({ resources, module }: JobSpec, ports: number): Record<string, number> {
  const amounts = { ...(module === undefined ? DEFAULTS : DRIVER_DEFAULTS), ...resources, ports };
  return Object.fromEntries(Object.entries(amounts).filter(([, amount]) => amount !== 0));
}

/** The amounts without ports. Throws MeteError for invalid ones. */
export function needsOf(spec: JobSpec): Resources {
  return Resources.fromScalars(amountsOf(spec, 0));
}

export interface Request {
  readonly message: DemandRequestMessage;
  /** Equal for equal requests, and for equal constraints. */
  readonly key: string;
  readonly condition: string;
}

const requests = new WeakMap<JobSpec, Request>();

/** What the job needs for one instance, as the master understands it. Offers name a request that has a duration. */
export function requestOf(spec: JobSpec): Request {
  const known = requests.get(spec);
  if (known !== undefined) return known;
  const plain = messageOf(spec);
  const key = JSON.stringify(plain);
  const id = spec.duration === undefined ? {} : { id: `${plain.durationMs}-${nameSalt(key)}` };
  const request = { message: { ...plain, ...id }, key, condition: JSON.stringify(plain.constraints ?? null) };
  requests.set(spec, request);
  return request;
}

function messageOf(spec: JobSpec): DemandRequestMessage {
  const { ports = [], constraints, priority = 0, duration } = spec;
  return {
    resources: amountsOf(spec, ports.length),
    ...requiring(constraints),
    ...(priority === 0 ? {} : { priority }),
    ...(duration === undefined ? {} : { durationMs: msOf(duration) }),
  };
}

/** A task on an offer for a request with a duration is killed after it, so other jobs must not use that offer. */
export function isSuitable(spec: JobSpec, offer: OfferMessage): boolean {
  if (offer.request !== undefined && offer.request !== requestOf(spec).message.id) return false;
  return hasAttributes(offer, spec.constraints);
}

/** The first free ports of an offer; null if there are fewer. */
function portsIn(offered: Resources, count: number): number[] | null {
  const found: number[] = [];
  for (const { descriptor, ranges: pairs } of offered.lots) {
    if (descriptor.name !== 'ports') continue;
    for (let i = 0; i < pairs.length; i += 2) {
      for (let port = pairs[i]!; port <= pairs[i + 1]! && found.length < count; port++) found.push(port);
    }
  }
  return found.length < count ? null : found;
}

export interface Share {
  readonly resources: Resources;
  readonly ports: readonly number[];
}

/** Takes what an instance needs from offered resources; null if it does not fit. */
export function takeFor(spec: JobSpec, needs: Resources, offered: Resources): Share | null {
  const { ports: names = [] } = spec;
  const ports = names.length === 0 ? [] : portsIn(offered, names.length);
  if (ports === null) return null;
  const wanted = ports.length === 0 ? needs : needs.plus(Resources.of([ranges('ports', ports.map((p) => [p, p]))]));
  const resources = takeForTask(offered, wanted);
  return resources === null ? null : { resources, ports };
}
