/**
 * Between vfork(2) and execve(2) the child shares the memory of the launcher, which is suspended. So the child only
 * makes system calls, and changes its user without the functions of glibc, which synchronize threads. It reports an
 * error in a variable.
 */
#include "launcher/start.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>

#include "launcher/processes.h"

namespace mete::launcher {

namespace {

constexpr int NOT_STARTED = 127;
constexpr mode_t OUTPUT_MODE = 0644;

class Child {
 public:
  Child(const Launch& launch, const Inheritance& inheritance, const int* streams, volatile Started& started)
      : launch_(launch), inheritance_(inheritance), streams_(streams), started_(started) {}

  [[noreturn]] void become(int notes, std::string& note) {
    setsid();
    writeNote(notes, note);
    joinControlGroups();
    limitOpenFiles();
    mountAccountFiles();
    check(chdir(launch_.directory) == 0, "directory");
    mountOverlay();
    useStreams();
    switchUser();
    sigprocmask(SIG_SETMASK, &inheritance_.signals, nullptr);
    execute();
  }

 private:
  void check(bool worked, const char* step) {
    if (worked) return;
    started_.error = errno;
    started_.step = step;
    _exit(NOT_STARTED);
  }

  /** Errors are ignored, since they only affect recovery. */
  void writeNote(int notes, std::string& note) {
    const uint64_t startTicks = ownStartTicks();
    char* const end = note.data() + note.size();
    putNumber(end - NUMBER_FIELD - sizeof(uint64_t), static_cast<uint64_t>(getpid()));
    putNumber(end - sizeof(uint64_t), startTicks);
    started_.startTicks = startTicks;
    if (notes >= 0 && write(notes, note.data(), note.size()) < 0) return;
  }

  void joinControlGroups() {
    for (const char* path : launch_.controlGroups) {
      const int file = open(path, O_WRONLY | O_CLOEXEC);
      // 0 is the writing process.
      check(file >= 0 && write(file, "0", 1) == 1, "control group");
      close(file);
    }
  }

  void limitOpenFiles() {
    rlimit limit = inheritance_.openFiles;
    if (launch_.openFiles > 0) limit.rlim_cur = launch_.openFiles;
    check(setrlimit(RLIMIT_NOFILE, &limit) == 0, "limit of open files");
  }

  /** The namespace and its mounts disappear with their last process, however that ends. */
  static bool enterMountNamespace() {
    return unshare(CLONE_NEWNS) == 0 && mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) == 0;
  }

  /** Errors are ignored, since most commands need no account. */
  void mountAccountFiles() {
    if (launch_.accountFiles == nullptr || !enterMountNamespace() || chdir(launch_.accountFiles) != 0) return;
    mount("passwd", "/etc/passwd", nullptr, MS_BIND, nullptr);
    mount("group", "/etc/group", nullptr, MS_BIND, nullptr);
  }

  void mountOverlay() {
    if (launch_.overlay == nullptr) return;
    check(enterMountNamespace(), "mount namespace");
    check(mount("overlay", "rootfs", "overlay", 0, launch_.overlay) == 0, "overlay");
  }

  /** A pipe without a writer would block the launcher. */
  int openInput() {
    if (launch_.input == nullptr) return open("/dev/null", O_RDONLY | O_CLOEXEC);
    const int file = open(launch_.input, O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC);
    return file >= 0 && fcntl(file, F_SETFL, 0) == 0 ? file : -1;
  }

  void useStreams() {
    const int files[] = {openInput(), streams_[0], streams_[1]};
    for (int i = 0; i < 3; i++) check(files[i] >= 0 && dup2(files[i], i) == i, "output");
  }

  void switchUser() {
    if (!launch_.switchesUser) return;
    const auto [user, group] = std::pair{launch_.user, launch_.group};
    check(syscall(SYS_setgroups, launch_.groups.size(), launch_.groups.data()) == 0, "groups");
    check(syscall(SYS_setresgid, group, group, group) == 0, "group");
    check(syscall(SYS_setresuid, user, user, user) == 0, "user");
  }

