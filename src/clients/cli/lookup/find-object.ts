/**
 * Finds a task, framework, agent or role from what a user typed: its id, or its name. The name of an agent is its
 * hostname. `FRAMEWORK/TASK` selects a task of one framework. Commands that only read accept any part of an id that
 * no other object has; commands that change something do not guess.
 */
import { isIP } from 'node:net';
import { invalid, MeteError } from '../../../base/errors.js';
import { hostPort } from '../../../base/host-port.js';
import { workNameOf } from '../../../protocol/messages/command-framework.js';
import type { MasterClient } from '../master-client.js';
import { qualifiedId } from '../../columns/ids.js';
import { ageText } from '../object-text.js';
import { printableCell } from '../table.js';
import { missingTasks } from '../tasks/task-table.js';
import { listObjects } from './list-objects.js';
import type { ClusterObject, ObjectKind } from './records.js';

/** Number of candidates in an error message. */
const MAX_CANDIDATES = 10;

/** A shorter text would be part of an id by chance. */
const MIN_PART = 4;

/** The command that lists the objects of a kind. */
const LISTED_BY: Readonly<Record<ObjectKind, string>> = {
  task: 'mete tasks',
  framework: 'mete frameworks',
  agent: 'mete agents',
  role: 'mete roles',
};

const UUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}(?=-|$)/;

/**
 * Whether the id of an object is the text and generated characters: S12 and 0007-driver after the id of their master,
 * or 3fb3a91d for a UUID. In payments-prod both words have a meaning, so payments is another task.
 */
function isShortIdOf({ kind, id }: ClusterObject, text: string): boolean {
  // The master generates these ids.
  if (kind === 'agent' || kind === 'framework') return id.endsWith(`-${text}`);
  const uuid = UUID.exec(id)?.[0];
  if (uuid === undefined) return false;
  return id === `${uuid}-${text}` || (/^[0-9a-f]{8}(?:-|$)/.test(text) && id.startsWith(`${text}-`));
}

/** Whether the text is the hostname of an agent, its first label, or `host:port` as in `mete agents`. */
function isHostOf(object: ClusterObject, text: string): boolean {
  if (object.kind !== 'agent') return false;
  const host = object.name.toLowerCase();
  const label = isIP(host) > 0 ? host : host.replace(/\..*$/, '');
  return [host, label, hostPort(host, object.record.port)].includes(text.toLowerCase());
}

/** Whether a user gave the text as the name of a job or command: `mete run --name TEXT`. Its tasks may still wait. */
function isJobOf(object: ClusterObject, text: string): boolean {
  return object.kind === 'framework' && (object.name === `mete ${text}` || workNameOf(object.record) === text);
}

/** The quality of a match; the lowest wins. Infinity: no match. */
function rankOf(object: ClusterObject, { text, isTarget }: Search): number {
  const { id, name } = object;
  if (id === text) return 0;
  if (name === text || qualifiedId(id) === text) return 1;
  if (isHostOf(object, text) || isJobOf(object, text)) return 2;
  if (isTarget) return isShortIdOf(object, text) ? 2 : Infinity;
  // The last part of an id: S1 is the agent …-S1, not …-S10.
  if (id.endsWith(`-${text}`)) return 2;
  // sweep.14 is another index than sweep.140.
  if (/\.\d+$/.test(text) && /\.\d+$/.test(name)) return Infinity;
  if (text.length >= MIN_PART) return id.includes(text) ? 3 : Infinity;

  // A short text must begin a word, and not the generated end of an instance's id. Leading zeros do not count.
  const wordsOf = (whole: string): string => `-${whole}`.replace(/[^\p{L}\p{N}]+/gu, '-').replace(/-0+(?=\d)/g, '-');
  return wordsOf(id.startsWith(`${name}.`) ? name : id).includes(wordsOf(text)) ? 3 : Infinity;
}

