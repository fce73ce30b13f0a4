/** Runs the indices of a range. */
#include "launcher/range.h"

#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/sendfile.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <climits>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <string>
#include <vector>

#include "launcher/outputs.h"
#include "launcher/processes.h"

namespace mete::launcher {

namespace {

constexpr char EVENTS_FILE[] = ".mete-range";
constexpr sockaddr_un FOLDERS_SOCKET{AF_UNIX, ".mete-folders"};
constexpr const char* STREAM_FILES[] = {"stdout", "stderr"};
constexpr char LOGS_SUFFIX[] = ".mete-logs";
constexpr size_t RANGE_BUFFER = 64 * 1024;
/** Enough reads for the largest pipe. A process outside of the task may keep writing to it. */
constexpr int LAST_READS = 32;
constexpr int NOT_EXECUTED = 127;

/** Positions in the arguments. */
enum RangeArgument {
  FIRST_INDEX = 2,
  LAST_INDEX,
  LIMIT_MS,
  ID_PREFIX,
  ID_SUFFIX,
  OOM_FILE,
  SKIP,
  RANGE_PROGRAM,
  RANGE_ARGV,
};

class OwnedFile {
 public:
  explicit OwnedFile(int file = -1) : file_(file) {}
  ~OwnedFile() { reset(); }
  OwnedFile(const OwnedFile&) = delete;
  OwnedFile& operator=(const OwnedFile&) = delete;

  int get() const { return file_; }
  bool isOpen() const { return file_ >= 0; }
  void reset(int file = -1) {
    if (file_ >= 0) close(file_);
    file_ = file;
  }

