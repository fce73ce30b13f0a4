/**
 * The fields of a START request.
 *
 *   ID                    identifies the command; at most MAX_ID bytes
 *   PROGRAM, ARGUMENT…    as for execvp(3), with the PATH of the command; the first argument is the program's name
 *   VARIABLE…             NAME=value; the complete environment
 *   DIRECTORY             the working directory
 *   STDIN                 a named pipe, open for writing; without one the input is empty
 *   STDOUT, STDERR        files to append output to; without one the output is discarded
 *   USER, GROUP, SUPPLEMENTARY_GROUP…   numeric ids; without USER the command runs as the launcher's user
 *   OPEN_FILES            the soft limit
 *   CONTROL_GROUP…        cgroup.procs files of the control groups to join
 *   PID_FILE              the program starts the command in the background and exits with status 0: the command is the
 *                         process whose pid is in this file. STARTED is sent then, and REFUSED for another status
 *   OVERLAY               options of an overlay that is mounted at `rootfs` in the working directory, in a mount
 *                         namespace of the command, with which it ends
 *   ACCOUNT_FILES         a directory whose `passwd` and `group` cover those of /etc, in such a namespace
 *   MARK                  one of the variables, unique to the command; it identifies members
 */
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "launcher/frame.h"

namespace mete::launcher {

constexpr size_t MAX_ID = 1000;

/** Strings point into the frame. */
struct Launch {
  const char* id = nullptr;
  const char* mark = nullptr;
  const char* directory = nullptr;
  const char* input = nullptr;
  const char* output[2] = {nullptr, nullptr};
  const char* pidFile = nullptr;
  const char* overlay = nullptr;
  const char* accountFiles = nullptr;
  /** Candidate paths of the program, in order. */
  std::vector<std::string> programs;
  /** Null-terminated, as is `variables`. */
  std::vector<char*> arguments;
  std::vector<char*> variables;
  /** For shell scripts without `#!`: the shell, a slot for the path of the script, its arguments. */
  std::vector<char*> shellArguments;
  std::vector<const char*> controlGroups;
  bool switchesUser = false;
  uid_t user = 0;
  gid_t group = 0;
  std::vector<gid_t> groups;
  /** 0: the limit of the launcher. */
  uint64_t openFiles = 0;
};

/** Parses a START request. Returns 0, EINVAL for an invalid request, or ENOTSUP for an unknown tag. */
int readLaunch(Frame& frame, Launch& launch);

}  // namespace mete::launcher
