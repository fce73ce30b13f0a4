/**
 * The description of a task, and what it needs of a cluster: its request in a stated demand, and its share of an offer.
 * Every scheduler of mete uses these functions, task-info.ts and outcome.ts, and adds only its policy.
 */
import { cached } from '../../../base/cached.js';
import { parseDuration } from '../../../base/duration.js';
import { RecentMap } from '../../../base/recent-map.js';
import type { CommandInfo } from '../../../protocol/messages/common.js';
import type { NetworkInfos } from '../../../protocol/messages/container.js';
import { DEFAULT_MEM_MB } from '../../../protocol/messages/default-mem-label.js';
import type { DemandRequestMessage } from '../../../protocol/messages/demand.js';
import type { TaskSpec } from '../../../protocol/messages/task-spec.js';
import { ranges } from '../../../resources/lot.js';
import { quantitiesToRecord } from '../../../resources/quantities.js';
import { Resources } from '../../../resources/resources.js';
import { amountsFor, isPlain, takeForTask } from '../../../resources/task-resources.js';
import { type AgentFacts, hasAttributes, requiring } from './attributes.js';

/** Immutable, since results are cached by template. REQUIRES: `taskFault` finds nothing in the fields of its spec. */
export interface TaskTemplate extends TaskSpec {
  /** Instead of `resources`: they may be reserved or revocable, volumes, or given ports. */
  readonly exactResources?: Resources;
  /** Instead of `command` and `args`: arguments for the agent's own `mete`. */
  readonly meteArguments?: readonly string[];
  /** Lines for the shell that run before the command, in its working directory (prelude.ts). */
  readonly setup?: readonly string[];
  /** Files that the agent downloads, besides `files`. */
  readonly uris?: NonNullable<CommandInfo['uris']>;
  /** The networks of its container; absent: that of the agent. */
  readonly networkInfos?: NetworkInfos;
  /** The user has not stated its `mem`. */
  readonly hasDefaultMem?: boolean;
  /** HEALTHCHECK of the image does not apply. */
  readonly ignoresImageHealthCheck?: boolean;
  /** The scheduler has added all its ports, so none of them is in `PORT`. */
  readonly hasOnlyAddedPorts?: boolean;
}

/** What a task takes from an offer. */
export interface Share {
  readonly resources: Resources;
  /** The numbers of the template's `ports`, in their order. */
  readonly ports: readonly number[];
}

export const DEFAULT_RESOURCES = { cpus: 1, mem: DEFAULT_MEM_MB } as const;

/** REQUIRES: the text is a duration. */
export function msOf(duration: string): number {
  return parseDuration(duration)!;
}

export function roleOf({ role = '*' }: TaskSpec): string {
  return role;
}

/** The run time after which the executor ends the task; null without a limit. */
export function timeLimitMsOf({ timeout, duration }: TaskSpec): number | null {
  const limits = [timeout, duration].filter((limit) => limit !== undefined);
  return limits.length === 0 ? null : Math.min(...limits.map(msOf));
}

/** Jobs have few different sizes. Equal ones share a `Resources`, and with it the cached sums and messages. */
const recentNeeds = new RecentMap<string, Resources>(64);

/** The resources of a task, without its named ports. Throws MeteError for invalid amounts. */
export const needsOf = cached(({ exactResources, resources = {} }: TaskTemplate): Resources => {
  if (exactResources !== undefined) return exactResources;

  const key = JSON.stringify(resources);
  const known = recentNeeds.get(key);
  if (known !== undefined) return known;

  const amounts = Object.entries<number>(Object.assign({}, DEFAULT_RESOURCES, resources));
  const needs = Resources.fromScalars(Object.fromEntries(amounts.filter(([, amount]) => amount !== 0)));
  recentNeeds.set(key, needs);
  return needs;
});

/**
 * The request for one task; `besides` is needed with it, such as the resources of an executor. Null if no offer for a
 * request would contain what the task needs: volumes, revocable resources, or nothing.
 */
export function requestOf(template: TaskTemplate, besides?: Resources): DemandRequestMessage | null {
  const { ports = [], priority = 0, duration } = template;
  const needs = besides === undefined ? needsOf(template) : needsOf(template).plus(besides);
  if ((needs.isEmpty && ports.length === 0) || !needs.lots.every(isPlain)) return null;
  const resources = quantitiesToRecord(amountsFor(needs));
  if (ports.length > 0) resources['ports'] = (resources['ports'] ?? 0) + ports.length;

  const request: DemandRequestMessage = { resources };
  const { constraints } = requiring(template);
  if (constraints !== undefined) request.constraints = constraints;
  if (priority !== 0) request.priority = priority;
  if (duration !== undefined) request.durationMs = msOf(duration);
  return request;
}

/** Whether the task may run on the agent of an offer. */
export function mayRunOn(template: TaskTemplate, offer: AgentFacts): boolean {
  return hasAttributes(offer, template);
}

export interface PortChoice {
  /** The numbers that some ports must have, by name. */
  readonly fixed?: Readonly<Record<string, number>> | undefined;
  /** The others get the first free numbers above this one, and then the lowest. */
  readonly above?: number;
}

/** The ports of an offer for these names; null if it lacks some. Whether it has the fixed ones is not checked. */
function portsIn(offered: Resources, names: readonly string[], { fixed = {}, above = 0 }: PortChoice): number[] | null {
  const given = new Map(Object.entries(fixed));
  const reserved = new Set(given.values());
  const count = names.length - given.size;
  const found: number[] = [];
  for (const [least, most] of [
    [above + 1, Infinity],
    [0, above],
  ] as const) {
    for (const { descriptor, ranges: pairs } of offered.lots) {
      if (descriptor.name !== 'ports') continue;
      for (let i = 0; i < pairs.length; i += 2) {
        const last = Math.min(pairs[i + 1]!, most);
        for (let port = Math.max(pairs[i]!, least); port <= last && found.length < count; port++) {
          if (!reserved.has(port)) found.push(port);
        }
      }
    }
  }
  return found.length < count ? null : names.map((name) => given.get(name) ?? found.shift()!);
}

/** What a task takes from offered resources; null if it does not fit. */
export function shareOf(template: TaskTemplate, offered: Resources, choice: PortChoice = {}): Share | null {
  const { ports: names = [] } = template;
  const ports = names.length === 0 ? [] : portsIn(offered, names, choice);
  if (ports === null) return null;
  const needs = needsOf(template);
  const wanted =
    ports.length === 0
      ? needs
      : needs.plus(
          Resources.of([
            ranges(
              'ports',
              ports.map((p) => [p, p]),
            ),
          ]),
        );
  const resources = takeForTask(offered, wanted);
  return resources === null ? null : { resources, ports };
}

/** How many tasks fit into offered resources; Infinity if they need nothing. REQUIRES: it needs only plain amounts. */
export function countFitting(template: TaskTemplate, offered: Resources): number {
  const free = amountsFor(offered);
  let count = Infinity;
  for (const [name, amount] of amountsFor(needsOf(template))) {
    count = Math.min(count, Math.floor((free.get(name) ?? 0) / amount));
  }
  return count;
}
