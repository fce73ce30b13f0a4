/**
 * Short names for objects of a master: agents and offers without the master id (S0, O12), frameworks by their own
 * names, numbered if they are not unique. An id keeps its name after the object is gone.
 */
import type { LinkId } from '../../base/core.js';
import type { MasterState } from '../../master/core/state.js';
import type { Names } from '../scenarios/names.js';
import type { Step } from './journal-replay.js';

export interface MasterNames extends Names {
  /** Name of the peer of a connection; null: it has not registered yet. */
  link(link: LinkId): string | null;
  /** Learns the peers of the connections in a step. Call it after every step: closed connections have no peer. */
  follow(step: Step): void;
}

const tail = (id: string): string => id.replace(/^.*-([SO]?\d+)$/, '$1');

export function createMasterNames(state: MasterState): MasterNames {
  const names = new Map<string, string>();
  const taken = new Set<string>();
  const links = new Map<LinkId, string>();
  const learn = (id: string | null | undefined, name: string): void => {
    if (id === undefined || id === null || names.has(id)) return;
    const plain = name.replace(/[^\w.-]+/g, '-').replace(/^-+|-+$/g, '') || 'framework';
    let free = plain;
    for (let n = 2; taken.has(free); n++) free = `${plain}-${n}`;
    taken.add(free);
    names.set(id, free);
  };
  const framework = (id: string | undefined): string => {
    if (id === undefined) return '?';
    const known = state.frameworks.get(id as never) ?? state.completedFrameworks.get(id as never);
    if (known !== undefined) learn(id, known.info.name);
    return names.get(id) ?? id;
  };
  const agent = (id: string | undefined): string => (id === undefined ? '?' : tail(id));
  /** A peer is named by the step that registers it. Looking at all connections would take longer than the replay. */
  const learnLink = (link: LinkId): void => {
    const owner = links.has(link) ? null : (state.links.get(link)?.owner ?? null);
    if (owner !== null) links.set(link, owner.type === 'agent' ? agent(owner.agent.id) : framework(owner.framework.id));
  };
  return {
    agent,
    framework,
    offer: tail,
    learn,
    link: (link) => links.get(link) ?? null,
    follow({ event, effects }) {
      if ('link' in event) learnLink(event.link);
      for (const effect of effects) if ('link' in effect) learnLink(effect.link);
    },
  };
}
