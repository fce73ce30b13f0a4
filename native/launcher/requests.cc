/** Handling requests and sending events. */
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>

#include "launcher/launcher.h"

namespace mete::launcher {

namespace {

/** Compares in constant time. */
bool isEqual(std::string_view given, std::string_view secret) {
  unsigned difference = given.size() == secret.size() ? 0 : 1;
  for (size_t i = 0; i < given.size() && i < secret.size(); i++) {
    difference |= static_cast<unsigned char>(given[i] ^ secret[i]);
  }
  return difference == 0;
}

/** Identifies the version of this program. */
std::string ownFile() {
  struct stat found{};
  if (stat("/proc/self/exe", &found) != 0) return "";
  const auto changed = static_cast<int64_t>(found.st_mtim.tv_sec) * 1'000'000'000 + found.st_mtim.tv_nsec;
  return std::to_string(found.st_dev) + ':' + std::to_string(found.st_ino) + ':' + std::to_string(changed);
}

/** Ranges execute this program as the user of their task. */
bool mayAllExecute() {
  struct stat found{};
  return stat("/proc/self/exe", &found) == 0 && (geteuid() != 0 || (found.st_mode & S_IXOTH) != 0);
}

}  // namespace

bool Launcher::perform(Connection& connection, Frame& frame) {
  if (frame.type == Type::HELLO) return authenticate(connection, frame);
  if (&connection != client_) return false;
  switch (frame.type) {
    case Type::START:
      start(frame);
      return true;
    case Type::SIGNAL:
    case Type::DESTROY:
    case Type::ACKNOWLEDGE:
      change(frame);
      return true;
    case Type::UPGRADE:
      upgrade(frame);
      return true;
    case Type::LEAVE:
      hasClientLeft_ = true;
      return false;
    default:
      refuse(frame.sequence, ENOTSUP, "request");
      return true;
  }
}

bool Launcher::authenticate(Connection& connection, Frame& frame) {
  const char* secret = "";
  for (Field field; frame.next(field);) {
    if (field.tag == Tag::SECRET && field.text() != nullptr) secret = field.text();
  }
  if (!isEqual(secret, runtime_.secret)) return false;
  if (client_ != nullptr && client_ != &connection) {
    {
      const FrameWriter event(client_->output, Type::REPLACED);
    }
    client_->isOver = true;
  }
  client_ = &connection;
  hasClientLeft_ = false;
  for (auto& [id, command] : commands_) {
    command.sequence = 0;
    if (!command.pidFile.empty()) continue;
    sendStarted(0, command);
    if (command.isEndSent) sendEnded(command);
  }
  FrameWriter(connection.output, Type::WELCOME, frame.sequence)
      .number(Tag::PROTOCOL, PROTOCOL)
      .number(Tag::PID, static_cast<uint64_t>(getpid()))
      .number(Tag::RANGES, mayAllExecute() ? 1 : 0)
      .text(Tag::FILE, ownFile());
  return true;
}

void Launcher::start(Frame& frame) {
  Launch launch;
  const int error = readLaunch(frame, launch);
  if (error != 0) return refuse(frame.sequence, error, "request");
  const auto known = commands_.find(launch.id);
  if (known != commands_.end()) {
    if (known->second.isAcknowledged) return refuse(frame.sequence, EBUSY, "id");
    known->second.sequence = frame.sequence;
    if (!known->second.pidFile.empty()) return;
    return sendStarted(frame.sequence, known->second);
  }
  Command command;
  command.id = launch.id;
  command.mark = launch.mark;
  command.sequence = frame.sequence;
  if (launch.pidFile != nullptr) command.pidFile = launch.pidFile;
  std::string note = notes_.noteOfStart(command);
  const Started started = launcher::start(launch, inheritance_, notes_.file(), note, *outputs_, command.outputs);
  if (started.error != 0) {
    if (started.pid > 0) notes_.addForgotten(command.id);
    return refuse(frame.sequence, started.error, started.step);
  }
  command.pid = started.pid;
  command.startTicks = started.startTicks;
  const Command& added = add(std::move(command));
  if (added.pidFile.empty()) return sendStarted(frame.sequence, added);
  starting_++;
}

void Launcher::change(Frame& frame) {
  const char* id = "";
  uint64_t number = 0;
  uint64_t isAlone = 0;
  for (Field field; frame.next(field);) {
    if (field.tag == Tag::ID && field.text() != nullptr) id = field.text();
    if (field.tag == Tag::SIGNAL) field.number(number);
    if (field.tag == Tag::ALONE) field.number(isAlone);
  }
  const auto found = commands_.find(id);
  respond(frame.sequence);
  if (found == commands_.end() || found->second.isAcknowledged) return;
  Command& command = found->second;
  if (frame.type == Type::SIGNAL && isAlone == 0) return members_.signal(command, static_cast<int>(number));
  // The pid cannot be reused before the process is reaped.
  if (frame.type == Type::SIGNAL && !command.hasEnded) kill(command.pid, static_cast<int>(number));
  if (frame.type == Type::SIGNAL) return;
  if (frame.type == Type::ACKNOWLEDGE && !command.hasEnded) return;
  command.isAcknowledged = frame.type == Type::ACKNOWLEDGE;
  command.isDestroyed = true;
  if (command.isGone) return forgetIfDone(command);
  notes_.addState(command);
  members_.kill(command);
  mustSettle_ = true;
}

void Launcher::upgrade(Frame& frame) {
  const char* program = nullptr;
  for (Field field; frame.next(field);) {
    if (field.tag == Tag::PROGRAM) program = field.text();
  }
  if (program == nullptr) return refuse(frame.sequence, EINVAL, "request");
  if (starting_ > 0) return refuse(frame.sequence, EBUSY, "program");
  notes_.flush();
  outputs_->handOver();
  fcntl(runtime_.lock, F_SETFD, 0);
  setenv(LOCK_VARIABLE, std::to_string(runtime_.lock).c_str(), 1);
  const rlimit most{inheritance_.openFiles.rlim_max, inheritance_.openFiles.rlim_max};
  setrlimit(RLIMIT_NOFILE, &inheritance_.openFiles);
  arguments_[0] = const_cast<char*>(program);
  execv(program, arguments_);
  const int error = errno;
  setrlimit(RLIMIT_NOFILE, &most);
  outputs_->resume();
  unsetenv(LOCK_VARIABLE);
  fcntl(runtime_.lock, F_SETFD, FD_CLOEXEC);
  refuse(frame.sequence, error, "program");
}

void Launcher::respond(uint32_t sequence) {
  const FrameWriter response(client_->output, Type::DONE, sequence);
}

void Launcher::refuse(uint32_t sequence, int error, const char* step) {
  FrameWriter(client_->output, Type::REFUSED, sequence)
      .number(Tag::ERROR, static_cast<uint64_t>(error))
      .text(Tag::STEP, step);
}

void Launcher::sendStarted(uint32_t sequence, const Command& command) {
  FrameWriter event(client_->output, Type::STARTED, sequence);
  event.text(Tag::ID, command.id);
  event.number(Tag::PID, static_cast<uint64_t>(command.pid)).number(Tag::START_TICKS, command.startTicks);
  if (command.isAcknowledged) event.number(Tag::ACKNOWLEDGED, 1);
}

void Launcher::sendEnded(const Command& command) {
  if (client_ == nullptr) return;
  FrameWriter event(client_->output, Type::ENDED);
  event.text(Tag::ID, command.id);
  if (command.status) event.number(Tag::STATUS, static_cast<uint64_t>(*command.status));
  if (command.isGone) event.number(Tag::GONE, 1);
  if (command.missing > 0) event.number(Tag::MISSING, command.missing);
}

void Launcher::sendGone(const Command& command) {
  if (client_ == nullptr) return;
  FrameWriter event(client_->output, Type::GONE);
  event.text(Tag::ID, command.id);
  if (command.missing > 0) event.number(Tag::MISSING, command.missing);
}

}  // namespace mete::launcher