  /** As execvp(3): a file of unknown format is a shell script. */
  [[noreturn]] void execute() {
    char* const* const variables = launch_.variables.data();
    int reason = ENOENT;
    for (const std::string& program : launch_.programs) {
      execve(program.c_str(), launch_.arguments.data(), variables);
      if (errno == ENOEXEC) {
        const_cast<Launch&>(launch_).shellArguments[1] = const_cast<char*>(program.c_str());
        execve(launch_.shellArguments[0], launch_.shellArguments.data(), variables);
      }
      const bool isElsewhere = errno == ENOENT || errno == ENOTDIR || errno == ESTALE || errno == ENODEV;
      if (!isElsewhere) reason = errno;
      if (!isElsewhere && errno != EACCES) break;
    }
    errno = reason;
    check(false, "program");
    _exit(NOT_STARTED);
  }

  const Launch& launch_;
  const Inheritance& inheritance_;
  const int* const streams_;
  volatile Started& started_;
};

/** The open output of a command. */
class Streams {
 public:
  Streams() = default;
  ~Streams() {
    for (const int file : files) {
      if (file >= 0) close(file);
    }
  }
  Streams(const Streams&) = delete;
  Streams& operator=(const Streams&) = delete;

  /** False: errno says why. */
  bool open(const Launch& launch, Outputs& outputs, OutputIds& ids) {
    for (size_t i = 0; i < 2; i++) {
      files[i] = launch.output[i] == nullptr ? ::open("/dev/null", O_WRONLY | O_CLOEXEC) : openFile(launch, i);
      if (files[i] < 0) return false;
      if (launch.output[i] == nullptr) continue;
      const int pipe = outputs.open(files[i], pathOf(launch, i), userOf(launch), ids[i]);
      if (pipe < 0) continue;
      close(files[i]);
      files[i] = pipe;
      // The command may open it again.
      if (launch.switchesUser && fchown(pipe, launch.user, launch.group) != 0) return false;
    }
    return true;
  }

  int files[2] = {-1, -1};

 private:
  /** Absent for containers: their runtime starts as root, and passes the pipe to any user. */
  static std::optional<uid_t> userOf(const Launch& launch) {
    if (launch.pidFile != nullptr || launch.overlay != nullptr) return std::nullopt;
    return launch.switchesUser ? launch.user : geteuid();
  }

  static std::string pathOf(const Launch& launch, size_t i) {
    const std::string path = launch.output[i];
    return path.starts_with('/') ? path : std::string(launch.directory) + '/' + path;
  }

  /** The task may have fetched a link or a pipe of this name. */
  static int openFile(const Launch& launch, size_t i) {
    const int flags = O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;
    const int file = ::open(pathOf(launch, i).c_str(), flags, OUTPUT_MODE);
    struct stat found{};
    if (file < 0) return -1;
    errno = EPERM;
    const bool isOwn = fstat(file, &found) == 0 && S_ISREG(found.st_mode) && found.st_nlink <= 1;
    if (isOwn && (!launch.switchesUser || fchown(file, launch.user, launch.group) == 0)) return file;
    const int error = errno;
    close(file);
    errno = error;
    return -1;
  }
};

}  // namespace

Started start(const Launch& launch, const Inheritance& inheritance, int notes, std::string& note, Outputs& outputs,
              OutputIds& ids) {
  Streams streams;
  if (!streams.open(launch, outputs, ids)) {
    const int error = errno;
    struct stat found{};
    return {0, 0, error, stat(launch.directory, &found) == 0 ? "output" : "directory"};
  }
  volatile Started started{};
  Child child(launch, inheritance, streams.files, started);
  const pid_t pid = vfork();
  if (pid == 0) child.become(notes, note);
  if (pid < 0) return {0, 0, errno, "process"};
  if (started.error != 0) waitpid(pid, nullptr, 0);
  return {pid, started.startTicks, started.error, started.step};
}

}  // namespace mete::launcher
