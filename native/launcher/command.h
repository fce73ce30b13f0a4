/** A started process and its exit status, until the client acknowledges the status. */
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>

#include "launcher/outputs.h"

namespace mete::launcher {

struct Command {
  std::string id;
  /** An environment variable that identifies its members: `NAME=value`. */
  std::string mark;
  /** While a program starts the command in the background: the file with its pid (launch.h), and the START request. */
  std::string pidFile;
  uint32_t sequence = 0;
  pid_t pid = 0;
  uint64_t startTicks = 0;
  /** Recovered after a crash: neither it nor its orphans are children of this process. */
  bool isAdopted = false;
  /** A former launcher has started it, before a crash or an upgrade. The ids of its outputs are unknown. */
  bool isTakenOver = false;
  /** The pidfd of an adopted process; -1: none. */
  int handle = -1;
  bool hasEnded = false;
  /** The wait status; absent if it is unknown. */
  std::optional<int> status;
  /** The exit was sent to the client, or will be when one connects. */
  bool isEndSent = false;
  /** No member runs. */
  bool isGone = false;
  /** All members are to be killed. */
  bool isDestroyed = false;
  bool isAcknowledged = false;
  /** Not known after a crash. */
  OutputIds outputs{};
  /** Bytes of output that could not be written, since the disk was full. */
  uint64_t missing = 0;
};

}  // namespace mete::launcher
