/**
 * mete_launcher DIRECTORY [IDLE_MS]: starts the commands of an agent and outlives it. Prints `ready` when it listens.
 * Exits when no command runs and no client has connected for the idle time. With --terminal it runs one program
 * (terminal.h), with --range the indices of an array (range.h). --deny-devices changes a cgroup (device_filter.h).
 */
#include <dirent.h>
#include <fcntl.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <vector>

#include "launcher/device_filter.h"
#include "launcher/launcher.h"
#include "launcher/range.h"
#include "launcher/terminal.h"

namespace {

using mete::launcher::Exit;
using mete::launcher::Launcher;
using mete::launcher::RuntimeDirectory;

constexpr std::chrono::milliseconds USUAL_IDLE{60'000};

/** Closes inherited files and resets signal handlers, which commands would inherit. */
void resetInheritance(int lock) {
  DIR* const files = opendir("/proc/self/fd");
  std::vector<int> open;
  while (const dirent* entry = files == nullptr ? nullptr : readdir(files)) {
    const int file = atoi(entry->d_name);
    if (file > STDERR_FILENO && file != lock && file != dirfd(files)) open.push_back(file);
  }
  if (files != nullptr) closedir(files);
  for (const int file : open) close(file);
  for (int number = 1; number < NSIG; number++) signal(number, SIG_DFL);
  struct sigaction ends{};
  ends.sa_handler = SIG_DFL;
  ends.sa_flags = SA_NOCLDSTOP;
  sigaction(SIGCHLD, &ends, nullptr);
}

/** The descriptor of the lock after an upgrade; -1: none. */
int formerLock() {
  const char* const text = getenv(mete::launcher::LOCK_VARIABLE);
  const int lock = text == nullptr ? -1 : atoi(text);
  unsetenv(mete::launcher::LOCK_VARIABLE);
  return lock;
}

/** The parent waits for this line. */
void sayReady() {
  puts("ready");
  fflush(stdout);
  const int nothing = open("/dev/null", O_WRONLY | O_CLOEXEC);
  if (nothing >= 0) dup2(nothing, STDOUT_FILENO);
  if (nothing > STDERR_FILENO) close(nothing);
}

}  // namespace

int main(int count, char** arguments) {
  if (count == 2 && strcmp(arguments[1], "--version") == 0) return puts(METE_VERSION) < 0 ? 1 : 0;
  if (count > 1 && strcmp(arguments[1], mete::launcher::TERMINAL_OPTION) == 0) {
    return mete::launcher::runOnTerminal(count, arguments);
  }
  if (count > 1 && strcmp(arguments[1], mete::launcher::RANGE_OPTION) == 0) {
    return mete::launcher::runRange(count, arguments);
  }
  if (count > 1 && strcmp(arguments[1], mete::launcher::DENY_DEVICES_OPTION) == 0) {
    return mete::launcher::denyDevices(count, arguments);
  }
  if (count != 2 && count != 3) {
    fputs("usage: mete_launcher DIRECTORY [IDLE_MS]\n", stderr);
    return static_cast<int>(Exit::USAGE);
  }
  const int lock = formerLock();
  resetInheritance(lock);
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  RuntimeDirectory runtime(arguments[1]);
  const Exit opened = runtime.open(lock);
  if (opened != Exit::DONE) return static_cast<int>(opened);
  Launcher launcher(runtime, arguments, count == 3 ? std::chrono::milliseconds(atoi(arguments[2])) : USUAL_IDLE);
  sayReady();
  launcher.run();
  runtime.leave();
  return 0;
}
