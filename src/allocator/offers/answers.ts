/** Answers to offers: each framework keeps the resources of its new tasks, and gives the rest back. */
import { invalid, MeteError } from '../../base/errors.js';
import { Resources } from '../../resources/resources.js';
import { portAt, taskAt } from '../checks/task-columns.js';
import { addLaunch, countAnswer, type Launch } from '../demand/answered-offers.js';
import type { Filters, LaunchedTasks, ReturnedOffer } from '../model.js';
import { notHeld } from './holdings.js';
import { checkRow, isRow, type OfferColumns, type Rows } from './offer-rows.js';
import { addRow, checkObsolete, isUsual, rowNotHeld, runBatch } from './returned-offers.js';
import type { Rejection, Returns } from './returns.js';

/** The tasks on an offer, and the resources that they leave unused. */
interface Use {
  readonly launches: Launch[];
  rest: Resources;
}

/** Adds a task; false if it does not fit. */
function addTo(use: Use, task: Resources): boolean {
  if (!use.rest.contains(task)) return false;

  use.rest = use.rest.minus(task);
  addLaunch(use.launches, task);
  return true;
}

/** Corrects stated demand. REQUIRES: the rest has been recovered or deferred. */
function countUse({ state }: Returns, offer: ReturnedOffer, { launches, rest }: Use): void {
  const client = state.frameworks.get(offer.frameworkId)?.clients.get(offer.role);
  const rests = [{ resources: rest, planned: offer.planned }];
  if (client !== undefined) countAnswer(state, client, { agentId: offer.agentId, offers: [offer], launches, rests });
}

function misfit(task: number, resources: Resources, offered: string): MeteError {
  return new MeteError('NOT_HELD', {
    field: `task ${task}`,
    value: resources.toString(),
    reason: `${offered}, and its earlier tasks count too`,
    hint: 'use only resources of the offer, and each port once',
  });
}

export function answerOffer(
  returns: Returns,
  offer: ReturnedOffer,
  tasks: readonly Resources[],
  filters: Filters | null,
): void {
  const use: Use = { launches: [], rest: offer.resources };
  tasks.forEach((resources, task) => {
    if (!addTo(use, resources)) throw misfit(task, resources, `the offer has ${offer.resources.toString()}`);
  });

  const { frameworkId, agentId, role, resources: whole, planned } = offer;
  const used = tasks.reduce((sum, task) => sum.plus(task), Resources.EMPTY);
  const row = planned === undefined ? returns.openRows.find(frameworkId, agentId, role, whole) : -1;
  if (row >= 0) {
    returns.defer(row, whole, filters, used);
    if (returns.openRows.statingClient(row) === null) return;
  } else {
    returns.begin(filters);
    if (!returns.add(0, offer, false, used) || returns.finish() !== null) throw notHeld(offer, 'offer');
  }
  countUse(returns, offer, use);
}

export function answerRows(
  returns: Returns,
  offers: OfferColumns,
  rows: Rows,
  tasks: LaunchedTasks,
  filters: Filters | null,
): void {
  const answers = new Answers(returns, offers, rows, tasks);
  runBatch(
    returns,
    filters,
    () => answers.addAll(),
    (rejection) => answers.errorOf(rejection),
  );
  returns.returnedRows.add(offers, rows);
  answers.countLaunches();
}

/**
 * Processes one call of `answerRows`. For most rows (see `isUsual`) the engine subtracts the tasks. For the others this
 * class does, because the update of demand needs to know the unused rest.
 */
class Answers {
  /** For each position in the list of rows, the number of its staged return. Only set for rows that pass `isUsual`. */
  private readonly returnNumbers: Int32Array;
  /** The position of each row in the list. The map stays empty if the call answers all rows. */
  private readonly positions = new Map<number, number>();
  /** The use of each row that fails `isUsual`. */
  private readonly uses = new Map<number, Use>();
  /** The rows of removed agents and frameworks that have come back before. */
  private readonly skipped = new Set<number>();
  /** For each use that was staged in the engine, the index of its task. Errors need it to name the task. */
  private readonly stagedTasks: number[] = [];

  constructor(
    private readonly returns: Returns,
    private readonly offers: OfferColumns,
    private readonly rows: Rows,
    private readonly tasks: LaunchedTasks,
  ) {
    this.returnNumbers = new Int32Array(rows?.length ?? offers.count);
  }

  addAll(): void {
    for (let position = 0; position < this.returnNumbers.length; position++) this.addRowAt(position);
    for (let task = 0; task < this.tasks.resources.length; task++) this.addTask(task);

    for (const [row, { rest }] of this.uses) {
      const offer = this.offers.offer(row);
      if (!this.returns.add(row, offer, false, offer.resources.minus(rest))) throw rowNotHeld(this.offers, row);
    }
  }

  /** Corrects stated demand. REQUIRES: the batch has succeeded. */
  countLaunches(): void {
    for (const [row, use] of this.uses) countUse(this.returns, this.offers.offer(row), use);
  }

  errorOf({ failed, position }: Rejection): MeteError {
    return failed === 'held' ? rowNotHeld(this.offers, position) : this.misfit(this.stagedTasks[position]!);
  }

  private addRowAt(position: number): void {
    const { offers, returns, rows } = this;
    const row = rows === null ? position : this.listedRow(rows, position);
    if (returns.returnedRows.has(offers, row)) {
      checkObsolete(returns, offers, row);
      return void this.skipped.add(row);
    }
    if (!isUsual(returns, offers, row)) return void this.uses.set(row, { launches: [], rest: offers.resources(row) });

    this.returnNumbers[position] = returns.count;
    if (!addRow(returns, offers, row)) throw rowNotHeld(offers, row);
  }

  private listedRow(rows: ArrayLike<number>, position: number): number {
    const row = rows[position]!;
    if (!isRow(row, this.offers.count)) checkRow(`rows[${position}]`, row, this.offers.count);
    if (this.positions.has(row)) throw invalid(`rows[${position}]`, row, 'it is listed twice', 'answer each row once');

    this.positions.set(row, position);
    return row;
  }

  private addTask(task: number): void {
    const { returns, tasks, uses } = this;
    const row = tasks.rows[task]!;
    const position = this.rows === null && isRow(row, this.offers.count) ? row : this.positions.get(row);
    if (position === undefined) {
      throw invalid(`tasks.rows[${task}]`, row, 'this call does not answer such a row', 'give an answered row');
    }

    if (this.skipped.size > 0 && this.skipped.has(row)) return;

    const use = uses.size === 0 ? undefined : uses.get(row);
    if (use !== undefined) {
      if (!addTo(use, taskAt(tasks, task))) throw this.misfit(task);
      return;
    }

    const value = returns.stage(tasks.resources[task]!, portAt(tasks, task));
    if (value < 0) throw this.misfit(task);
    returns.addUse(this.returnNumbers[position]!, value);
    this.stagedTasks.push(task);
  }

  private misfit(task: number): MeteError {
    const row = this.tasks.rows[task]!;
    return misfit(task, taskAt(this.tasks, task), `row ${row} offers ${this.offers.resources(row).toString()}`);
  }
}