/** The best matches; only the active one if there is exactly one. */
function bestMatches(objects: readonly ClusterObject[], search: Search): readonly ClusterObject[] {
  const ranks = objects.map((object) => rankOf(object, search));
  const best = ranks.reduce((least, rank) => Math.min(least, rank), Infinity);
  if (best === Infinity) return [];

  const all = objects.filter((_, i) => ranks[i] === best);
  if (search.isFinal === true) return all;

  // A machine that has come back with a new id leaves an absent agent of the same name.
  const present = all.filter((one) => one.kind !== 'agent' || one.record.absence === undefined);
  const matches = present.length > 0 ? present : all;
  const active = matches.filter(({ isActive }) => isActive);
  // A task takes precedence over a framework of the same name.
  const isOneKind = !search.isTarget || new Set(matches.map(({ kind }) => kind)).size === 1;
  return active.length === 1 && isOneKind ? active : matches;
}

/** `task, framework or agent` */
function fieldOf(kinds: readonly ObjectKind[]): string {
  return kinds.join(', ').replace(/, (\w+)$/, ' or $1');
}

/** `task F/T (name, TASK_FAILED 3m ago)` */
function describe(object: ClusterObject): string {
  const { kind, id, name } = object;
  const about = name === id ? [] : [name];
  if (kind === 'task') {
    const at = object.record.statuses.at(-1)?.timestamp;
    about.push(`${object.record.state}${at === undefined ? '' : ` ${ageText(at)} ago`}`);
  }
  if (kind !== 'task' && !object.isActive) about.push('not active');
  const path = kind === 'task' ? `${object.record.framework_id}/${id}` : id;
  return printableCell(`${kind} ${path}${about.length === 0 ? '' : ` (${about.join(', ')})`}`);
}

function printCandidates(objects: readonly ClusterObject[], hidden = 0): string {
  const lines = objects.slice(0, MAX_CANDIDATES).map((object) => `\n  ${describe(object)}`);
  const more = objects.length + hidden - lines.length;
  return `${lines.join('')}${more > 0 ? `\n  and ${more} more` : ''}`;
}

function isRunOf({ kind, id, name }: ClusterObject, text: string): boolean {
  return kind === 'task' && (id === text || name === text);
}

/** The task that started last; active ones come first. */
function newestOf(objects: readonly ClusterObject[]): ClusterObject {
  const startOf = (object: ClusterObject): number => {
    return object.kind === 'task' ? (object.record.statuses[0]?.timestamp ?? Infinity) : 0;
  };
  const active = objects.filter(({ isActive }) => isActive);
  return (active.length > 0 ? active : objects).reduce((a, b) => (startOf(b) > startOf(a) ? b : a));
}

interface Search {
  readonly request: MasterClient;
  readonly kinds: readonly ObjectKind[];
  readonly text: string;
  /** The command changes the object. */
  readonly isTarget: boolean;
  /** The change cannot be undone, so no match is preferred to another. */
  readonly isFinal?: boolean;
  /** Takes the newest of several objects with the same id or name, and is called with their number. */
  readonly onSeveral?: ((runs: number, newest: string) => void) | undefined;
  /** Searches only the tasks of this framework. */
  readonly frameworkId?: string;
}

/** The only match; null without a match. Throws MeteError. */
async function findOnly(search: Search): Promise<ClusterObject | null> {
  const { request, kinds, text, frameworkId } = search;
  const { objects, hidden, namesakes } = await listObjects(request, kinds, text, frameworkId);
  const matches = bestMatches(objects, search);
  const [found] = matches;
  if (found === undefined) return null;
  // A complete id or name wins over tasks that only contain the text.
  const others = found.id === text ? 0 : found.name === text ? namesakes : hidden;
  if (matches.length === 1 && others === 0) return found;
  if (search.onSeveral !== undefined && matches.every((one) => isRunOf(one, text))) {
    const newest = newestOf(matches);
    search.onSeveral(matches.length + others, describe(newest));
    return newest;
  }
  const isId = matches.every(({ id }) => id === found.id);
  const hint = `${isId ? 'select one' : 'give more of the id'}:${printCandidates(matches, others)}`;
  throw invalid(fieldOf(kinds), text, 'it is ambiguous', hint);
}

async function notFound(search: Search): Promise<MeteError> {
  const { request, kinds, text, isTarget } = search;
  const { objects } = await listObjects(request, kinds, text);
  const words = text.toLowerCase();
  const similar = objects.filter(({ id, name }) => `${id}\n${name}`.toLowerCase().includes(words));
  const lists = kinds.map((kind) => LISTED_BY[kind]).join(', ');
  const hint = similar.length === 0 ? `see ${lists}` : `did you mean:${printCandidates(similar)}`;
  const awaited = kinds.includes('task') ? await missingTasks(request) : null;
  const unknown = awaited === null ? 'no id or name matches' : `no id or name matches, but ${awaited}`;
  const reason = isTarget && similar.length > 0 ? 'it is not a complete id or name' : unknown;
  return new MeteError('NOT_FOUND', { field: fieldOf(kinds), value: text, reason, hint });
}

