/**
 * Matches tasks to the agents that suit them, in a loaded cluster with several families
 * (docs/internals/allocator/families.md). Twin of src/allocator/engine/matching.ts.
 *
 * A visit chooses a client for an agent. The matching goes the other way: DRF chooses a client, and its task gets an
 * agent of the nearest family with room. A dry run books these steps, and is rolled back. The steps of a client on one
 * agent are a piece, which is then granted as a whole.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "core/candidates.h"
#include "core/family_lists.h"
#include "core/first_client.h"
#include "core/reach.h"
#include "core/visit.h"
#include "core/visit_order.h"

namespace mete {

class Matching {
 public:
  Matching(EngineTables& tables, const EngineOptions& options, Visit& visit, Candidates& candidates, VisitOrder& order);

  Matching(const Matching&) = delete;
  Matching& operator=(const Matching&) = delete;

  /**
   * The agents on which the last matching could not grant all of a piece, since an earlier piece has got all ports. The
   * stage does not visit them, so the room stays free until the unused ports return. No room is kept for a client that
   * has declined its last offer.
   */
  std::unordered_set<int> kept;

  /** Whether families count in the cycle that begins. */
  bool applies();

  /** Makes at most `mostGrants` grants. REQUIRES: the order has returned `firstAgent`, and no other agent. */
  void run(int stage, uint32_t salt, int firstAgent, size_t mostGrants);

 private:
  static constexpr int NO_PIECE = -1;

  struct Piece {
    int client;
    int agent;
    /** Where `tasks_` has its tasks of each request. */
    size_t tasksAt;
  };

  /** Where a client looks for its next step. Nothing becomes free in a dry run, so a search goes back only for ports.
   */
  struct Search {
    /** -1 until the client is the first in the order. */
    int client = -1;
    /** The position of the request in the demand, and the family that it tries. */
    size_t request = 0;
    int family = NO_FAMILY;
    /** Whether it passes the agents whose ports another client has got. If none is left, it starts again. */
    bool seeksFreePorts = false;
    /** The next positions in the family's list: among the agents without steps, and among all. */
    size_t untouchedAt = 0;
    size_t anyAt = 0;
    /** The number of the client's pieces, and the one of its last step. */
    size_t pieces = 0;
    int last = NO_PIECE;
    /** Whether the client can take no further step. */
    bool isOver = false;
  };

  bool isLoaded(int kind);
  void begin(int stage, int firstAgent);
  bool canStep(int client) const;
  void bookSteps(uint32_t salt, size_t mostGrants);
  Search& searchOf(int client);
  bool wantsMore(int client);
  bool takesStep(Search& search);
  bool takesAgent(Search& search);
  bool placesTask(Search& search, const TaskRequest& request);
  bool placesInTurn(Search& search, const TaskRequest& request);
  void enterNextFamily(Search& search, const TaskRequest& request) const;
  bool needsPorts(const TaskRequest& request) const;
  bool hasOtherPortOwner(int agent, int client) const;
  bool mayHaveReservations(int client) const;
  bool hasReservation(int client, const TaskRequest& request, int agent) const;
  bool placesInFamily(Search& search, const TaskRequest& request);
  bool fillsAgent(const TaskRequest& request, double tasks) const;
  bool placesInList(Search& search, const TaskRequest& request, bool isShared);
  bool mayReachAny() const { return reach_.isEverywhere || reach_.agents.size() > 0; }
  bool stepsOn(Search& search, const TaskRequest* request, int agent);
  int pieceOn(const Search& search, int agent) const;
  int startPiece(Search& search, int agent);
  void noteVainTry(int client);
  void grantPieces(size_t mostGrants);

  EngineTables& tables_;
  const EngineOptions& options_;
  Visit& visit_;
  Candidates& candidates_;
  FamilyLists lists_;
  FirstClient first_;
  Reach reach_;
  /** By client, and the clients whose search has begun. */
  std::vector<Search> searches_;
  std::vector<int32_t> searchers_;
  std::vector<Piece> pieces_;
  std::vector<double> tasks_;
  /** The pieces that their client has left, by client and agent. */
  std::unordered_map<uint64_t, int> leftPieces_;
  /** The client that gets an agent's ports, and its other resources that are offered whole. */
  std::unordered_map<int, int> portOwners_;
  /** For each family, the sides of its ratio on which its tasks have been. */
  std::vector<int> sides_;
  int stage_ = 2;
  /** The clients with divisible demand whose search is not over. */
  size_t searching_ = 0;
  /** The number of pieces, without the first one of each client. */
  size_t laterPieces_ = 0;
  int vainTries_ = 0;
  bool hasNarrowed_ = false;
};

}  // namespace mete
