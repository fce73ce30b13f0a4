/** The calls that give resources back: one value, a list of offers, rows of offers, or ended tasks. */
import { invalid, type MeteError } from '../../base/errors.js';
import { Resources } from '../../resources/resources.js';
import { checkId, checkResources, isList } from '../checks/checks.js';
import { checkObject, checkText } from '../checks/input-checks.js';
import { portAt, taskAt } from '../checks/task-columns.js';
import { checkCountable, countReturn, isAnyPartCountable } from '../demand/answered-offers.js';
import type { EndedTasks, Filters, ReturnedOffer } from '../model.js';
import { notHeld } from './holdings.js';
import { checkRow, type OfferColumns, type Rows } from './offer-rows.js';
import { returnedTwice } from './returned-rows.js';
import type { Rejection, Returns } from './returns.js';

/**
 * Recovers resources of a framework: declined, unused or finished. Does nothing if framework or agent are gone. With
 * filters, the framework's role is not offered the same resources of this agent for a while. Tasks that were offered to
 * it and come back unused are wanted again.
 */
export function recoverResources(
  returns: Returns,
  returned: ReturnedOffer,
  filters: Filters | null,
  isUnused: boolean,
): void {
  returns.begin(filters);
  if (isUnused) checkCountable(returns.state, returned);
  if (!returns.add(0, returned, isUnused) || returns.finish() !== null) throw notHeld(returned);
}

/** As `recoverResources`, for all or a part of an open row. Does nothing and returns false if the call might fail. */
export function recoverOpen(
  returns: Returns,
  row: number,
  resources: Resources,
  filters: Filters | null,
  isUnused: boolean,
): boolean {
  const { openRows, state } = returns;
  const client = isUnused ? openRows.statingClient(row) : null;
  if (client !== null && !isAnyPartCountable(state, client)) return false;

  returns.defer(row, resources, filters);
  if (client !== null) countReturn(state, client, openRows.offers.agentIds[row]!, { resources });
  return true;
}

/** Recovers offers as `recoverResources` does one after the other. */
export function recoverOffers(returns: Returns, offers: readonly ReturnedOffer[], filters: Filters | null): void {
  if (!isList(offers)) throw invalid('offers', offers, 'it is not a list', 'give a list of offers');

  const addAll = (): void => {
    for (let at = 0; at < offers.length; at++) {
      const offer = offers[at]!;
      if (!isOffer(offer)) checkOffer(`offers[${at}]`, offer);

      const { frameworkId, agentId, role, resources, planned } = offer;
      const row = planned === undefined ? returns.openRows.find(frameworkId, agentId, role, resources) : -1;
      if (row >= 0 && returns.openRows.statingClient(row) === null) {
        returns.addOpen(at, row, resources);
        continue;
      }
      checkCountable(returns.state, offer);
      if (!returns.add(at, offer, true)) throw notHeld(offer);
    }
  };
  runBatch(returns, filters, addAll, ({ position }) => notHeld(offers[position]!));
}

/** Works like `recoverOffers`, for rows of a run. */
export function recoverRows(returns: Returns, offers: OfferColumns, rows: Rows, filters: Filters | null): void {
  const areDistinct = rows === null || returns.returnedRows.areDistinct(offers, rows);
  if (areDistinct && returns.openRows.hasAll(offers, rows)) returns.releaseOpen(rows, filters);
  else recoverEachRow(returns, offers, rows, areDistinct, filters);

  returns.returnedRows.add(offers, rows);
}

function recoverEachRow(
  returns: Returns,
  offers: OfferColumns,
  rows: Rows,
  areDistinct: boolean,
  filters: Filters | null,
): void {
  const listed = areDistinct ? null : new Set<number>();
  const addAll = (): void => {
    for (let at = 0, count = rows?.length ?? offers.count; at < count; at++) {
      const row = rows === null ? at : checkRow('rows', rows[at], offers.count);
      const isRepeated = returns.returnedRows.has(offers, row) || listed?.has(row) === true;
      listed?.add(row);

      if (isRepeated) checkObsolete(returns, offers, row);
      else if (!addRow(returns, offers, row)) throw rowNotHeld(offers, row);
    }
  };
  runBatch(returns, filters, addAll, ({ position }) => rowNotHeld(offers, position));
}

