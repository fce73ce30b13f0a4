/**
 * The output of commands. Each stream is a named pipe, which a thread copies to its file. A command that opens its
 * output again (`> /dev/stdout`) would otherwise empty the file.
 *
 * The successor of a crashed launcher finds the pipes by their names. Meanwhile commands can write, since they hold
 * both ends, and what is in the pipes of those that end is kept by the holder, a process with the same open files.
 *
 * Creating and removing files costs more than starting a command. So pipes are reused, and one table has the paths of
 * their files. A command can keep a descriptor of its pipe, so only commands of the same user get that pipe.
 */
#pragma once

#include <pthread.h>
#include <sys/types.h>

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

namespace mete::launcher {

/** The pipes of standard output and error; 0: none. */
using OutputIds = std::array<uint64_t, 2>;

/** Returns the number of bytes that were written: a disk may be full. */
size_t writeAll(int file, const char* bytes, size_t length);

/** Returns the number of bytes that were lost. `unreported` sums them until a note about them is written. */
size_t appendOutput(int file, const char* bytes, size_t length, size_t& unreported);

class Outputs {
 public:
  /** `directory`: a descriptor, which the caller closes; it has the pipes of a former launcher. */
  explicit Outputs(int directory);
  ~Outputs();
  Outputs(const Outputs&) = delete;
  Outputs& operator=(const Outputs&) = delete;

  void moveTo(int directory);
  /**
   * Creates a pipe for this file, which is open for appending, and sets `id`. Returns the end for the command, or -1 if
   * there can be no pipe: then the command writes to the file itself. The caller closes both. `user`: whose commands
   * may share the pipe; absent: it is used once.
   */
  int open(int file, const std::string& path, std::optional<uid_t> user, uint64_t& id);
  /** Copies everything that was written to these pipes so far. */
  void drain(const OutputIds& ids);
  /** The same for all pipes; those of adopted commands are not known by command. */
  void drainAll();
  /** The bytes that could not be written since the last call. */
  uint64_t takeMissing(const OutputIds& ids);
  pid_t holder() const { return holder_; }
  /** Ends the thread before this program is replaced, and leaves the pipes in the form that all versions read. */
  void handOver();
  /** Starts the thread. */
  void resume();

 private:
  struct Output;
  /** A pipe without writers. */
  struct FreePipe {
    uint64_t number;
    uid_t user;
  };

  static void* run(void* self);
  void copyAll();
  void stop();
  void openTable();
  std::string pathOf(uint64_t id) const;
  /** The number of a free or new pipe; 0: none can be created. */
  uint64_t takePipe(std::optional<uid_t> user);
  /** REQUIRES: `lock_` is held. */
  void removePipe(uint64_t number);
  void removeFreePipes();
  void recover();
  void startHolder();
  void endFormerHolder();
  void add(uint64_t id, int pipe, int file, std::optional<uid_t> user);
  std::shared_ptr<Output> find(uint64_t id);
  /** Copies at most one buffer, or all. Returns the number of bytes. */
  size_t copy(uint64_t id, Output& output, bool isAll);
  void addMissing(uint64_t id, size_t bytes);
  void remove(uint64_t id, Output& output);

  int directory_;
  int poll_;
  int wake_;
  int table_ = -1;
  /** The highest number of a pipe, and the lower numbers that have none now. */
  uint64_t last_ = 0;
  std::vector<uint64_t> unused_;
  /** The oldest first. */
  std::vector<FreePipe> free_;
  uint64_t uses_ = 0;
  pthread_t thread_{};
  bool isRunning_ = false;
  pid_t holder_ = 0;
  pthread_mutex_t lock_ = PTHREAD_MUTEX_INITIALIZER;
  std::unordered_map<uint64_t, std::shared_ptr<Output>> outputs_;
  /** Also of pipes that are closed. */
  std::unordered_map<uint64_t, uint64_t> missing_;
};

}  // namespace mete::launcher
