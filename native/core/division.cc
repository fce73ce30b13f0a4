/** Books the steps of a dry run, and rolls them back. */
#include "core/division.h"

#include <algorithm>
#include <span>

#include "core/inlining.h"
#include "core/visit.h"

namespace mete {

void Division::begin() {
  steps = 0;
  bookings_.resize(tables_.roles.clients.size());
  droppedIn_.resize(tables_.roles.clients.size(), 0);
}

void Division::book(int agent, int client, Offering& offering, const std::vector<double>& tasks) {
  if (steps == 0) save();
  if (!hasPortion(client)) addBooking(client);
  Booking& booking = bookings_[client];

  offering.dropShared(agent);
  offering.settle(agent);
  offering.countInDryRun(agent, topRoleOf(client));
  tables_.agents.takeInDryRun(agent, offering.plain, offering.lots);
  tables_.headroom.recount();
  addToSorters(client, offering.allocated, 1);

  const std::span<TaskRequest> requests = tables_.demands.of(client);
  for (size_t r = 0; r < requests.size(); r++) requests[r].portion += tasks[r];
  for (int k = 0; k < tables_.roles.kinds; k++) booking.refund[k] -= offering.allocated[k];
  booking.steps++;
  steps++;
}

void Division::rollBack() {
  RoleTable& roles = tables_.roles;
  tables_.agents.endDryRun(free_);
  tables_.headroom.required = required_;
  tables_.headroom.recount();

  // Go backwards, because only the earliest booking of a top-level role has saved the role's original consumption.
  for (auto client = booked_.rbegin(); client != booked_.rend(); ++client) {
    const Booking& booking = bookings_[*client];
    std::ranges::copy(booking.consumed, roles.consumed.data() + roles.index(topRoleOf(*client)));
    addToSorters(*client, booking.refund, -booking.steps);
  }
}

METE_NOINLINE void Division::end() {
  for (const int32_t client : booked_) {
    for (TaskRequest& request : tables_.demands.of(client)) request.portion = 0;
    bookings_[client].steps = 0;
  }
  booked_.clear();
}

void Division::save() {
  free_ = tables_.agents.headroom;
  required_ = tables_.headroom.required;
}

void Division::addBooking(int client) {
  const RoleTable& roles = tables_.roles;
  const double* consumed = roles.consumed.data() + roles.index(topRoleOf(client));
  bookings_[client].consumed.assign(consumed, consumed + roles.kinds);
  bookings_[client].refund.assign(roles.kinds, 0.0);
  booked_.push_back(client);
}

int Division::topRoleOf(int client) const {
  return tables_.roles.roles[tables_.roles.clients[client].role].topRole;
}

void Division::addToSorters(int client, const std::vector<double>& amounts, double grants) {
  const Client& c = tables_.roles.clients[client];
  tables_.forest.allocate(c.node, amounts.data(), grants);
  tables_.forest.allocate(tables_.roles.roles[c.role].roleNode, amounts.data(), grants);
}

}  // namespace mete