/** For a row that is returned twice: throws, unless it is skipped because its agent or framework is gone. */
export function checkObsolete({ state }: Returns, offers: OfferColumns, row: number): void {
  const isLive = state.agents.has(offers.agentId(row)) && state.frameworks.has(offers.frameworkId(row));
  if (isLive) throw returnedTwice(offers, row);
}

export function rowNotHeld(offers: OfferColumns, row: number): MeteError {
  return notHeld(offers.offer(row), `row ${row}`);
}

/** Recovers the resources of tasks that have ended. */
export function releaseTasks(returns: Returns, tasks: EndedTasks): void {
  const endedAt = (at: number, resources: Resources): ReturnedOffer => {
    return { frameworkId: tasks.frameworkIds[at]!, agentId: tasks.agentIds[at]!, role: tasks.roles[at]!, resources };
  };
  const errorOf = ({ position }: Pick<Rejection, 'position'>): MeteError =>
    notHeld(endedAt(position, taskAt(tasks, position)), `task ${position}`);

  const addAll = (): void => {
    for (let at = 0; at < tasks.resources.length; at++) {
      const ended = endedAt(at, tasks.resources[at]!);
      if (!returns.add(at, ended, false, Resources.EMPTY, portAt(tasks, at))) throw errorOf({ position: at });
    }
  };
  runBatch(returns, null, addAll, errorOf);
}

/** Runs `addAll` as one batch. Of several errors, that of the earliest return is thrown. */
export function runBatch(
  returns: Returns,
  filters: Filters | null,
  addAll: () => void,
  errorOf: (rejection: Rejection) => Error,
): void {
  returns.begin(filters);
  try {
    addAll();
  } catch (error) {
    const earlier = returns.cancel();
    throw earlier === null ? error : errorOf(earlier);
  }

  const rejection = returns.finish();
  if (rejection !== null) throw errorOf(rejection);
}

/** Whether returning a row affects only the ledger. The row's numbers and packed value can then be used directly. */
export function isUsual({ state }: Returns, offers: OfferColumns, row: number): boolean {
  const { agents, clients } = state;
  const client = offers.clientNumbers[row]!;
  if (client < 0 || clients.takesAll[client] === 0) return false;

  // `Object.is` is used because `===` reads the objects, which misses the CPU cache.
  return Object.is(clients.records[client], offers.clients[row]) && offers.hasAgentOf(row, agents);
}

/** Adds a row as a return whose position is the row. False if its framework cannot hold it. */
export function addRow(returns: Returns, offers: OfferColumns, row: number): boolean {
  if (!isUsual(returns, offers, row)) return returns.add(row, offers.offer(row), true);

  const value = returns.stageOffered(offers, row);
  if (value >= 0) returns.addStaged(row, offers.clientNumbers[row]!, offers.agents[row]!, value, true);
  return value >= 0;
}

/** A fast test for a valid offer, so that `checkOffer`, which builds field names, rarely has to run. */
export function isOffer(offer: Partial<ReturnedOffer> | null | undefined): boolean {
  const { frameworkId, agentId, role, resources, planned } = offer ?? {};
  const hasIds = typeof frameworkId === 'string' && frameworkId !== '' && typeof agentId === 'string' && agentId !== '';
  return hasIds && typeof role === 'string' && resources instanceof Resources && planned === undefined;
}

export function checkOffer(field: string, offer: unknown): void {
  checkObject(field, offer);
  const { frameworkId, agentId, role, resources, planned } = offer as unknown as ReturnedOffer;
  checkId(`${field}.frameworkId`, frameworkId);
  checkId(`${field}.agentId`, agentId);
  checkText(`${field}.role`, role);
  checkResources(`${field}.resources`, resources);
  if (planned !== undefined) checkObject(`${field}.planned`, planned);
}
