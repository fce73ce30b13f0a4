/**
 * The members of a command: its process and all descendants, also daemons.
 *
 * Descendants of the running process are found through the lists of children in /proc. Orphans become children of the
 * launcher, which is a subreaper; the mark in their environment or their session identifies the command. Orphans of
 * adopted commands are children of init, so only these need a scan of all processes.
 */
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "launcher/command.h"
#include "launcher/processes.h"

namespace mete::launcher {

class Members {
 public:
  Members();

  /** REQUIRES: the reference stays valid until `remove`. */
  void add(const Command& command);
  void remove(const Command& command);
  /** The process was reaped. */
  void noteEnd(const Command& command) { own_.erase(command.pid); }
  /** A child that is no command. */
  void ignore(pid_t pid) { own_.insert(pid); }
  /** Discards the lists of orphans. */
  void refresh() { children_.isFresh = all_.isFresh = false; }

  bool hasAny(const Command& command);
  /**
   * Signals a process group at once, and parents before their children. A shell that saw its child end before its own
   * signal would run the next line of its script.
   */
  void signal(const Command& command, int number);
  /** Stops all members first, so that none can start others meanwhile. */
  void kill(const Command& command);
  /** Kills orphans that belong to no known command. */
  void killUnowned();

 private:
  struct Orphans {
    std::unordered_multimap<const Command*, pid_t> byOwner;
    bool isFresh = false;
    /** False if a process exited during the scan: its children may be missing. */
    bool isConclusive = true;
  };

  /** The kernel reuses session IDs. The start time of the session leader identifies a session. */
  struct Session {
    const Command* owner = nullptr;
    /** 0: the leader had exited when the session was found. */
    uint64_t leaderTicks = 0;
  };

  /** Each member once, and parents before their children. */
  std::vector<pid_t> of(const Command& command);
  /** The list that contains the orphans of a command. */
  const Orphans& orphansOf(const Command* command);
  void list(Orphans& orphans, const std::vector<pid_t>& candidates);
  const Command* ownerOf(pid_t pid, const Process& process, const std::string& environment);

  /** Children of this process that are commands. */
  std::unordered_set<pid_t> own_;
  std::unordered_map<std::string_view, const Command*> byMark_;
  std::unordered_map<pid_t, Session> bySession_;
  Orphans children_;
  Orphans all_;
  /** The kernel has CONFIG_PROC_CHILDREN. */
  bool hasChildLists_;
};

}  // namespace mete::launcher
