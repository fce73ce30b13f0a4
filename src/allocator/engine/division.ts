/**
 * A dry run that divides agents among competing clients. Twin of native/core/division.
 *
 * The dry run books its steps in the real tables, so that sorters, quota and reservations apply to each step. The
 * tables are then rolled back. Only the `portion` of each request remains, which is granted in one piece on each agent.
 */
import type { Offering } from './offering.js';
import type { EngineTables } from './tables.js';

/** What the dry run has booked for a client. */
interface Booking {
  /** The quota consumption of the client's top-level role before the client's first step. */
  readonly consumed: Float64Array;
  /** The amounts that the rollback adds to the client's sorter nodes. They are zero or negative. */
  readonly refund: Float64Array;
  steps: number;
}

export class Division {
  /** The number of steps that the dry run has booked. */
  steps = 0;
  /** Counts the calls of `admitAll`, so that `droppedIn` needs no clearing. */
  private serial = 0;
  private readonly droppedIn: number[] = [];
  /** The booking of each client. Later divisions reuse the entries. */
  private readonly bookings = new Map<number, Booking>();
  /** The clients for which a step was booked, in the order of their first steps. */
  private readonly booked: number[] = [];
  /** The free and the required headroom before the first step. */
  private readonly free: Float64Array;
  private readonly required: Float64Array;

  constructor(private readonly tables: EngineTables) {
    this.free = new Float64Array(tables.roles.kinds);
    this.required = new Float64Array(tables.roles.kinds);
  }

  begin(): void {
    this.steps = 0;
    while (this.droppedIn.length < this.tables.roles.clientCapacity) this.droppedIn.push(0);
  }

  hasPortion(client: number): boolean {
    return (this.bookings.get(client)?.steps ?? 0) > 0;
  }

  /** Excludes the client from further steps, until `admitAll` is called. */
  drop(client: number): void {
    this.droppedIn[client] = this.serial;
  }

  /** Lets all dropped clients take steps again. */
  admitAll(): void {
    this.serial++;
  }

  isDropped(client: number): boolean {
    return this.droppedIn[client] === this.serial;
  }

  /**
   * Books the shaped offer as a step of the client. `tasks` has the number of tasks for each of the client's requests.
   */
  book(agent: number, client: number, offering: Offering, tasks: Float64Array): void {
    const { agents, demands, headroom, roles } = this.tables;
    if (this.steps === 0) this.save();
    const booking = this.hasPortion(client) ? this.bookings.get(client)! : this.addBooking(client);

    offering.dropShared(agent);
    offering.settle(agent);
    offering.countInDryRun(agent, this.topRoleOf(client));
    agents.takeInDryRun(agent, offering.plain, offering.lots);
    headroom.recount();
    this.addToSorters(client, offering.allocated, 1);

    const requests = demands.of(client);
    for (let r = 0; r < requests.length; r++) requests[r]!.portion += tasks[r]!;
    for (let k = 0; k < roles.kinds; k++) booking.refund[k]! -= offering.allocated[k]!;
    booking.steps++;
    this.steps++;
  }

  /** Restores the tables, except for the portions. REQUIRES: a step was booked. */
  rollBack(): void {
    const { agents, headroom, roles } = this.tables;
    agents.endDryRun(this.free);
    headroom.required.set(this.required);
    headroom.recount();

    // Go backwards, because only the earliest booking of a top-level role has saved the role's original consumption.
    for (const client of this.booked.toReversed()) {
      const { consumed, refund, steps } = this.bookings.get(client)!;
      roles.consumed.set(consumed, this.topRoleOf(client) * roles.kinds);
      this.addToSorters(client, refund, -steps);
    }
  }

  /** Clears the portions after the visit. */
  end(): void {
    for (const client of this.booked) {
      for (const request of this.tables.demands.of(client)) request.portion = 0;
      this.bookings.get(client)!.steps = 0;
    }
    this.booked.length = 0;
  }

  private save(): void {
    const { agents, headroom } = this.tables;
    this.free.set(agents.headroom);
    this.required.set(headroom.required);
  }

  private addBooking(client: number): Booking {
    const { consumed, kinds } = this.tables.roles;
    const at = this.topRoleOf(client) * kinds;
    let booking = this.bookings.get(client);
    if (booking === undefined) {
      booking = { consumed: new Float64Array(kinds), refund: new Float64Array(kinds), steps: 0 };
      this.bookings.set(client, booking);
    }

    for (let k = 0; k < kinds; k++) {
      booking.consumed[k] = consumed[at + k]!;
      booking.refund[k] = 0;
    }
    this.booked.push(client);
    return booking;
  }

  private topRoleOf(client: number): number {
    const { roles } = this.tables;
    return roles.topRole[roles.clientRole[client]!]!;
  }

  private addToSorters(client: number, amounts: Float64Array, grants: number): void {
    const { forest, roles } = this.tables;
    forest.allocate(roles.clientNode[client]!, amounts, 0, grants);
    forest.allocate(roles.roleNode[roles.clientRole[client]!]!, amounts, 0, grants);
  }
}
