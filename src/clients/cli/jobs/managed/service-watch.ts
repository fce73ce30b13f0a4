/** Follows the addresses of services across failovers of the master. */
import { lookup } from 'node:dns/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { createBackoff } from '../../../../base/backoff.js';
import { timerMs } from '../../../../base/duration.js';
import { MeteError } from '../../../../base/errors.js';
import type { ListedService } from '../../../../protocol/job-responses.js';
import type { MasterClient } from '../../master-client.js';
import type { Addresses } from './balancer-formats.js';
import { unreportedIn, withUnreported } from './unreported.js';

export type Services = readonly ListedService[];

/** The lines of a stream; heartbeats are empty. */
async function* linesOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  const decoder = new TextDecoder();
  let rest = '';
  for await (const chunk of chunks) {
    const lines = decoder.decode(chunk, { stream: true }).split('\n');
    lines[0] = rest + lines[0]!;
    rest = lines.pop()!;
    yield* lines;
  }
}

function servicesIn(response: unknown): Services {
  return (response as { readonly services?: Services }).services ?? [response as ListedService];
}

function pathOf(name: string | undefined): string {
  return name === undefined ? '/services' : `/services/${encodeURIComponent(name)}`;
}

export async function readServices(request: MasterClient, name: string | undefined): Promise<Services> {
  return servicesIn(await request(pathOf(name)));
}

/** Other tasks may get the ports of a deleted service. Its backend stays, since the configuration refers to it. */
function withoutInstances(services: Services): Services {
  return services.map((service) => ({ ...service, instances: [] }));
}

export interface ServiceWatch {
  readonly name: string | undefined;
  readonly onList: (services: Services) => void;
  readonly say: (text: string) => void;
  /** It must also end the requests of the client. */
  readonly signal: AbortSignal;
}

/** Reconnects for ever. Throws the signal's reason, or MeteError for a rejected first request or a revoked user. */
export async function watchServices(request: MasterClient, watch: ServiceWatch): Promise<never> {
  const { name, onList, say, signal } = watch;
  const backoff = createBackoff(100, 1_000);
  let list = null as Services | null;
  let failure = '';
  const read = async (chunks: AsyncIterable<Uint8Array>): Promise<void> => {
    let unreported = list ?? [];
    for await (const line of linesOf(chunks)) {
      if (line === '') continue;
      if (failure !== '') say('connected to the master');
      failure = '';

      const response = JSON.parse(line) as { readonly reported_agents?: readonly string[] };
      const listed = servicesIn(response);
      const agents = response.reported_agents;
      unreported = agents === undefined ? [] : unreportedIn(unreported, listed, agents);

      const all = withUnreported(listed, unreported);
      list = name !== undefined && all.length === 0 ? withoutInstances(list ?? []) : all;
      backoff.reset();
      onList(list);
    }
  };
  for (;;) {
    try {
      await request(`${pathOf(name)}?${list === null ? '' : 'resume&'}watch`, undefined, read);
    } catch (error) {
      if (!(error instanceof MeteError) || (error.code !== 'UNAVAILABLE' && list === null)) throw error;
      if (error.facts.isRevoked === true) throw error;

      const isDeleted = name !== undefined && error.code === 'NOT_FOUND' && failure !== error.code;
      if (isDeleted && list !== null) {
        list = withoutInstances(list);
        onList(list);
      }
      if (failure !== error.code) say(`${error.reason}; retrying`);
      failure = error.code;
    }
    await sleep(timerMs(backoff.next()), undefined, { signal });
  }
}

/** IPv4 first: many servers listen only there. */
async function addressOf(hostname: string): Promise<string | undefined> {
  const found = hostname === '' ? [] : await lookup(hostname, { all: true }).catch(() => []);
  return (found.find(({ family }) => family === 4) ?? found[0])?.address;
}

/**
 * Load balancers get no hostnames: one that they cannot resolve would make them reject the whole file. A name is
 * resolved when an instance on its host appears; if that fails, its former address stays.
 */
export function createResolver(): (services: Services) => Promise<Addresses> {
  let known: Addresses = new Map();
  let tasks = new Set<string>();
  return async (services) => {
    const instances = services.flatMap((service) => service.instances);
    const fresh = new Set(instances.filter(({ task_id: id }) => !tasks.has(id)).map(({ hostname }) => hostname));
    const addresses = new Map<string, string>();
    await Promise.all(
      [...new Set(instances.map(({ hostname }) => hostname))].map(async (host) => {
        const address = (fresh.has(host) || !known.has(host) ? await addressOf(host) : undefined) ?? known.get(host);
        if (address !== undefined) addresses.set(host, address);
      }),
    );
    tasks = new Set(instances.map(({ task_id: id }) => id));
    known = addresses;
    return addresses;
  };
}
