/**
 * mete_launcher --range FIRST LAST LIMIT_MS ID_PREFIX ID_SUFFIX OOM_FILE SKIP PROGRAM ARGUMENT…: runs a command once
 * for each index of an array, one after the other. It runs in the sandbox of a task, as the user of the task. Twin of
 * src/containers/launch/range-runner.ts.
 *
 * The id of an index is ID_PREFIX, the index, and ID_SUFFIX. Each index gets a session, pipes for its output, and the
 * directory tasks/ID with `stdout`, `stderr` and a copy of the files of the sandbox. What it leaves running is killed
 * before the next one starts. ARGUMENTs begin with argv[0]. With SKIP > 0 the arguments from that position on are tried
 * as the command first.
 *
 * If the sandbox has its logs beside it, so has the directory of an index: they are in tasks/ID.mete-logs
 * (src/containers/sandbox/log-folder.ts).
 *
 * If the directory of the first index exists, the agent has put the files there, and supplies the other directories,
 * too: it answers a byte on the socket `.mete-folders` with a byte when the next one exists. Without an answer, the
 * range ends (src/containers/folders/range-socket.ts).
 *
 * The range ends after the first index that fails, after SIGTERM, and after the index that runs at LIMIT_MS. It also
 * ends when OOM_FILE, a file of the task's control group or empty, counts an `oom_kill`: the agent then fails the task.
 * The file `.mete-range` has a line for each event:
 *
 *   range                 the first index starts
 *   plain                 the first index replaces this process, and runs in the sandbox itself
 *   next MS               the index has succeeded and the next one starts, MS after the start of the range
 *   last                  no further index will start
 *   exit STATUS MISSING   the wait status of the last index, and the bytes of its output that could not be written
 */
#pragma once

namespace mete::launcher {

constexpr const char* RANGE_OPTION = "--range";

/** Returns 0 if `exit` was written. */
int runRange(int count, char** arguments);

}  // namespace mete::launcher
