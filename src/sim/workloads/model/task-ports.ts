/** The ports of an offer, for simulated frameworks whose tasks each take a random one. */
import type { Random } from '../../../base/random.js';
import type { Resource } from '../../../protocol/messages/common.js';
import type { OfferMessage } from '../../../protocol/messages/offer.js';

interface PortRange {
  /** The offered resource, whose reservation a task must repeat. */
  readonly resource: Resource;
  readonly begin: number;
  readonly end: number;
}

export function portsOf({ resources }: OfferMessage): PortRange[] {
  const offered = resources.filter(({ name }) => name === 'ports');
  return offered.flatMap((resource) => (resource.ranges ?? []).map(({ begin, end }) => ({ resource, begin, end })));
}

export function countPorts(ports: readonly PortRange[]): number {
  return ports.reduce((sum, { begin, end }) => sum + end - begin + 1, 0);
}

/** Removes a random port, and returns it as a resource. REQUIRES: there is one. */
export function takePort(ports: PortRange[], random: Random): Resource {
  const at = random.whole(0, ports.length - 1);
  const { resource, begin, end } = ports[at]!;
  const port = random.whole(begin, end);

  const rests = [
    { resource, begin, end: port - 1 },
    { resource, begin: port + 1, end },
  ];
  ports.splice(at, 1, ...rests.filter((rest) => rest.begin <= rest.end));
  return { ...resource, ranges: [{ begin: port, end: port }] };
}
