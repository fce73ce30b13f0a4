/** Runs a program on a pseudo-terminal (terminal.h). */
#include "launcher/terminal.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>

namespace mete::launcher {

namespace {

constexpr int USAGE = 2;
constexpr int CANNOT_EXECUTE = 126;
/** The end of the input for a program that reads lines from a terminal. */
constexpr char END_OF_INPUT = 4;
/** The interval of checks for the end of the program: its children may keep the terminal open. */
constexpr int LOOK_MS = 100;

void resize(int terminal, int rows, int columns) {
  winsize size{};
  size.ws_row = static_cast<unsigned short>(rows);
  size.ws_col = static_cast<unsigned short>(columns);
  ioctl(terminal, TIOCSWINSZ, &size);
}

/** Becomes the program. The terminal controls it, so that Ctrl-C and changes of the size send signals. */
[[noreturn]] void become(const char* path, char** arguments) {
  setsid();
  const int own = open(path, O_RDWR);
  if (own < 0 || ioctl(own, TIOCSCTTY, 0) != 0) _exit(CANNOT_EXECUTE);
  for (const int file : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) dup2(own, file);
  if (own > STDERR_FILENO) close(own);
  signal(SIGPIPE, SIG_DFL);
  execvp(arguments[0], arguments + 1);
  fprintf(stderr, "%s: %s\n", arguments[0], strerror(errno));
  _exit(errno == ENOENT ? CANNOT_EXECUTE + 1 : CANNOT_EXECUTE);
}

bool writeAll(int file, const char* bytes, ssize_t length) {
  while (length > 0) {
    const ssize_t written = write(file, bytes, static_cast<size_t>(length));
    if (written < 0 && errno == EINTR) continue;
    if (written <= 0) return false;
    bytes += written;
    length -= written;
  }
  return true;
}

/** Copies what is there; false at the end of the stream. */
bool copy(int from, int to) {
  char bytes[16 * 1024];
  const ssize_t length = read(from, bytes, sizeof bytes);
  if (length < 0 && (errno == EINTR || errno == EAGAIN)) return true;
  return length > 0 && writeAll(to, bytes, length);
}

/** The frames of standard input, and the data that the terminal has not taken yet. */
class Input {
 public:
  explicit Input(int terminal) : terminal_(terminal) {}

  /** Whether data waits: a program that prints may not read before its output is copied. */
  bool isBehind() const { return !waiting_.empty(); }

  /** Handles what is there; false at the end of the stream or for an invalid frame. */
  bool take() {
    char bytes[16 * 1024];
    const ssize_t length = read(STDIN_FILENO, bytes, sizeof bytes);
    if (length <= 0) return length < 0 && errno == EINTR;
    text_.append(bytes, static_cast<size_t>(length));
    size_t at = 0;
    while (text_.size() >= at + HEAD_BYTES) {
      const size_t size = number(at + 1);
      if (text_.size() < at + HEAD_BYTES + size) break;
      const size_t start = at + HEAD_BYTES;
      if (text_[at] == SIZE_FRAME && size == 4)
        resize(terminal_, number(start), number(start + 2));
      else if (text_[at] == DATA_FRAME)
        waiting_.append(text_, start, size);
      else
        return false;
      at = start + size;
    }
    text_.erase(0, at);
    return true;
  }

  void end() { waiting_ += END_OF_INPUT; }

  /** Writes as much as the terminal takes. */
  void flush() {
    const ssize_t written = isBehind() ? write(terminal_, waiting_.data(), waiting_.size()) : 0;
    if (written > 0) waiting_.erase(0, static_cast<size_t>(written));
  }

 private:
  static constexpr size_t HEAD_BYTES = 3;
  static constexpr char DATA_FRAME = 0;
  static constexpr char SIZE_FRAME = 1;

  int number(size_t at) const {
    return static_cast<unsigned char>(text_[at]) | static_cast<unsigned char>(text_[at + 1]) << 8;
  }

  const int terminal_;
  std::string text_;
  std::string waiting_;
};

/** Connects the streams until the program has ended and its output is copied. Returns its wait status. */
int serve(int terminal, pid_t program) {
  fcntl(terminal, F_SETFL, O_RDWR | O_NONBLOCK);
  Input input(terminal);
  int status = 0;
  bool hasEnded = false;
  bool hasInput = true;
  for (;;) {
    const bool isBehind = input.isBehind();
    const short wanted = isBehind ? POLLIN | POLLOUT : POLLIN;
    pollfd files[] = {{terminal, wanted, 0}, {hasInput && !isBehind ? STDIN_FILENO : -1, POLLIN, 0}};
    const int ready = poll(files, 2, hasEnded ? 0 : LOOK_MS);
    const bool hasOutput = ready > 0 && (files[0].revents & ~POLLOUT) != 0;
    if (hasOutput && !copy(terminal, STDOUT_FILENO)) break;
    // Its children may keep the terminal open.
    if (hasEnded && !hasOutput) return status;
    if (!hasEnded) hasEnded = waitpid(program, &status, WNOHANG) == program;
    if (ready > 0 && files[1].revents != 0 && !input.take()) {
      hasInput = false;
      input.end();
    }
    input.flush();
  }
  while (!hasEnded && waitpid(program, &status, 0) < 0 && errno == EINTR) continue;
  return status;
}

}  // namespace

int runOnTerminal(int count, char** arguments) {
  if (count < 6) {
    fputs("usage: mete_launcher --terminal ROWS COLUMNS PROGRAM ARGUMENT...\n", stderr);
    return USAGE;
  }
  signal(SIGPIPE, SIG_IGN);
  const int terminal = posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC);
  char path[64];
  const bool isOpen = terminal >= 0 && grantpt(terminal) == 0 && unlockpt(terminal) == 0;
  if (!isOpen || ptsname_r(terminal, path, sizeof path) != 0) {
    perror("no terminal");
    return CANNOT_EXECUTE;
  }
  resize(terminal, atoi(arguments[2]), atoi(arguments[3]));
  const pid_t program = fork();
  if (program < 0) {
    perror("fork");
    return CANNOT_EXECUTE;
  }
  if (program == 0) become(path, arguments + 4);
  const int status = serve(terminal, program);
  if (!WIFSIGNALED(status)) return WEXITSTATUS(status);
  signal(WTERMSIG(status), SIG_DFL);
  raise(WTERMSIG(status));
  return 128 + WTERMSIG(status);
}

}  // namespace mete::launcher