 private:
  int file_;
};

/** Absent if the directory cannot be read. */
std::optional<std::vector<std::string>> namesIn(const std::string& directory) {
  DIR* const entries = opendir(directory.c_str());
  if (entries == nullptr) return std::nullopt;
  std::vector<std::string> names;
  while (const dirent* entry = readdir(entries)) {
    const std::string name = entry->d_name;
    if (name != "." && name != "..") names.push_back(name);
  }
  closedir(entries);
  return names;
}

/** Copies a file, link or directory of the working directory to the same path below `target`. */
bool copyTo(int target, const std::string& path) {
  struct stat found{};
  if (lstat(path.c_str(), &found) != 0) return false;
  const mode_t mode = found.st_mode & ACCESSPERMS;
  const timespec times[] = {found.st_atim, found.st_mtim};
  if (S_ISLNK(found.st_mode)) {
    char link[PATH_MAX]{};
    return readlink(path.c_str(), link, sizeof link - 1) > 0 && symlinkat(link, target, path.c_str()) == 0;
  }
  if (S_ISDIR(found.st_mode)) {
    const auto names = namesIn(path);
    if (!names || mkdirat(target, path.c_str(), S_IRWXU) != 0) return false;
    const auto copy = [&](const std::string& name) { return copyTo(target, path + '/' + name); };
    return std::all_of(names->begin(), names->end(), copy) && fchmodat(target, path.c_str(), mode, 0) == 0;
  }
  if (!S_ISREG(found.st_mode)) return false;
  const OwnedFile from(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  const OwnedFile to(openat(target, path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR));
  for (off_t at = 0; at < found.st_size;) {
    if (sendfile(to.get(), from.get(), &at, static_cast<size_t>(found.st_size - at)) <= 0) return false;
  }
  return fchmod(to.get(), mode) == 0 && futimens(to.get(), times) == 0;
}

/** Standard output or error of an index. */
struct IndexStream {
  OwnedFile file;
  OwnedFile reader;
  OwnedFile writer;
  size_t unreported = 0;
};

/** The directory, output and process of one index. */
struct IndexRun {
  OwnedFile directory;
  IndexStream streams[2];
  pid_t pid = 0;
  /** The wait status. */
  std::optional<int> status;
  size_t missing = 0;
};

class Range {
 public:
  explicit Range(char** arguments) : arguments_(arguments), limitMs_(atol(arguments[LIMIT_MS])) {}

  int run() {
    const bool hasOwnDirectories = setUp();
    if (!events_.isOpen() || !signals_.isOpen()) return EX_IOERR;
    const long first = atol(arguments_[FIRST_INDEX]);
    const long last = atol(arguments_[LAST_INDEX]);
    if (!hasOwnDirectories || !prepare(first)) {
      if (!isSupplied_ && note("plain")) execute();
      return EX_IOERR;
    }
    if (!note("range")) return EX_IOERR;
    for (long index = first;; index++) {
      if (!start(index)) return EX_OSERR;
      follow();
      const std::string exit = exitEvent();
      const bool goesOn = run_->status == 0 && run_->missing == 0 && index < last && mayContinue();
      if (goesOn && awaitDirectory() && prepare(index + 1) && note("next " + std::to_string(elapsedMs()))) continue;
      return note(exit) ? EX_OK : EX_IOERR;
    }
  }

 private:
  using Clock = std::chrono::steady_clock;

  /** False if the indices cannot have directories, as when the task has a file `tasks`. */
  bool setUp() {
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    sigset_t all;
    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, nullptr);
    signals_.reset(signalfd(-1, &all, SFD_CLOEXEC | SFD_NONBLOCK));
    oomEvents_.reset(open(arguments_[OOM_FILE], O_RDONLY | O_CLOEXEC));
    const auto names = namesIn(".");
    events_.reset(open(EVENTS_FILE, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0644));
    const char* const sandbox = getenv("MESOS_SANDBOX");
    struct stat found{};
    if (!names || sandbox == nullptr || stat(".", &found) != 0) return false;
    sandbox_ = sandbox;
    const char* const home = getenv("HOME");
    isHome_ = home != nullptr && sandbox_ == home;
    mode_ = found.st_mode & ACCESSPERMS;
    files_ = *names;
    const std::string logs = "../" + sandbox_.substr(sandbox_.rfind('/') + 1) + LOGS_SUFFIX;
    hasLogFolders_ = lstat(logs.c_str(), &found) == 0;
    if (!hasLogFolders_) {
      for (const char* name : STREAM_FILES) std::erase(files_, name);
    }
    isSupplied_ = stat(("tasks/" + idOf(atol(arguments_[FIRST_INDEX]))).c_str(), &found) == 0;
    if (!isSupplied_) return mkdir("tasks", mode_) == 0;

    files_.clear();
    agent_.reset(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const auto* const address = reinterpret_cast<const sockaddr*>(&FOLDERS_SOCKET);
    if (connect(agent_.get(), address, sizeof FOLDERS_SOCKET) != 0) agent_.reset();
    return true;
  }

  /** False if the agent is to supply the directory of the next index, and has not within the time of the range. */
  bool awaitDirectory() {
    if (!isSupplied_) return true;

    char byte = '\n';
    pollfd answer{agent_.get(), POLLIN, 0};
    if (send(agent_.get(), &byte, 1, MSG_NOSIGNAL) != 1) return false;
    if (poll(&answer, 1, static_cast<int>(std::max(0L, limitMs_ - elapsedMs()))) != 1) return false;
    return read(agent_.get(), &byte, 1) == 1 && mayContinue();
  }

  long elapsedMs() const {
    return static_cast<long>(std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - begin_).count());
  }

  bool note(const std::string& event) {
    const std::string line = event + '\n';
    return writeAll(events_.get(), line.data(), line.size()) == line.size();
  }

  std::string exitEvent() const {
    return "exit " + std::to_string(run_->status.value_or(0)) + ' ' + std::to_string(run_->missing);
  }

  void seal() {
    if (!isSealed_) note("last");
    isSealed_ = true;
  }

  bool mayContinue() {
    readSignals();
    return !isSealed_ && elapsedMs() < limitMs_ && !mayHaveOomKill();
  }

  bool mayHaveOomKill() const {
    if (*arguments_[OOM_FILE] == 0) return false;
    char text[512]{};
    if (pread(oomEvents_.get(), text, sizeof text - 1, 0) <= 0) return true;
    return strstr(text, "oom_kill ") != nullptr && strstr(text, "oom_kill 0\n") == nullptr;
  }

  std::string idOf(long index) const { return arguments_[ID_PREFIX] + std::to_string(index) + arguments_[ID_SUFFIX]; }

  bool prepare(long index) {
    IndexRun& run = run_.emplace();
    const std::string path = "tasks/" + idOf(index);
    if (!isSupplied_ && mkdir(path.c_str(), mode_) != 0) return false;
    run.directory.reset(open(path.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    const std::string logs = hasLogFolders_ ? "../" + idOf(index) + LOGS_SUFFIX + '/' : "";
    if (hasLogFolders_ && mkdirat(run.directory.get(), logs.c_str(), mode_) != 0) return false;
    for (size_t i = 0; i < 2; i++) {
      IndexStream& stream = run.streams[i];
      const int flags = O_WRONLY | O_APPEND | O_CREAT | O_EXCL | O_CLOEXEC;
      const std::string log = logs + STREAM_FILES[i];
      stream.file.reset(openat(run.directory.get(), log.c_str(), flags, 0644));
      int ends[2];
      if (!stream.file.isOpen() || pipe2(ends, O_CLOEXEC) != 0) return false;
      stream.reader.reset(ends[0]);
      stream.writer.reset(ends[1]);
    }
    const auto copy = [&](const std::string& name) { return copyTo(run.directory.get(), name); };
    return std::all_of(files_.begin(), files_.end(), copy);
  }

  bool start(long index) {
    const std::string id = idOf(index);
    const std::string directory = sandbox_ + "/tasks/" + id;
    setenv("METE_INDEX", std::to_string(index).c_str(), 1);
    setenv("MESOS_TASK_ID", id.c_str(), 1);
    for (const char* name : {"MESOS_SANDBOX", "MESOS_DIRECTORY", "PWD"}) setenv(name, directory.c_str(), 1);
    if (isHome_) setenv("HOME", directory.c_str(), 1);
    const pid_t pid = vfork();
    if (pid == 0) become();
    run_->pid = pid;
    for (IndexStream& stream : run_->streams) stream.writer.reset();
    return pid > 0;
  }

  /** Runs between vfork(2) and execve(2). */
  [[noreturn]] void become() const {
    setsid();
    const auto& [out, err] = run_->streams;
    const bool hasOutput = dup2(out.writer.get(), STDOUT_FILENO) >= 0 && dup2(err.writer.get(), STDERR_FILENO) >= 0;
    if (hasOutput && fchdir(run_->directory.get()) == 0) execute();
    _exit(NOT_EXECUTED);
  }

  [[noreturn]] void execute() const {
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, nullptr);
    char** const argv = arguments_ + RANGE_ARGV;
    const long skip = atol(arguments_[SKIP]);
    if (skip > 0) execvp(argv[skip], argv + skip);
    execvp(arguments_[RANGE_PROGRAM], argv);
    _exit(NOT_EXECUTED);
  }

  /** Copies output until the index has ended. After SIGTERM its other processes may use the grace period. */
  void follow() {
    bool hasChildren = true;
    while (!run_->status || (isTerminating_ && hasChildren)) {
      if (elapsedMs() >= limitMs_) seal();
      const bool hasSignals = copyOutput(isSealed_ ? -1 : static_cast<int>(std::max(0L, limitMs_ - elapsedMs())));
      if (!hasSignals) continue;
      readSignals();
      hasChildren = reap();
    }
    if (hasChildren) killChildren();
    const auto& [out, err] = run_->streams;
    for (int i = 0; i < LAST_READS && (out.reader.isOpen() || err.reader.isOpen()); i++) copyOutput(0);
  }

  /** Waits for output or signals. Returns whether signals are pending. */
  bool copyOutput(int timeoutMs) {
    IndexStream* const streams = run_->streams;
    pollfd files[] = {
        {streams[0].reader.get(), POLLIN, 0}, {streams[1].reader.get(), POLLIN, 0}, {signals_.get(), POLLIN, 0}};
    if (poll(files, std::size(files), timeoutMs) <= 0) return false;
    for (size_t i = 0; i < 2; i++) {
      if (files[i].revents == 0) continue;
      char bytes[RANGE_BUFFER];
      const ssize_t length = (files[i].revents & POLLIN) == 0 ? 0 : read(files[i].fd, bytes, sizeof bytes);
      IndexStream& stream = streams[i];
      if (length <= 0)
        stream.reader.reset();
      else
        run_->missing += appendOutput(stream.file.get(), bytes, static_cast<size_t>(length), stream.unreported);
    }
    return files[2].revents != 0;
  }

  void readSignals() {
    // Signals of one number are merged, except real-time signals.
    signalfd_siginfo signals[32];
    const ssize_t length = read(signals_.get(), signals, sizeof signals);
    for (size_t i = 0; length > 0 && i < static_cast<size_t>(length) / sizeof signals[0]; i++) {
      if (signals[i].ssi_signo == SIGTERM) isTerminating_ = true;
    }
    if (isTerminating_) seal();
  }

  /** Returns whether children are left. */
  bool reap() {
    for (;;) {
      int status = 0;
      const pid_t pid = waitpid(-1, &status, WNOHANG);
      if (pid <= 0) return pid == 0;
      if (pid != run_->pid) continue;
      run_->status = status;
      // This process may be killed while it waits for the others.
      if (isTerminating_) note(exitEvent());
    }
  }

  /** The children of a killed child become those of this process. If one cannot be killed, the range ends. */
  void killChildren() {
    while (reap()) {
      std::vector<pid_t> children;
      const bool isListed = appendChildren(getpid(), children);
      const auto isKilled = [](pid_t pid) { return kill(pid, SIGKILL) == 0; };
      if (!isListed || children.empty() || !std::all_of(children.begin(), children.end(), isKilled)) {
        kill(-run_->pid, SIGKILL);
        return seal();
      }
      waitpid(children.front(), nullptr, 0);
    }
  }

  char** const arguments_;
  const long limitMs_;
  const Clock::time_point begin_ = Clock::now();
  OwnedFile events_;
  OwnedFile signals_;
  OwnedFile oomEvents_;
  std::string sandbox_;
  /** The sandbox is the home directory of the user, so each index gets its own. */
  bool isHome_ = false;
  mode_t mode_ = 0;
  /** What the agent has fetched into the sandbox. */
  std::vector<std::string> files_;
  /** The logs of each index are beside its directory, as those of the sandbox are. */
  bool hasLogFolders_ = false;
  /** The agent supplies the directories of the indices, with their files. */
  bool isSupplied_ = false;
  OwnedFile agent_;
  std::optional<IndexRun> run_;
  bool isSealed_ = false;
  bool isTerminating_ = false;
};

}  // namespace

int runRange(int count, char** arguments) {
  const long skip = count > RANGE_ARGV ? atol(arguments[SKIP]) : -1;
  if (skip >= 0 && skip < count - RANGE_ARGV) return Range(arguments).run();
  fputs("usage: mete_launcher --range FIRST LAST LIMIT_MS PREFIX SUFFIX OOM_FILE SKIP PROGRAM ARGUMENT...\n", stderr);
  return EX_USAGE;
}

}  // namespace mete::launcher
