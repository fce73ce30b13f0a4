/** Recovering, reaping and forgetting commands. */
#include <sys/epoll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "launcher/launcher.h"
#include "launcher/processes.h"

namespace mete::launcher {

namespace {

/** The pause between scans for adopted commands: at least SCAN, and a multiple of the duration of the last scan. */
constexpr std::chrono::milliseconds SCAN{20};
constexpr int SCAN_PAUSE = 4;

bool isRunning(const Command& command) {
  const auto process = readProcess(command.pid);
  return process && process->startTicks == command.startTicks && process->isAlive();
}

/** 0: the file has none. */
pid_t readPid(const std::string& path) {
  int pid = 0;
  FILE* const file = fopen(path.c_str(), "re");
  if (file == nullptr) return 0;
  if (fscanf(file, "%d", &pid) != 1) pid = 0;
  fclose(file);
  return pid;
}

}  // namespace

void Launcher::recover() {
  for (Command& command : notes_.read()) {
    takeOver(command);
    add(std::move(command));
  }
  notes_.rewrite(commands_);
}

/** After an upgrade commands are still children of this process; after a crash they are adopted. */
void Launcher::takeOver(Command& command) {
  command.isTakenOver = true;
  if (!command.pidFile.empty()) {
    // It may be incomplete.
    command.pidFile.clear();
    command.isAdopted = command.hasEnded = command.isDestroyed = true;
    return;
  }
  const auto process = readProcess(command.pid);
  const bool isSame = process && process->startTicks == command.startTicks;
  if (!command.hasEnded && isSame && process->parent == getpid()) return;
  command.isAdopted = true;
  if (command.hasEnded) return;
  command.handle = openProcess(command.pid);
  command.hasEnded = !isRunning(command);
}

Command& Launcher::add(Command given) {
  Command& command = commands_[given.id] = std::move(given);
  members_.add(command);
  if (command.hasEnded) {
    unsettled_.push_back(&command);
    mustSettle_ = true;
  } else if (command.isAdopted && command.handle < 0) {
    unobserved_.push_back(&command);
  } else if (command.isAdopted) {
    byHandle_[command.handle] = &command;
    watch(command.handle, EPOLLIN);
  } else {
    byPid_[command.pid] = &command;
  }
  return command;
}

void Launcher::reap() {
  int status = 0;
  for (pid_t pid = 0; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
    // Also for orphans.
    mustSettle_ = true;
    const auto found = byPid_.find(pid);
    if (found == byPid_.end()) {
      if (starting_ > 0) orphans_[pid] = status;
    } else if (found->second->pidFile.empty()) {
      noteEnd(*found->second, status);
    } else {
      follow(*found->second, status);
    }
  }
}

void Launcher::follow(Command& command, int status) {
  const pid_t pid = status == 0 ? readPid(command.pidFile) : 0;
  const auto process = readProcess(pid);
  const auto ended = orphans_.find(pid);
  const bool hasEnded = ended != orphans_.end();
  const int endStatus = hasEnded ? ended->second : status;
  command.pidFile.clear();
  if (--starting_ == 0) orphans_.clear();
  if (!hasEnded && (!process || process->parent != getpid())) {
    if (client_ != nullptr && command.sequence != 0) refuse(command.sequence, ESRCH, "daemon");
    command.isAcknowledged = command.isDestroyed = true;
    return noteEnd(command, status);
  }
  byPid_.erase(command.pid);
  members_.remove(command);
  command.pid = pid;
  command.startTicks = process ? process->startTicks : 0;
  byPid_[pid] = &command;
  members_.add(command);
  notes_.addStart(command);
  if (client_ != nullptr) sendStarted(command.sequence, command);
  if (hasEnded) noteEnd(command, endStatus);
}

void Launcher::endAdopted(Command& command) {
  const int handle = command.handle;
  const auto status = exitStatusOf(handle, command.pid, command.startTicks);
  byHandle_.erase(handle);
  close(handle);
  command.handle = -1;
  noteEnd(command, status);
}

void Launcher::noteEnd(Command& command, std::optional<int> status) {
  command.hasEnded = true;
  command.status = status;
  byPid_.erase(command.pid);
  members_.noteEnd(command);
  notes_.addState(command);
  unsettled_.push_back(&command);
  mustSettle_ = true;
}

void Launcher::findUnobservedEnds() {
  std::erase_if(unobserved_, [this](Command* command) {
    if (isRunning(*command)) return false;
    noteEnd(*command, std::nullopt);
    return true;
  });
}

void Launcher::copyOutput(Command& command) {
  if (command.isTakenOver)
    outputs_->drainAll();
  else
    outputs_->drain(command.outputs);
  command.missing += outputs_->takeMissing(command.outputs);
}

void Launcher::settle(Command& command) {
  command.isGone = !members_.hasAny(command);
  if (!command.isEndSent || command.isGone) copyOutput(command);
  if (!command.isEndSent)
    sendEnded(command);
  else if (command.isGone)
    sendGone(command);
  command.isEndSent = true;
  if (!command.isGone && command.isDestroyed) members_.kill(command);
}

void Launcher::settle(bool isScanning) {
  const auto begin = Clock::now();
  if (isScanning) findUnobservedEnds();
  mustSettle_ = false;
  members_.refresh();
  for (Command* command : unsettled_) {
    if (isScanning || !command->isAdopted) settle(*command);
  }
  const auto gone = std::partition(unsettled_.begin(), unsettled_.end(), [](const Command* c) { return !c->isGone; });
  const std::vector<Command*> settled(gone, unsettled_.end());
  unsettled_.erase(gone, unsettled_.end());
  for (const Command* command : settled) forgetIfDone(*command);
  if (commands_.empty()) members_.killUnowned();
  const auto end = Clock::now();
  if (isScanning) nextScan_ = end + std::max<Clock::duration>(SCAN, SCAN_PAUSE * (end - begin));
}

void Launcher::forgetIfDone(const Command& command) {
  if (!command.isGone || !command.isAcknowledged) return;
  members_.remove(command);
  notes_.addForgotten(command.id);
  commands_.erase(command.id);
}

}  // namespace mete::launcher
