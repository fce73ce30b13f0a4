/**
 * A dry run that divides agents among competing clients. Twin of src/allocator/engine/division.ts.
 *
 * The dry run books its steps in the real tables, so that sorters, quota and reservations apply to each step. The
 * tables are then rolled back. Only the `portion` of each request remains, which is granted in one piece on each agent.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/agent_table.h"
#include "core/offering.h"

namespace mete {

struct EngineTables;

class Division {
 public:
  explicit Division(EngineTables& tables) : tables_(tables) {}

  /** The number of steps that the dry run has booked. */
  uint32_t steps = 0;

  void begin();

  bool hasPortion(int client) const { return bookings_[client].steps > 0; }

  /** Excludes the client from further steps, until `admitAll` is called. */
  void drop(int client) { droppedIn_[client] = serial_; }

  /** Lets all dropped clients take steps again. */
  void admitAll() { serial_++; }

  bool isDropped(int client) const { return droppedIn_[client] == serial_; }

  /**
   * Books the shaped offer as a step of the client. `tasks` has the number of tasks for each of the client's requests.
   */
  void book(int agent, int client, Offering& offering, const std::vector<double>& tasks);

  /** Restores the tables, except for the portions. REQUIRES: a step was booked. */
  void rollBack();

  /** Clears the portions after the visit. */
  void end();

 private:
  /** What the dry run has booked for a client. */
  struct Booking {
    /** The quota consumption of the client's top-level role before the client's first step. */
    std::vector<double> consumed;
    /** The amounts that the rollback adds to the client's sorter nodes. They are zero or negative. */
    std::vector<double> refund;
    double steps = 0;
  };

  void save();
  void addBooking(int client);
  int topRoleOf(int client) const;
  void addToSorters(int client, const std::vector<double>& amounts, double grants);

  EngineTables& tables_;
  /** Counts the calls of `admitAll`, so that `droppedIn_` needs no clearing. */
  uint64_t serial_ = 0;
  std::vector<uint64_t> droppedIn_;
  /** The booking of each client. Later divisions reuse the entries. */
  std::vector<Booking> bookings_;
  /** The clients for which a step was booked, in the order of their first steps. */
  std::vector<int32_t> booked_;
  /** The free and the required headroom before the first step. */
  std::vector<double> free_;
  std::vector<double> required_;
};

}  // namespace mete
