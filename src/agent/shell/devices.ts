/** What the devices of an agent add to its resources and attributes, and the check whether they still work. */
import { startTimer } from '../../base/long-timer.js';
import type { AgentInfo } from '../../protocol/messages/framework.js';
import type { Attribute } from '../../resources/attributes.js';
import { type Device, modelKey, modelsText } from '../../resources/devices.js';
import { withAtMost } from '../../resources/limit-scalar.js';
import { Resources } from '../../resources/resources.js';
import type { CoreAccess } from './core-access.js';

export interface AgentDevices {
  readonly all: readonly Device[];
  /** `recheck` gives the same devices in their current state. Absent: they never change. */
  readonly check?: { readonly recheck: () => Promise<readonly Device[]>; readonly intervalMs: number } | undefined;
}

function offeredByResource(all: readonly Device[]): [resource: string, devices: Device[]][] {
  return [...new Set(all.map(({ resource }) => resource))].map((name) => [
    name,
    all.filter(({ resource, isWithheld }) => resource === name && isWithheld !== true),
  ]);
}

/** Resources with as many of each kind as there are devices. Lost ones count, since they may return. */
export function withDevices(resources: Resources, all: readonly Device[]): Resources {
  let total = resources;
  for (const [name, { length }] of offeredByResource(all)) {
    const isMissing = total.get(name) === 0 && length > 0;
    total = isMissing ? total.plus(Resources.fromScalars({ [name]: length })) : withAtMost(total, name, length);
  }
  return total;
}

export function modelAttributes(all: readonly Device[]): Attribute[] {
  return offeredByResource(all).flatMap(([resource, devices]): Attribute[] => {
    const text = modelsText(devices);
    return text === '' ? [] : [{ name: modelKey(resource), type: 'TEXT', text }];
  });
}

/**
 * The description of an agent with the devices of its former run. Devices come and go without a change of the settings,
 * so they do not count as a reconfiguration. Neither do those that a former release did not find.
 */
export function withFormerDevices(now: AgentInfo, former: AgentInfo, all: readonly Device[]): AgentInfo {
  const { resources = [], attributes = [] } = former;
  const hadModels = resources.filter((resource) => attributes.some(({ name }) => name === modelKey(resource.name)));
  const kinds = new Set([...all.map(({ resource }) => resource), ...hadModels.map(({ name }) => name)]);
  const names = new Set([...kinds].flatMap((kind) => [kind, modelKey(kind)]));
  const merged = <T extends { readonly name: string }>(own: readonly T[] = [], before: readonly T[]): T[] => [
    ...own.filter(({ name }) => !names.has(name)),
    ...before.filter(({ name }) => names.has(name)),
  ];
  return { ...now, resources: merged(now.resources, resources), attributes: merged(now.attributes, attributes) };
}

/** Checks the devices periodically; returns a function that stops it. */
export function watchDevices(check: AgentDevices['check'], { push, now, warn }: CoreAccess): () => void {
  if (check === undefined) return () => undefined;
  let isStopped = false;
  const run = async (): Promise<void> => {
    try {
      const devices = await check.recheck();
      if (!isStopped) push({ type: 'DevicesChecked', at: now(), devices });
    } catch (error) {
      warn('failed to check the devices', error as Error);
    }
    if (!isStopped) timer = startTimer(() => void run(), check.intervalMs).unref();
  };
  let timer = startTimer(() => void run(), check.intervalMs).unref();
  return () => {
    isStopped = true;
    clearTimeout(timer);
  };
}
