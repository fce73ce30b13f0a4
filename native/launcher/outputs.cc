/** Copying output, and the holder of pipes. */
#include "launcher/outputs.h"

#include <dirent.h>
#include <fcntl.h>
#include <sched.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <vector>

#include "launcher/processes.h"

namespace mete::launcher {

namespace {

constexpr size_t BUFFER = 64 * 1024;
/** The thread waits so long after small writes, to copy several at a time. */
constexpr useconds_t PAUSE_US = 500;
constexpr size_t LARGE = BUFFER / 2;
/** The most that a pipe can hold (/proc/sys/fs/pipe-max-size). */
constexpr size_t CAPACITY = 1024 * 1024;
constexpr int APPENDING = O_WRONLY | O_APPEND | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;

/** Files that stay free for the starts of other commands, which need none afterwards if they have no pipes. */
constexpr int SPARE_FILES = 64;

constexpr char HOLDER[] = "output-holder";
/** Much longer than a client needs to start the next launcher. */
constexpr unsigned HOLD_SECONDS = 60;

class Lock {
 public:
  explicit Lock(pthread_mutex_t& mutex) : mutex_(mutex) { pthread_mutex_lock(&mutex_); }
  ~Lock() { pthread_mutex_unlock(&mutex_); }
  Lock(const Lock&) = delete;
  Lock& operator=(const Lock&) = delete;

 private:
  pthread_mutex_t& mutex_;
};

/** Whether so few files can be opened that new ones, which get the lowest free numbers, should not stay open. */
bool isScarce(int file) {
  rlimit most{};
  return getrlimit(RLIMIT_NOFILE, &most) == 0 && most.rlim_cur < static_cast<rlim_t>(file) + SPARE_FILES;
}

/** An id is the number of a pipe, and above it a count of uses. That is 0 for the pipes of a former launcher. */
constexpr int NUMBER_BITS = 32;
uint64_t numberOf(uint64_t id) {
  return id & ((uint64_t{1} << NUMBER_BITS) - 1);
}

constexpr size_t MAX_FREE_PIPES = 256;
/** Has the path of the file of each pipe, in PATH_MAX bytes for each number. */
constexpr char TABLE[] = "output.paths";
off_t placeInTable(uint64_t id) {
  return static_cast<off_t>((numberOf(id) - 1) * PATH_MAX);
}

std::string pipeName(uint64_t id) {
  return "output-" + std::to_string(numberOf(id));
}
/** A link to the file, which takes precedence over the table. Older launchers have only links. */
std::string linkName(uint64_t id) {
  return "file-" + std::to_string(numberOf(id));
}

/**
 * The holder: waits for the end of the launcher, then closes all files but pipes, as the lock and the socket, and waits
 * until the next launcher ends it.
 */
[[noreturn]] void hold(pid_t launcher) {
  sigset_t ends;
  sigemptyset(&ends);
  sigaddset(&ends, SIGTERM);
  sigprocmask(SIG_SETMASK, &ends, nullptr);
  setsid();
  prctl(PR_SET_PDEATHSIG, SIGTERM);
  while (getppid() == launcher) sigwaitinfo(&ends, nullptr);
  DIR* const files = opendir("/proc/self/fd");
  while (const dirent* entry = files == nullptr ? nullptr : readdir(files)) {
    struct stat found{};
    const int file = atoi(entry->d_name);
    if (file != dirfd(files) && fstat(file, &found) == 0 && !S_ISFIFO(found.st_mode)) close(file);
  }
  sleep(HOLD_SECONDS);
  _exit(0);
}

}  // namespace

size_t writeAll(int file, const char* bytes, size_t length) {
  size_t written = 0;
  while (written < length) {
    const ssize_t count = write(file, bytes + written, length - written);
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) break;
    written += static_cast<size_t>(count);
  }
  return written;
}

size_t appendOutput(int file, const char* bytes, size_t length, size_t& unreported) {
  if (unreported > 0) {
    const std::string note = "\n[" + std::to_string(unreported) + " bytes of output are missing: disk full]\n";
    if (writeAll(file, note.data(), note.size()) == note.size()) unreported = 0;
  }
  const size_t lost = length - writeAll(file, bytes, length);
  unreported += lost;
  return lost;
}

struct Outputs::Output {
  Output(int pipeEnd, int target, std::optional<uid_t> owner) : pipe(pipeEnd), file(target), user(owner) {}
  ~Output() {
    close(pipe);
    close(file);
  }
  Output(const Output&) = delete;
  Output& operator=(const Output&) = delete;

  const int pipe;
  const int file;
  /** Absent: the pipe is not reused. Guarded by `Outputs::lock_`. */
  std::optional<uid_t> user;
  bool isOver = false;
  /** Bytes that were not written since the last success. */
  size_t lost = 0;
  pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
};

