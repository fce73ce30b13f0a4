/** Lock, secret and socket of a launcher. */
#include "launcher/runtime_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>

namespace mete::launcher {

namespace {

constexpr char SOCKET[] = "launcher.socket";
constexpr char LOCK[] = "launcher.lock";
constexpr char SECRET[] = "launcher.secret";
constexpr mode_t OWN_FILE = 0600;
constexpr mode_t OWN_DIRECTORY = 0700;
constexpr mode_t OTHERS_WRITE = 0022;
constexpr size_t SECRET_BYTES = 32;
constexpr int BACKLOG = 8;

void closeOnce(int& file) {
  if (file >= 0) ::close(file);
  file = -1;
}

}  // namespace

Exit RuntimeDirectory::fail(const char* reason, Exit code) const {
  fprintf(stderr, "mete launcher: %s: %s\n", path_, reason);
  return code;
}

Exit RuntimeDirectory::takeLock() {
  if (lock >= 0) {
    fcntl(lock, F_SETFD, FD_CLOEXEC);
    return Exit::DONE;
  }
  lock = openat(directory, LOCK, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, OWN_FILE);
  if (lock < 0) return fail(strerror(errno));
  // A child of a crashed launcher holds the lock until it has executed its program.
  if (flock(lock, LOCK_EX | LOCK_NB) != 0) return fail("another launcher runs here", Exit::ANOTHER_RUNS);
  return Exit::DONE;
}

bool RuntimeDirectory::readSecret() {
  char text[2 * SECRET_BYTES];
  const int file = openat(directory, SECRET, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
  const ssize_t length = file < 0 ? 0 : read(file, text, sizeof text);
  if (file >= 0) ::close(file);
  if (length != sizeof text) return false;
  secret.assign(text, sizeof text);
  return true;
}

bool RuntimeDirectory::makeSecret() {
  unsigned char bytes[SECRET_BYTES];
  if (getrandom(bytes, sizeof bytes, 0) != sizeof bytes) return false;
  secret.clear();
  for (const unsigned char byte : bytes) {
    secret += "0123456789abcdef"[byte >> 4];
    secret += "0123456789abcdef"[byte & 15];
  }
  unlinkat(directory, SECRET, 0);
  const int file = openat(directory, SECRET, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, OWN_FILE);
  const bool isWritten = file >= 0 && write(file, secret.data(), secret.size()) == ssize_t(secret.size());
  if (file >= 0) ::close(file);
  return isWritten;
}

bool RuntimeDirectory::listen() {
  closeOnce(listener);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  // The path of a socket is limited to 107 bytes.
  snprintf(address.sun_path, sizeof address.sun_path, "/proc/self/fd/%d/%s", directory, SOCKET);
  listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  unlinkat(directory, SOCKET, 0);
  const mode_t usual = umask(0777 & ~OWN_FILE);
  const bool isBound = bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  umask(usual);
  return isBound && ::listen(listener, BACKLOG) == 0;
}

Exit RuntimeDirectory::open(int formerLock) {
  lock = formerLock;
  directory = ::open(path_, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  struct stat found{};
  if (directory < 0 || fstat(directory, &found) != 0) return fail(strerror(errno));
  if (found.st_uid != geteuid()) return fail("the directory belongs to another user");
  if ((found.st_mode & OTHERS_WRITE) != 0) return fail("others may write to the directory");
  if (const Exit exit = takeLock(); exit != Exit::DONE) return exit;
  if (!readSecret() && !makeSecret()) return fail(strerror(errno));
  return listen() ? Exit::DONE : fail(strerror(errno));
}

bool RuntimeDirectory::isThere() const {
  struct stat now{};
  struct stat opened{};
  if (stat(path_, &now) != 0 || fstat(directory, &opened) != 0 || now.st_ino != opened.st_ino) return false;
  return faccessat(directory, SOCKET, F_OK, 0) == 0;
}

void RuntimeDirectory::close() {
  for (int* file : {&directory, &lock, &listener}) closeOnce(*file);
}

bool RuntimeDirectory::renew() {
  close();
  if (mkdir(path_, OWN_DIRECTORY) == 0 || errno == EEXIST) {
    if (open(-1) == Exit::DONE) return true;
  } else {
    fail(strerror(errno));
  }
  // It may belong to another launcher by now.
  close();
  return false;
}

void RuntimeDirectory::leave() const {
  unlinkat(directory, SOCKET, 0);
}

}  // namespace mete::launcher