async function find(search: Search): Promise<ClusterObject> {
  const { kinds, text } = search;
  if (text === '') {
    const hint = 'give an id or a name';
    throw new MeteError('INVALID_ARGUMENT', { field: fieldOf(kinds), value: text, reason: 'it is empty', hint });
  }
  const found = (await findOnly(search)) ?? (await findInFramework(search));
  if (found === null) throw await notFound(search);
  return found;
}

/** The task of `FRAMEWORK/TASK`; ids contain no slash. */
async function findInFramework(search: Search): Promise<ClusterObject | null> {
  const { kinds, text } = search;
  const at = text.indexOf('/');
  if (!kinds.includes('task') || at < 1 || at === text.length - 1) return null;
  const framework = await findOnly({ ...search, kinds: ['framework'], text: text.slice(0, at) });
  if (framework === null) return null;
  return findOnly({ ...search, kinds: ['task'], text: text.slice(at + 1), frameworkId: framework.id });
}

/**
 * The object of one of these kinds with this id, part of an id, or name, for commands that only read. An active one is
 * preferred to others.
 *
 * Throws MeteError: NOT_FOUND with a hint; INVALID_ARGUMENT with the candidates if several match; errors of the client.
 */
export async function findObject<K extends ObjectKind>(
  request: MasterClient,
  kinds: readonly K[],
  text: string,
): Promise<ClusterObject<K>> {
  return (await find({ request, kinds, text, isTarget: false })) as ClusterObject<K>;
}

/** As `findObject`; of several runs of a task it takes the newest, and calls `onSeveral` with their number. */
export async function findLatest<K extends ObjectKind>(
  request: MasterClient,
  kinds: readonly K[],
  text: string,
  onSeveral: (runs: number, newest: string) => void,
): Promise<ClusterObject<K>> {
  return (await find({ request, kinds, text, isTarget: false, onSeveral })) as ClusterObject<K>;
}

/**
 * As `findObject`, for commands that change the object or run something in it: a part of an id is enough only if the
 * rest of the id was generated (`S12`, `0007-driver`).
 */
export async function findTarget<K extends ObjectKind>(
  request: MasterClient,
  kinds: readonly K[],
  text: string,
): Promise<ClusterObject<K>> {
  return (await find({ request, kinds, text, isTarget: true })) as ClusterObject<K>;
}

/** As `findTarget`, for an agent that is to be given up. */
export async function findAgentToGiveUp(request: MasterClient, text: string): Promise<ClusterObject<'agent'>> {
  return (await find({ request, kinds: ['agent'], text, isTarget: true, isFinal: true })) as ClusterObject<'agent'>;
}

/** As `findTarget`, for a change that the agent itself must make. Throws MeteError UNAVAILABLE if it is absent. */
export async function findRegisteredAgent(request: MasterClient, text: string): Promise<ClusterObject<'agent'>> {
  const agent = await findTarget(request, ['agent'], text);
  const { absence } = agent.record;
  if (absence === undefined) return agent;

  const hint = 'try again when it is back; mete agents shows its state';
  throw new MeteError('UNAVAILABLE', { field: 'agent', value: text, reason: `it is ${absence}`, hint });
}

/** A client that sends each GET request only once. */
export function readingOnce(request: MasterClient): MasterClient {
  const responses = new Map<string, Promise<unknown>>();
  return (path) => {
    const response = responses.get(path) ?? request(path);
    responses.set(path, response);
    return response;
  };
}

/** As `findTarget` for each text. Reads each list of the master once, since clusters have thousands of agents. */
export async function findTargets<K extends ObjectKind>(
  request: MasterClient,
  kinds: readonly K[],
  texts: readonly string[],
): Promise<ClusterObject<K>[]> {
  const readOnce = readingOnce(request);
  const found: ClusterObject<K>[] = [];
  for (const text of texts) found.push(await findTarget(readOnce, kinds, text));
  return found;
}
