/** A master whose registry was lost or restored knows nothing of the instances on machines that have yet to report. */
import type { ListedService } from '../../../../protocol/job-responses.js';

type Services = readonly ListedService[];

/** The instances of `former` about which the master has had no word: it lists no such index, and awaits their host. */
export function unreportedIn(former: Services, listed: Services, reportedHosts: readonly string[]): Services {
  const hosts = new Set(reportedHosts);
  const indices = new Map(listed.map(({ name, instances }) => [name, new Set(instances.map(({ index }) => index))]));

  return former.flatMap((service) => {
    const known = indices.get(service.name);
    const instances = service.instances.filter(({ index, hostname }) => !hosts.has(hostname) && !known?.has(index));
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
