/** Examines inodes in bulk, watches them with fanotify(7) or inotify(7), and swaps folders. */
#include "binding/file_changes.h"

#ifdef __linux__
#include <fcntl.h>
#include <sys/fanotify.h>
#include <sys/inotify.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

// The package is built with the headers of Linux 4.18, but also runs on kernels that report file handles.
#ifndef FAN_REPORT_FID
#define FAN_REPORT_FID 0x200
#define FAN_ATTRIB 0x4
#define FAN_MOVE 0xc0
#define FAN_CREATE 0x100
#define FAN_DELETE 0x200
#define FAN_DELETE_SELF 0x400
#define FAN_MOVE_SELF 0x800
#endif
#endif

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <functional>
#include <string_view>

#include "binding/call.h"

namespace mete {

#ifdef __linux__
namespace {

int descriptorAt(const Call& call, size_t at) {
  return static_cast<int>(call.number(at, "descriptor"));
}

/** Each path ends with NUL. */
std::vector<const char*> pathsAt(const Call& call, size_t at, size_t count) {
  const Buffer<char> bytes = call.bytes(at);
  std::vector<const char*> paths;
  if (bytes.length > 0 && bytes.data[bytes.length - 1] == 0) {
    for (size_t i = 0; i < bytes.length; i += strlen(bytes.data + i) + 1) paths.push_back(bytes.data + i);
  }
  if (paths.size() != count) throw TypeRefusal("the number of paths is wrong");
  return paths;
}

double millisecondsOf(timespec time) {
  return static_cast<double>(time.tv_sec) * 1e3 + static_cast<double>(time.tv_nsec) / 1e6;
}

int stampFiles(const Call& call) {
  constexpr size_t STAMP_LENGTH = 5;
  const int root = descriptorAt(call, 0);
  const Buffer<double> stamps = call.doubles(2);
  double* stamp = stamps.data;

  for (const char* path : pathsAt(call, 1, stamps.length / STAMP_LENGTH)) {
    struct stat found{};
    if (fstatat(root, path, &found, AT_SYMLINK_NOFOLLOW) == 0) {
      stamp[0] = static_cast<double>(found.st_ino);
      stamp[1] = millisecondsOf(found.st_ctim);
      stamp[2] = millisecondsOf(found.st_mtim);
      stamp[3] = static_cast<double>(found.st_size);
      stamp[4] = found.st_mode;
    }
    stamp += STAMP_LENGTH;
  }
  return 0;
}

int exchangeFiles(const Call& call) {
  // RENAME_EXCHANGE, which musl does not name.
  constexpr unsigned EXCHANGE = 2;
  const auto paths = pathsAt(call, 0, 2);
  return syscall(SYS_renameat2, AT_FDCWD, paths[0], AT_FDCWD, paths[1], EXCHANGE) == 0 ? 0 : errno;
}

int attributeBytes(const Call& call) {
  // Without a buffer, an overlay would also count the attributes that it hides.
  char names[4096];
  return static_cast<int>(flistxattr(descriptorAt(call, 0), names, sizeof names));
}

int writeMapped(const Call& call) {
  void* const page = mmap(nullptr, 1, PROT_READ | PROT_WRITE, MAP_SHARED, descriptorAt(call, 0), 0);
  if (page == MAP_FAILED) return errno;

  // The read comes first: it may map the page as writable, so that the write causes no fault. The write
  // must not use its result, or the compiler joins both into one instruction.
  auto* const byte = static_cast<volatile char*>(page);
  [[maybe_unused]] const char before = *byte;
  *byte = 0;
  return munmap(page, 1);
}

/** A hash of a `file_handle` that fits into a double. */
double keyOfHandle(const char* handle) {
  unsigned length = 0;
  memcpy(&length, handle, sizeof length);
  const uint64_t hash = std::hash<std::string_view>{}({handle, sizeof(file_handle) + length});
  return static_cast<double>(hash % (uint64_t{1} << 53));
}

int openWatch(const Call&) {
  return fanotify_init(FAN_REPORT_FID | FAN_CLOEXEC | FAN_NONBLOCK, O_RDONLY);
}

int watchFiles(const Call& call) {
  // A write through mmap(2) has no event of its own, but its file is closed in the end.
  constexpr uint64_t OF_INODE = FAN_MODIFY | FAN_CLOSE_WRITE | FAN_ATTRIB | FAN_MOVE_SELF | FAN_DELETE_SELF;
  constexpr uint64_t OF_ENTRIES = FAN_CREATE | FAN_DELETE | FAN_MOVE | FAN_ONDIR;
  constexpr unsigned ADD = FAN_MARK_ADD | FAN_MARK_DONT_FOLLOW;
  const int watch = descriptorAt(call, 0);
  const int root = descriptorAt(call, 1);
  const Buffer<double> keys = call.doubles(3);
  double* key = keys.data;

  for (const char* path : pathsAt(call, 2, keys.length)) {
    if (fanotify_mark(watch, ADD | FAN_MARK_ONLYDIR, OF_INODE | OF_ENTRIES, root, path) != 0) {
      if (errno != ENOTDIR || fanotify_mark(watch, ADD, OF_INODE, root, path) != 0) return errno;
    }

    alignas(file_handle) char bytes[sizeof(file_handle) + MAX_HANDLE_SZ];
    auto* const handle = reinterpret_cast<file_handle*>(bytes);
    handle->handle_bytes = MAX_HANDLE_SZ;
    int mount = 0;
    if (name_to_handle_at(root, path, handle, &mount, 0) != 0) return errno;
    *key++ = keyOfHandle(bytes);
  }
  return 0;
}

int readWatch(const Call& call) {
  // `fanotify_event_info_fid` has a header and the ID of the file system before the handle.
  constexpr size_t INFO_BYTES = 12;
  constexpr size_t HANDLE_AT = sizeof(fanotify_event_metadata) + INFO_BYTES;
  const Buffer<double> keys = call.doubles(1);
  char bytes[8192];
  const ssize_t length = read(descriptorAt(call, 0), bytes, std::min(sizeof bytes, keys.length * HANDLE_AT));
  if (length < 0) return errno == EAGAIN ? 0 : -1;

  int count = 0;
  fanotify_event_metadata event{};
  for (ssize_t at = 0; at < length; at += event.event_len) {
    memcpy(&event, bytes + at, sizeof event);
    // The event that reports an overflow of the queue has no handle.
    if (event.vers != FANOTIFY_METADATA_VERSION || event.event_len <= HANDLE_AT) return -1;
    keys.data[count++] = keyOfHandle(bytes + at + HANDLE_AT);
  }
  return count;
}

int openInotify(const Call& call) {
  constexpr uint32_t OF_INODE = IN_ATTRIB | IN_MOVE_SELF | IN_DELETE_SELF | IN_DONT_FOLLOW;
  constexpr uint32_t OF_FOLDER = OF_INODE | IN_CREATE | IN_DELETE | IN_MOVE | IN_ONLYDIR;
  constexpr uint32_t OF_FILE = OF_INODE | IN_MODIFY | IN_CLOSE_WRITE;
  const std::vector<const char*> paths = pathsAt(call, 0, static_cast<size_t>(call.number(1, "count")));
  const int watch = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
  if (watch < 0) return -1;

  for (const char* path : paths) {
    if (inotify_add_watch(watch, path, OF_FOLDER) >= 0) continue;
    if (errno == ENOTDIR && inotify_add_watch(watch, path, OF_FILE) >= 0) continue;

    ::close(watch);
    return -1;
  }
  return watch;
}

template <int (*work)(const Call&)>
napi_value fileCall(napi_env env, napi_callback_info info) {
  try {
    const Call call(env, info);
    return call.result(work(call));
  } catch (const TypeRefusal& refusal) {
    napi_throw_type_error(env, nullptr, refusal.what());
    return nullptr;
  }
}

}  // namespace
#endif

std::vector<std::pair<const char*, napi_callback>> fileCalls() {
  std::vector<std::pair<const char*, napi_callback>> calls;
#ifdef __linux__
  calls.emplace_back("stampFiles", fileCall<stampFiles>);
  calls.emplace_back("exchangeFiles", fileCall<exchangeFiles>);
  calls.emplace_back("attributeBytes", fileCall<attributeBytes>);
  calls.emplace_back("writeMapped", fileCall<writeMapped>);
  calls.emplace_back("openInotify", fileCall<openInotify>);
  calls.emplace_back("openWatch", fileCall<openWatch>);
  calls.emplace_back("watchFiles", fileCall<watchFiles>);
  calls.emplace_back("readWatch", fileCall<readWatch>);
#endif
  return calls;
}

}  // namespace mete
