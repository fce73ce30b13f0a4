/** Reads /proc and pidfds; sources: proc(5), pidfd_open(2), <linux/pidfd.h>. */
#include "launcher/processes.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <cstring>

// The package is built with the headers of Linux 4.18, but also runs on kernels that have this call.
#ifndef SYS_pidfd_open
#define SYS_pidfd_open 434
#endif

namespace mete::launcher {

namespace {

/** Enough for /proc/<pid>/stat. */
constexpr size_t STAT_BYTES = 2048;

/** A path below /proc. */
class ProcPath {
 public:
  ProcPath(pid_t pid, const char* name) { snprintf(text_, sizeof text_, "/proc/%d/%s", pid, name); }
  ProcPath(pid_t pid, pid_t thread, const char* name) {
    snprintf(text_, sizeof text_, "/proc/%d/task/%d/%s", pid, thread, name);
  }
  const char* text() const { return text_; }

 private:
  char text_[64];
};

/** Reads the start of a file into `text`, and ends it with 0. */
bool readLine(const char* path, char* text, size_t size) {
  const int file = open(path, O_RDONLY | O_CLOEXEC);
  if (file < 0) return false;
  const ssize_t length = read(file, text, size - 1);
  close(file);
  if (length <= 0) return false;
  text[length] = 0;
  return true;
}

std::string readAll(const char* path) {
  std::string text;
  const int file = open(path, O_RDONLY | O_CLOEXEC);
  if (file < 0) return text;
  constexpr size_t STEP = 16384;
  for (ssize_t length = STEP; length > 0;) {
    const size_t had = text.size();
    text.resize(had + STEP);
    length = read(file, text.data() + had, STEP);
    text.resize(had + static_cast<size_t>(length > 0 ? length : 0));
  }
  close(file);
  return text;
}

/**
 * The fields of /proc/<pid>/stat from the third on, after the name of the program, which may contain spaces and
 * parentheses. Null: the line is malformed.
 */
const char* fieldsOf(const char* line) {
  const char* const end = strrchr(line, ')');
  return end == nullptr || end[1] == 0 ? nullptr : end + 2;
}

/** A field by its number in proc(5). */
uint64_t numberAt(const char* fields, int number) {
  for (int at = 3; at < number; at++) {
    fields = strchr(fields, ' ');
    if (fields == nullptr) return 0;
    fields++;
  }
  return strtoull(fields, nullptr, 10);
}

enum : int { PARENT = 4, SESSION = 6, START_TICKS = 22, EXIT_CODE = 52 };

template <typename Take>
bool eachNumberIn(const char* path, Take take) {
  DIR* const directory = opendir(path);
  if (directory == nullptr) return false;
  while (const dirent* entry = readdir(directory)) {
    if (entry->d_name[0] >= '1' && entry->d_name[0] <= '9') take(static_cast<pid_t>(atoi(entry->d_name)));
  }
  closedir(directory);
  return true;
}

/** `struct pidfd_info`, which older headers lack. */
struct PidfdInfo {
  uint64_t mask;
  uint64_t cgroup;
  uint32_t pid, tgid, ppid;
  uint32_t ids[8];
  int32_t exitCode;
  uint32_t coredumpMask, spare;
};
constexpr uint64_t INFO_EXIT = 1U << 3;
const unsigned long GET_INFO = _IOWR(0xFF, 11, PidfdInfo);

/** The exit status of a pidfd; `isRecorded` is false until the process is reaped. */
struct Record {
  bool isSupported;
  bool isRecorded;
  int status;
};

Record readRecord(int process) {
  PidfdInfo info{};
  info.mask = INFO_EXIT;
  const bool isSupported = ioctl(process, GET_INFO, &info) == 0;
  return {isSupported, isSupported && (info.mask & INFO_EXIT) != 0, info.exitCode};
}

/** Limits the wait for the parent to reap the process: init does at once, others may never. */
constexpr int MAX_TRIES = 20;
constexpr useconds_t TRY_US = 500;

}  // namespace

std::optional<Process> readProcess(pid_t pid) {
  char line[STAT_BYTES];
  if (!readLine(ProcPath(pid, "stat").text(), line, sizeof line)) return std::nullopt;
  const char* const fields = fieldsOf(line);
  if (fields == nullptr) return std::nullopt;
  const auto number = [fields](int at) { return numberAt(fields, at); };
  return Process{fields[0], static_cast<pid_t>(number(PARENT)), static_cast<pid_t>(number(SESSION)),
                 number(START_TICKS), static_cast<int>(number(EXIT_CODE))};
}

uint64_t ownStartTicks() {
  char line[STAT_BYTES];
  const char* const fields = readLine("/proc/self/stat", line, sizeof line) ? fieldsOf(line) : nullptr;
  return fields == nullptr ? 0 : numberAt(fields, START_TICKS);
}

bool appendChildren(pid_t pid, std::vector<pid_t>& children) {
  bool hasList = false;
  const bool lives = eachNumberIn(ProcPath(pid, "task").text(), [&](pid_t thread) {
    const ProcPath path(pid, thread, "children");
    const std::string text = readAll(path.text());
    hasList = hasList || !text.empty() || access(path.text(), R_OK) == 0;
    for (const char* at = text.c_str(); *at != 0;) {
      char* end = nullptr;
      const auto child = static_cast<pid_t>(strtol(at, &end, 10));
      if (end == at) break;
      children.push_back(child);
      at = end + strspn(end, " ");
    }
  });
  return hasList || !lives;
}

std::vector<pid_t> allProcesses() {
  std::vector<pid_t> all;
  eachNumberIn("/proc", [&all](pid_t pid) { all.push_back(pid); });
  return all;
}

std::string environmentOf(pid_t pid) {
  return readAll(ProcPath(pid, "environ").text());
}

int openProcess(pid_t pid) {
  return static_cast<int>(syscall(SYS_pidfd_open, pid, 0));
}

std::optional<int> exitStatusOf(int process, pid_t pid, uint64_t startTicks) {
  for (int tries = 0; tries < MAX_TRIES; tries++) {
    const Record record = readRecord(process);
    if (record.isRecorded) return record.status;
    if (!record.isSupported) break;
    usleep(TRY_US);
  }
  // The status of a zombie is visible to its own user.
  const auto found = readProcess(pid);
  struct stat owner{};
  const bool isOwn = stat(ProcPath(pid, "").text(), &owner) == 0 && owner.st_uid == geteuid();
  if (isOwn && found && found->startTicks == startTicks && found->state == 'Z') return found->status;
  return std::nullopt;
}

}  // namespace mete::launcher