Outputs::Outputs(int directory)
    : directory_(directory), poll_(epoll_create1(EPOLL_CLOEXEC)), wake_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  epoll_event event{};
  event.events = EPOLLIN;
  event.data.u64 = 0;
  epoll_ctl(poll_, EPOLL_CTL_ADD, wake_, &event);
  openTable();
  recover();
  endFormerHolder();
  startHolder();
  resume();
}

Outputs::~Outputs() {
  stop();
  if (holder_ > 0) kill(holder_, SIGKILL);
  unlinkat(directory_, HOLDER, 0);
  removeFreePipes();
  if (outputs_.empty()) unlinkat(directory_, TABLE, 0);
  close(table_);
  close(poll_);
  close(wake_);
}

void Outputs::moveTo(int directory) {
  const Lock lock(lock_);
  directory_ = directory;
  // The pipes were removed with the former directory.
  for (const FreePipe& pipe : free_) unused_.push_back(pipe.number);
  free_.clear();
  for (const auto& [id, output] : outputs_) output->user.reset();
  close(table_);
  openTable();
}

void Outputs::openTable() {
  table_ = openat(directory_, TABLE, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
}

std::string Outputs::pathOf(uint64_t id) const {
  char path[PATH_MAX];
  ssize_t length = readlinkat(directory_, linkName(id).c_str(), path, sizeof path - 1);
  if (length < 0) length = pread(table_, path, sizeof path - 1, placeInTable(id));
  path[std::max<ssize_t>(length, 0)] = 0;
  return path;
}

void Outputs::handOver() {
  drainAll();
  stop();
  removeFreePipes();
  for (const auto& [id, output] : outputs_) {
    output->user.reset();
    if (symlinkat(pathOf(id).c_str(), directory_, linkName(id).c_str()) != 0) continue;
  }
}

void Outputs::resume() {
  isRunning_ = pthread_create(&thread_, nullptr, run, this) == 0;
}

void Outputs::stop() {
  if (!isRunning_) return;
  const uint64_t one = 1;
  if (write(wake_, &one, sizeof one) < 0) return;
  pthread_join(thread_, nullptr);
  isRunning_ = false;
  uint64_t count = 0;
  if (read(wake_, &count, sizeof count) < 0) return;
}

void* Outputs::run(void* self) {
  static_cast<Outputs*>(self)->copyAll();
  return nullptr;
}

void Outputs::copyAll() {
  for (;;) {
    epoll_event events[64];
    const int count = epoll_wait(poll_, events, std::size(events), -1);
    size_t most = 0;
    for (int i = 0; i < count; i++) {
      const uint64_t id = events[i].data.u64;
      if (id == 0) return;
      if (const auto output = find(id)) most = std::max(most, copy(id, *output, false));
    }
    if (most < LARGE) usleep(PAUSE_US);
  }
}

void Outputs::startHolder() {
  const pid_t launcher = getpid();
  const auto pid = static_cast<pid_t>(syscall(SYS_clone, CLONE_FILES | SIGCHLD, nullptr, nullptr, nullptr, nullptr));
  if (pid == 0) hold(launcher);
  holder_ = std::max(pid, 0);
  const auto process = readProcess(holder_);
  const int file = openat(directory_, HOLDER, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
  if (file < 0) return;
  if (process) dprintf(file, "%d %llu\n", holder_, static_cast<unsigned long long>(process->startTicks));
  close(file);
}

void Outputs::endFormerHolder() {
  const int file = openat(directory_, HOLDER, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
  if (file < 0) return;
  char text[64]{};
  int pid = 0;
  unsigned long long startTicks = 0;
  const bool isRead = read(file, text, sizeof text - 1) > 0 && sscanf(text, "%d %llu", &pid, &startTicks) == 2;
  close(file);
  const auto process = isRead && pid > 1 ? readProcess(pid) : std::nullopt;
  if (process && process->startTicks == startTicks) kill(pid, SIGKILL);
}

/** Opens the pipes of a former launcher. */
void Outputs::recover() {
  const int copy = openat(directory_, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  DIR* const entries = copy < 0 ? nullptr : fdopendir(copy);
  std::vector<uint64_t> ids;
  while (const dirent* entry = entries == nullptr ? nullptr : readdir(entries)) {
    const std::string name = entry->d_name;
    if (name.starts_with("output-") && name != HOLDER) ids.push_back(strtoull(name.c_str() + 7, nullptr, 10));
  }
  if (entries != nullptr) closedir(entries);
  for (const uint64_t id : ids) {
    const int pipe = openat(directory_, pipeName(id).c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    const int file = ::open(pathOf(id).c_str(), APPENDING);
    if (pipe >= 0 && file >= 0) {
      add(id, pipe, file, std::nullopt);
      continue;
    }
    removePipe(id);
    if (pipe >= 0) close(pipe);
    if (file >= 0) close(file);
  }
  // The commands of some have ended.
  drainAll();
}

uint64_t Outputs::takePipe(std::optional<uid_t> user) {
  const Lock lock(lock_);
  const auto found = std::find_if(free_.rbegin(), free_.rend(), [&](const FreePipe& one) { return one.user == user; });
  if (found != free_.rend()) {
    const uint64_t number = found->number;
    free_.erase(std::next(found).base());
    return number;
  }
  for (;;) {
    if (unused_.empty()) unused_.push_back(++last_);
    const uint64_t number = unused_.back();
    const bool isCreated = mkfifoat(directory_, pipeName(number).c_str(), 0600) == 0;
    // A pipe of a former launcher may have the number.
    if (!isCreated && errno != EEXIST) return 0;
    unused_.pop_back();
    if (isCreated) return number;
  }
}

void Outputs::removePipe(uint64_t number) {
  unlinkat(directory_, linkName(number).c_str(), 0);
  unlinkat(directory_, pipeName(number).c_str(), 0);
  if (number > 0 && number <= last_) unused_.push_back(number);
}

void Outputs::removeFreePipes() {
  const Lock lock(lock_);
  for (const FreePipe& pipe : free_) removePipe(pipe.number);
  free_.clear();
}

int Outputs::open(int file, const std::string& path, std::optional<uid_t> user, uint64_t& id) {
  id = 0;
  const uint64_t number = isRunning_ && path.size() < PATH_MAX ? takePipe(user) : 0;
  if (number == 0) return -1;
  const std::string name = pipeName(number);
  const auto length = static_cast<ssize_t>(path.size() + 1);
  const bool isNamed = pwrite(table_, path.c_str(), path.size() + 1, placeInTable(number)) == length;
  const int reader = openat(directory_, name.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  const int writer = openat(directory_, name.c_str(), O_RDWR | O_CLOEXEC);
  const int target = fcntl(file, F_DUPFD_CLOEXEC, 0);
  if (isNamed && reader >= 0 && writer >= 0 && target >= 0 && !isScarce(std::max(reader, target))) {
    id = (++uses_ << NUMBER_BITS) | number;
    add(id, reader, target, user);
    return writer;
  }
  for (const int opened : {reader, writer, target}) {
    if (opened >= 0) close(opened);
  }
  const Lock lock(lock_);
  removePipe(number);
  return -1;
}

void Outputs::add(uint64_t id, int pipe, int file, std::optional<uid_t> user) {
  {
    const Lock lock(lock_);
    outputs_[id] = std::make_shared<Output>(pipe, file, user);
  }
  epoll_event event{};
  event.events = EPOLLIN;
  event.data.u64 = id;
  epoll_ctl(poll_, EPOLL_CTL_ADD, pipe, &event);
}

std::shared_ptr<Outputs::Output> Outputs::find(uint64_t id) {
  const Lock lock(lock_);
  const auto found = outputs_.find(id);
  return found == outputs_.end() ? nullptr : found->second;
}

size_t Outputs::copy(uint64_t id, Output& output, bool isAll) {
  const Lock lock(output.lock);
  char bytes[BUFFER];
  size_t copied = 0;
  while (!output.isOver && copied < CAPACITY) {
    const ssize_t length = read(output.pipe, bytes, sizeof bytes);
    if (length < 0 && errno == EINTR) continue;
    // All processes that could write have ended.
    if (length == 0) remove(id, output);
    if (length <= 0) break;
    const auto size = static_cast<size_t>(length);
    const size_t lost = appendOutput(output.file, bytes, size, output.lost);
    if (lost > 0) addMissing(id, lost);
    copied += size;
    if (!isAll) break;
  }
  return copied;
}

void Outputs::addMissing(uint64_t id, size_t bytes) {
  const Lock lock(lock_);
  missing_[id] += bytes;
}

uint64_t Outputs::takeMissing(const OutputIds& ids) {
  const Lock lock(lock_);
  uint64_t bytes = 0;
  for (const uint64_t id : ids) {
    const auto found = missing_.find(id);
    if (found == missing_.end()) continue;
    bytes += found->second;
    missing_.erase(found);
  }
  return bytes;
}

void Outputs::remove(uint64_t id, Output& output) {
  output.isOver = true;
  epoll_ctl(poll_, EPOLL_CTL_DEL, output.pipe, nullptr);
  const Lock lock(lock_);
  if (output.user)
    free_.push_back({numberOf(id), *output.user});
  else
    removePipe(numberOf(id));
  if (free_.size() > MAX_FREE_PIPES) {
    removePipe(free_.front().number);
    free_.erase(free_.begin());
  }
  outputs_.erase(id);
}

void Outputs::drain(const OutputIds& ids) {
  for (const uint64_t id : ids) {
    if (const auto output = id == 0 ? nullptr : find(id)) copy(id, *output, true);
  }
}

void Outputs::drainAll() {
  std::vector<uint64_t> ids;
  {
    const Lock lock(lock_);
    for (const auto& [id, output] : outputs_) ids.push_back(id);
  }
  for (const uint64_t id : ids) drain({id, 0});
}

}  // namespace mete::launcher
