/**
 * Fills an agent with the tasks of two complementary requests. Twin of src/allocator/engine/pairing.ts.
 *
 * Alone, one request would exhaust the agent's tight kind and strand slots; the other would do the reverse. One mix of
 * the two exhausts both, so the agent costs two offers, however many clients compete.
 */
#pragma once

#include "core/demand.h"
#include "core/slots.h"

namespace mete {

struct Partner {
  /** -1 until one is found. */
  int client = -1;
  /** Its own resource is the one that it would exhaust: the tight kind, or else the slots. */
  bool ownsTightKind = false;
  /** What the agent has of its own resource. */
  double supply = 0;
  /** What one task needs of its own resource, and of the other partner's. */
  double ownNeed = 0;
  double otherNeed = 0;
  /** What is left of its allowance. */
  double allowed = 0;
  /** The result of `solve`. */
  double tasks = 0;
};

class Pairing {
 public:
  explicit Pairing(Slots& slots) : slots_(slots) {}

  /** In the order of the sorters. */
  Partner first;
  Partner second;

  /** Starts the search for partners; false if the rest of the agent needs none. */
  bool begin(int agent);

  /** Keeps the first request, and then one that complements it. */
  void consider(int client, const TaskRequest& request);

  bool isComplete() const { return second.client >= 0; }

  /** Sets the tasks of both partners. REQUIRES: `isComplete`. */
  void solve();

 private:
  Slots& slots_;
};

}  // namespace mete
