/**
 * The launcher: handles the requests of its client, waits for processes, and stores their exit statuses until the
 * client acknowledges them. Its thread blocks only in epoll_wait(2), in vfork(2) until the child has called execve(2),
 * and for the last output of a command (outputs.h).
 */
#pragma once

#include <sys/epoll.h>

#include <chrono>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "launcher/command.h"
#include "launcher/connection.h"
#include "launcher/launch.h"
#include "launcher/members.h"
#include "launcher/notes.h"
#include "launcher/outputs.h"
#include "launcher/runtime_directory.h"
#include "launcher/start.h"

namespace mete::launcher {

/** The environment variable that passes the lock to the program of an upgrade. */
constexpr char LOCK_VARIABLE[] = "METE_LAUNCHER_LOCK";

class Launcher {
 public:
  /** `arguments`: those of this program, which an upgrade passes on. */
  Launcher(RuntimeDirectory& runtime, char** arguments, std::chrono::milliseconds idle);

  /** Returns when no command runs and no client has connected for the idle time. */
  void run();

 private:
  using Clock = std::chrono::steady_clock;

  // launcher.cc: events
  void watch(int file, uint32_t events, int operation = EPOLL_CTL_ADD);
  void handle(const epoll_event& event);
  void accept();
  /** Handles requests for a few milliseconds at most. */
  void serve();
  /** Sends output and closes connections. */
  void flush();
  void checkDirectory();
  bool mustScan() const;
  /** Whether any member of a command runs. */
  bool isRunningAny() const;
  bool isNeeded() const;
  int timeoutMs() const;

  // requests.cc: requests and events
  /** False: close the connection. */
  bool perform(Connection& connection, Frame& frame);
  bool authenticate(Connection& connection, Frame& frame);
  void start(Frame& frame);
  void change(Frame& frame);
  void upgrade(Frame& frame);
  void respond(uint32_t sequence);
  void refuse(uint32_t sequence, int error, const char* step);
  void sendStarted(uint32_t sequence, const Command& command);
  void sendEnded(const Command& command);
  void sendGone(const Command& command);

  // commands.cc: processes
  void recover();
  void takeOver(Command& command);
  Command& add(Command command);
  void reap();
  void endAdopted(Command& command);
  void noteEnd(Command& command, std::optional<int> status);
  /** Copies what a command has written, before its end is reported. */
  void copyOutput(Command& command);
  /** The program that starts a command in the background has exited. */
  void follow(Command& command, int status);
  /**
   * Checks commands that have exited for other members, kills these on request, and forgets acknowledged commands.
   * Includes adopted commands only with `isScanning`, since these need a scan of all processes.
   */
  void settle(bool isScanning);
  void settle(Command& command);
  void findUnobservedEnds();
  void forgetIfDone(const Command& command);

  RuntimeDirectory& runtime_;
  char** const arguments_;
  const std::chrono::milliseconds idle_;
  Inheritance inheritance_;
  Notes notes_;
  Members members_;
  int poll_;
  /** Null before the signal mask of its thread is set. */
  std::unique_ptr<Outputs> outputs_;
  int signals_;
  std::vector<std::unique_ptr<Connection>> connections_;
  /** The authenticated connection, or null. */
  Connection* client_ = nullptr;
  bool hasClientLeft_ = false;
  /** The runtime directory was removed while there was no client and no command ran. */
  bool isAbandoned_ = false;
  Clock::time_point lastClient_ = Clock::now();
  Clock::time_point lastCheck_ = Clock::now();
  /** The earliest time of the next scan for adopted commands. */
  Clock::time_point nextScan_ = Clock::now();
  /** Whether requests are left for the next iteration. */
  bool isBehind_ = false;
  /** By id. References to elements stay valid. */
  std::unordered_map<std::string, Command> commands_;
  /** Running commands: children by pid, adopted ones by pidfd. */
  std::unordered_map<pid_t, Command*> byPid_;
  std::unordered_map<int, Command*> byHandle_;
  /** Running adopted commands, on kernels without pidfds. */
  std::vector<Command*> unobserved_;
  /** The number of commands that a program starts in the background, and the exits of orphans meanwhile. */
  size_t starting_ = 0;
  std::unordered_map<pid_t, int> orphans_;
  /** Commands that have exited and may have other members. */
  std::vector<Command*> unsettled_;
  bool mustSettle_ = true;
};

}  // namespace mete::launcher
