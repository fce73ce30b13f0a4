/** A master whose registry was lost or restored knows nothing of the instances on agents that have yet to report. */
import type { ListedService, ServiceInstance } from '../../../../protocol/job-responses.js';

type Services = readonly ListedService[];

function addressesOf({ hostname, ports }: ServiceInstance): string[] {
  return Object.values(ports).map((port) => `${hostname}:${port}`);
}

/** The instances of `former` whose agent the master awaits, unless it lists another with their index or address. */
export function unreportedIn(former: Services, listed: Services, reportedAgents: readonly string[]): Services {
  const agents = new Set(reportedAgents);
  const indices = new Map(listed.map(({ name, instances }) => [name, new Set(instances.map(({ index }) => index))]));
  const taken = new Set(listed.flatMap(({ instances }) => instances.flatMap(addressesOf)));
  const isAwaited = (instance: ServiceInstance): boolean =>
    !agents.has(instance.agent_id ?? '') && !addressesOf(instance).some((address) => taken.has(address));

  return former.flatMap((service) => {
    const known = indices.get(service.name);
    const instances = service.instances.filter((instance) => isAwaited(instance) && !known?.has(instance.index));
    return instances.length === 0 ? [] : [{ ...service, instances }];
  });
}

export function withUnreported(listed: Services, unreported: Services): Services {
  const services = new Map(listed.map((service) => [service.name, service]));
  for (const kept of unreported) {
    const own = services.get(kept.name);
    const instances = [...(own?.instances ?? []), ...kept.instances].sort((a, b) => a.index - b.index);
    services.set(kept.name, { ...(own ?? kept), instances });
  }
  return [...services.values()];
}
