/** Reads, appends to and compacts the log. */
#include "launcher/notes.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <cstring>
#include <map>

#include "launcher/frame.h"

namespace mete::launcher {

namespace {

constexpr char NAME[] = "launcher.notes";
constexpr char NEW_NAME[] = "launcher.notes.new";
constexpr mode_t MODE = 0600;
constexpr size_t SHORT = 64U << 10;
constexpr size_t USUAL_PER_COMMAND = 1024;

std::string readFile(int directory, const char* name) {
  std::string text;
  const int file = openat(directory, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
  if (file < 0) return text;
  char part[16384];
  for (ssize_t length; (length = ::read(file, part, sizeof part)) > 0;) text.append(part, static_cast<size_t>(length));
  close(file);
  return text;
}

std::string bootId() {
  std::string id = readFile(AT_FDCWD, "/proc/sys/kernel/random/boot_id");
  return id.substr(0, id.find('\n'));
}

/** The fields of any record. */
struct Note {
  std::string id;
  std::string mark;
  std::string pidFile;
  uint64_t pid = 0;
  uint64_t startTicks = 0;
  std::optional<int> status;
};

Note readNote(Frame& frame) {
  Note note;
  for (Field field; frame.next(field);) {
    uint64_t number = 0;
    const bool isNumber = field.number(number);
    const char* const text = field.text();
    if (field.tag == Tag::ID && text != nullptr) note.id = text;
    if (field.tag == Tag::MARK && text != nullptr) note.mark = text;
    if (field.tag == Tag::PID_FILE && text != nullptr) note.pidFile = text;
    if (field.tag == Tag::PID && isNumber) note.pid = number;
    if (field.tag == Tag::START_TICKS && isNumber) note.startTicks = number;
    if (field.tag == Tag::STATUS && isNumber) note.status = static_cast<int>(number);
  }
  return note;
}

}  // namespace

Notes::~Notes() {
  if (file_ >= 0) close(file_);
}

std::vector<Command> Notes::read() const {
  std::string text = readFile(directory_, NAME);
  std::map<std::string, Command> known;
  bool isThisBoot = false;
  Frame frame;
  // A crash may have truncated the last record.
  for (char* at = text.data(); Frame::read(at, text.data() + text.size(), frame) == Frame::Result::FRAME;) {
    Note note = readNote(frame);
    if (frame.type == Type::BOOT) isThisBoot = note.id == bootId();
    if (frame.type == Type::FORGOTTEN) known.erase(note.id);
    if (frame.type == Type::STARTED) {
      Command& command = known[note.id];
      command = {};
      command.id = note.id;
      command.mark = note.mark;
      command.pidFile = note.pidFile;
      command.pid = static_cast<pid_t>(note.pid);
      command.startTicks = note.startTicks;
      command.hasEnded = !isThisBoot;
    }
    const auto found = known.find(note.id);
    if (found == known.end()) continue;
    if (frame.type == Type::ENDED) {
      found->second.hasEnded = true;
      found->second.status = note.status;
    }
    if (frame.type == Type::ACKNOWLEDGE) found->second.isAcknowledged = true;
    if (frame.type == Type::ACKNOWLEDGE || frame.type == Type::DESTROY) found->second.isDestroyed = true;
  }
  std::vector<Command> commands;
  for (auto& [id, command] : known) commands.push_back(std::move(command));
  return commands;
}

void Notes::begin(std::string& text) {
  FrameWriter(text, Type::BOOT).text(Tag::ID, bootId());
}

void Notes::append(std::string& text, const Command& command) {
  {
    FrameWriter started(text, Type::STARTED);
    started.text(Tag::ID, command.id).text(Tag::MARK, command.mark);
    if (!command.pidFile.empty()) started.text(Tag::PID_FILE, command.pidFile);
    started.number(Tag::PID, static_cast<uint64_t>(command.pid)).number(Tag::START_TICKS, command.startTicks);
  }
  appendState(text, command);
}

void Notes::appendState(std::string& text, const Command& command) {
  if (command.hasEnded) {
    FrameWriter ended(text, Type::ENDED);
    ended.text(Tag::ID, command.id);
    if (command.status) ended.number(Tag::STATUS, static_cast<uint64_t>(*command.status));
  }
  if (!command.isDestroyed) return;
  FrameWriter(text, command.isAcknowledged ? Type::ACKNOWLEDGE : Type::DESTROY).text(Tag::ID, command.id);
}

void Notes::replace(const std::string& text) {
  waiting_.clear();
  const int file = openat(directory_, NEW_NAME, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC | O_NOFOLLOW, MODE);
  const auto size = static_cast<ssize_t>(text.size());
  if (file < 0 || write(file, text.data(), text.size()) != size || renameat(directory_, NEW_NAME, directory_, NAME)) {
    perror("mete launcher: cannot write its notes");
    if (file >= 0) close(file);
    return;
  }
  if (file_ >= 0) close(file_);
  file_ = file;
  size_ = text.size();
}

std::string Notes::noteOfStart(const Command& command) {
  flush();
  std::string text;
  append(text, command);
  size_ += text.size();
  return text;
}

void Notes::addForgotten(const std::string& id) {
  FrameWriter(waiting_, Type::FORGOTTEN).text(Tag::ID, id);
}

void Notes::flush() {
  if (waiting_.empty()) return;
  size_ += waiting_.size();
  if (file_ >= 0 && write(file_, waiting_.data(), waiting_.size()) < 0) perror("mete launcher: cannot write its notes");
  waiting_.clear();
}

bool Notes::isLong(size_t commands) const {
  return size_ > SHORT + commands * USUAL_PER_COMMAND;
}

}  // namespace mete::launcher
