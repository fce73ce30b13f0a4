/** Tasks of a framework that wait for an offer, by priority, then oldest first; equal tasks are counted, not listed. */
import { insertionPoint } from '../../../base/insertion-point.js';
import type { OfferMessage } from '../../../protocol/messages/offer.js';
import type { Resource } from '../../../protocol/messages/common.js';
import { type MilliNeeds, milliNeeds, offeredBy, roomFor, takeTask } from '../../../resources/offered.js';
import { isGang, type TaskBatch } from './workload.js';

/** Maximum number of batches considered per offer; later ones wait. */
export const MAX_BATCHES_SCANNED = 32;

export interface Waiting {
  /** Unique in the backlog. */
  readonly id: number;
  readonly batch: TaskBatch;
  readonly needs: MilliNeeds;
  readonly priority: number;
  left: number;
}

export interface Backlog {
  /** Number of waiting tasks. */
  count: number;
  waiting: Waiting[];
  lastId: number;
  /** The minimum of each resource over the first batches, cached; smaller offers are of no use. */
  minimum: MilliNeeds | null;
}

/** A task with its resources. */
export interface AssignedTask {
  readonly batch: TaskBatch;
  readonly needs: MilliNeeds;
  readonly resources: Resource[];
}

export function createBacklog(): Backlog {
  return { count: 0, waiting: [], lastId: 0, minimum: null };
}

/** The place behind all batches that have a higher priority, or the same and were not submitted later. */
function placeOf({ waiting }: Backlog, { priority = 0, atMs }: TaskBatch): number {
  return insertionPoint(waiting, (other) =>
    other.priority === priority ? other.batch.atMs <= atMs : other.priority > priority,
  );
}

/** Returns the place of the batch. */
export function addToBacklog(backlog: Backlog, batch: TaskBatch, count = batch.count): number {
  const {
    need: { cpus, mem, gpus },
    priority = 0,
  } = batch;
  const place = placeOf(backlog, batch);
  const last = backlog.waiting[place - 1];
  backlog.count += count;
  if (last?.batch === batch) {
    last.left += count;
    return place - 1;
  }
  if (place < MAX_BATCHES_SCANNED) backlog.minimum = null;
  const needs = milliNeeds(cpus, mem, gpus);
  backlog.waiting.splice(place, 0, { id: ++backlog.lastId, batch, needs, priority, left: count });
  return place;
}

/** Adds a lost task, at a time of its framework's clock, and returns its place. Tasks lost together stay one batch. */
export function addLostTask(backlog: Backlog, batch: TaskBatch, lostMs: number): number {
  const last = backlog.waiting[placeOf(backlog, batch) - 1]?.batch;
  const isSameBatch =
    last?.lostMs === lostMs &&
    last.job === batch.job &&
    last.atMs === batch.atMs &&
    last.need === batch.need &&
    last.lengthMs === batch.lengthMs;
  return addToBacklog(backlog, isSameBatch ? last : { ...batch, count: 1, lostMs }, 1);
}

function minimumNeeds(waiting: readonly Waiting[]): MilliNeeds {
  const minimum = { cpus: Infinity, mem: Infinity, gpus: Infinity };
  for (let i = 0; i < waiting.length && i < MAX_BATCHES_SCANNED; i++) {
    const { cpus, mem, gpus } = waiting[i]!.needs;
    minimum.cpus = Math.min(minimum.cpus, cpus);
    minimum.mem = Math.min(minimum.mem, mem);
    minimum.gpus = Math.min(minimum.gpus, gpus);
  }
  return minimum;
}

/**
 * Takes as many tasks as fit into an offer, at most `most`. The order is kept, but small tasks may overtake those that
 * do not fit. With `keepsGangs`, gangs wait for offers of their own.
 */
export function takeForOffer(backlog: Backlog, offer: OfferMessage, most: number, keepsGangs = false): AssignedTask[] {
  const taken: AssignedTask[] = [];
  if (backlog.count === 0) return taken;
  const offered = offeredBy(offer);
  backlog.minimum ??= minimumNeeds(backlog.waiting);
  if (roomFor(offered, backlog.minimum) < 1) return taken;
  let isEmptied = false;
  for (let i = 0; i < backlog.waiting.length && i < MAX_BATCHES_SCANNED && taken.length < most; i++) {
    const waiting = backlog.waiting[i]!;
    if (keepsGangs && isGang(waiting.batch)) continue;
    const count = Math.min(roomFor(offered, waiting.needs), waiting.left, most - taken.length);
    const { batch, needs } = waiting;
    for (let n = 0; n < count; n++) taken.push({ batch, needs, resources: takeTask(offered, needs) });
    waiting.left -= count;
    if (waiting.left === 0) isEmptied = true;
  }
  if (isEmptied) {
    const first = backlog.waiting.splice(0, MAX_BATCHES_SCANNED);
    backlog.waiting.unshift(...first.filter(({ left }) => left > 0));
    backlog.minimum = null;
  }
  backlog.count -= taken.length;
  return taken;
}

/** Takes the tasks of one job that fit into the offers; returns those of each offer. */
export function takeJob(backlog: Backlog, job: Waiting, offers: readonly OfferMessage[]): AssignedTask[][] {
  const { batch, needs } = job;
  const taken = offers.map((offer) => {
    const offered = offeredBy(offer);
    const length = Math.min(roomFor(offered, needs), job.left);
    job.left -= length;
    backlog.count -= length;
    return Array.from({ length }, () => ({ batch, needs, resources: takeTask(offered, needs) }));
  });
  if (job.left === 0) {
    backlog.waiting.splice(backlog.waiting.indexOf(job), 1);
    backlog.minimum = null;
  }
  return taken;
}

/** The job that offers name as their request, or else the first gang that needs exactly them. Null: there is none. */
export function jobFor({ waiting }: Backlog, offers: readonly OfferMessage[]): Waiting | null {
  const { request } = offers[0]!;
  if (request !== undefined) return waiting.find(({ id }) => id === Number(request)) ?? null;
  const offered = offers.map(offeredBy);
  const sumOf = (kind: keyof MilliNeeds): number =>
    offered.reduce((sum, own) => own[kind].reduce((all, { leftMilli }) => all + leftMilli, sum), 0);
  const cpus = sumOf('cpus');
  const mem = sumOf('mem');
  const gpus = sumOf('gpus');
  const found = waiting.find(({ batch, needs, left }) => {
    if (!isGang(batch) || needs.cpus * left !== cpus || needs.mem * left !== mem || needs.gpus * left !== gpus) {
      return false;
    }
    return offered.reduce((sum, own) => sum + roomFor(own, needs), 0) === left && areNear(offers, batch.near);
  });
  return found ?? null;
}

function areNear(offers: readonly OfferMessage[], near: string | undefined): boolean {
  if (near === undefined) return true;
  const values = offers.map(({ attributes = [] }) => attributes.find(({ name }) => name === near)?.text);
  return values.every((value) => value !== undefined && value === values[0]);
}
