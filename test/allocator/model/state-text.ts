/**
 * The visible state of an allocator as lines of text. Equal texts mean equal visible states. Lists without a defined
 * order (allocations of an agent, frameworks of a role) are sorted.
 */
import type { Quantities } from '../../../src/resources/quantities.js';
import type { Lot } from '../../../src/resources/lot.js';
import type { Resources } from '../../../src/resources/resources.js';
import type { Offered, Subject } from './subject.js';

/** Durations of runs and the event queue exist only in the product. */
const NOT_COMPARED = /\/(allocation_run_(ms|latency_ms)|event_queue_dispatches)/;

/** Most resources are the same after the next call. */
const known = new WeakMap<Resources, string>();

/** The exact identity and amount of every lot. */
export function exact(resources: Resources): string {
  let text = known.get(resources);
  if (text === undefined) {
    text = resources.isEmpty ? '{}' : resources.lots.map(lotText).join(' + ');
    known.set(resources, text);
  }
  return text;
}

function lotText({ descriptor, amountMilli, ranges, items, copies }: Lot): string {
  const amount = descriptor.type === 'SCALAR' ? amountMilli : descriptor.type === 'SET' ? items.join() : ranges.join();
  return `${descriptor.key.replaceAll('\0', ' ')} ${amount}${copies === 1 ? '' : ` x${copies}`}`;
}

function quantitiesText(quantities: Quantities): string {
  return [...quantities]
    .map(([name, amount]) => `${name}=${amount}`)
    .sort()
    .join();
}

/** Offers and inverse offers, in their order. */
export function offeredText({ offers, inverseOffers }: Offered): string[] {
  return [
    ...offers.map((offer) => {
      const plan = JSON.stringify(offer.unavailability);
      const to = `${offer.frameworkId} as ${offer.role}`;
      const gang = offer.gang === undefined ? '' : ` gang ${offer.gang}`;
      return `offer to ${to} on ${offer.agentId}: ${exact(offer.resources)} ${plan}${gang}`;
    }),
    ...inverseOffers.map(({ frameworkId, agentId, unavailability }) => {
      return `inverse offer to ${frameworkId} for ${agentId}: ${JSON.stringify(unavailability)}`;
    }),
  ];
}

export interface StateTextOptions {
  /** Only a DRF role sorter has shares. */
  readonly shares: boolean;
}

/** The whole visible state. */
export function stateText(subject: Subject, { shares }: StateTextOptions): string[] {
  const { agents, frameworks, roles } = subject.list();
  const metrics = Object.entries(subject.metrics()).filter(([name]) => !NOT_COMPARED.test(name));
  return [
    ...agents.flatMap((id) => agentLines(subject, id)),
    ...frameworks.map((id) => frameworkLine(subject, id)),
    ...[...roles].sort().map((role) => roleLine(subject, role, shares)),
    ...metrics.map(([name, value]) => `${name} ${value}`).sort(),
    ...statusLines(subject),
    `next deadline ${subject.nextDeadlineMs()}`,
  ];
}

function statusLines(subject: Subject): string[] {
  const statuses = Object.entries(subject.inverseOfferStatuses());
  return statuses.map(([agent, own]) => `answers on ${agent} ${JSON.stringify(Object.entries(own).sort())}`).sort();
}

function agentLines(subject: Subject, id: string): string[] {
  const { hostname, active, total, available, held, unavailability } = subject.agent(id);
  const holders = held.map(({ frameworkId, role, resources }) => `${id} ${frameworkId} ${role}: ${exact(resources)}`);
  return [
    `agent ${id} ${hostname} ${active ? 'active' : 'inactive'} ${JSON.stringify(unavailability)}`,
    `${id} total: ${exact(total)}`,
    `${id} available: ${exact(available)}`,
    ...holders.sort(),
  ];
}

function frameworkLine(subject: Subject, id: string): string {
  const { active, roles, suppressedRoles, demand } = subject.framework(id);
  const lists = `${[...roles].sort().join()} suppressed: ${[...suppressedRoles].sort().join()}`;
  const wanted = [...demand].map(([role, requests]) => `${role}: ${requests.map((one) => one.wanted).join()}`);
  return `framework ${id} ${active ? 'active' : 'inactive'} ${lists} wants ${wanted.sort().join(' ')}`;
}

function roleLine(subject: Subject, name: string, shares: boolean): string {
  const { weight, guarantees, limits, reserved, share, usage, grants, frameworks } = subject.role(name);
  const quota = `guarantees ${quantitiesText(guarantees)} limits ${quantitiesText(limits)}`;
  const order = `${shares ? `share ${share} usage ${usage} ` : ''}grants ${grants}`;
  const books = `reserved ${quantitiesText(reserved)} ${order} ${[...frameworks].sort().join()}`;
  return `role ${name} weight ${weight} ${quota} ${books}`;
}

/** The differences between two lists of lines, marked by side; empty if they are equal. */
export function difference(expected: readonly string[], seen: readonly string[]): string[] {
  if (expected.length === seen.length && expected.every((line, i) => line === seen[i])) return [];
  const missing = expected.filter((line) => !seen.includes(line)).map((line) => `  - ${line}`);
  const extra = seen.filter((line) => !expected.includes(line)).map((line) => `  + ${line}`);
  if (missing.length + extra.length > 0) return [...missing, ...extra];
  return ['  the order differs:', ...expected.map((line) => `  - ${line}`), ...seen.map((line) => `  + ${line}`)];
}
