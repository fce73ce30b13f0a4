/** Frames, START requests and notes of the launcher. */
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <random>
#include <string>
#include <unordered_map>
#include <vector>

#include <gtest/gtest.h>

#include "fuzz/read_frames.h"
#include "launcher/notes.h"
#include "launcher/outputs.h"
#include "launcher/processes.h"
#include "launcher/start.h"

namespace mete::launcher {

namespace {

Frame frameOf(std::string& bytes) {
  Frame frame;
  char* at = bytes.data();
  EXPECT_EQ(Frame::read(at, at + bytes.size(), frame), Frame::Result::FRAME);
  return frame;
}

/** A START request for a program, with the fields that `more` adds. */
std::string startOf(const char* program, const std::function<void(FrameWriter&)>& more = [](FrameWriter&) {}) {
  std::string bytes;
  FrameWriter writer(bytes, Type::START, 7);
  writer.text(Tag::ID, "one").text(Tag::PROGRAM, program).text(Tag::DIRECTORY, "/").text(Tag::ARGUMENT, program);
  more(writer);
  return bytes;
}

int errorOf(std::string bytes) {
  Launch launch;
  Frame frame = frameOf(bytes);
  return readLaunch(frame, launch);
}

TEST(LauncherFrame, ReadsWhatWasWritten) {
  std::string bytes;
  FrameWriter(bytes, Type::SIGNAL, 4'000'000'000).text(Tag::ID, "a").number(Tag::SIGNAL, 1ULL << 40);
  FrameWriter(bytes, Type::LEAVE);
  Frame frame;
  char* at = bytes.data();
  char* const end = at + bytes.size();
  ASSERT_EQ(Frame::read(at, end, frame), Frame::Result::FRAME);
  EXPECT_EQ(frame.type, Type::SIGNAL);
  EXPECT_EQ(frame.sequence, 4'000'000'000);
  Field field;
  uint64_t number = 0;
  ASSERT_TRUE(frame.next(field));
  EXPECT_STREQ(field.text(), "a");
  EXPECT_FALSE(field.number(number));
  ASSERT_TRUE(frame.next(field));
  EXPECT_TRUE(field.number(number));
  EXPECT_EQ(number, 1ULL << 40);
  EXPECT_FALSE(frame.next(field));
  EXPECT_TRUE(frame.isWhole());
  EXPECT_EQ(Frame::read(at, end, frame), Frame::Result::FRAME);
  EXPECT_EQ(at, end);
  EXPECT_EQ(Frame::read(at, end, frame), Frame::Result::INCOMPLETE);
}

TEST(LauncherFrame, WaitsForIncompleteFramesAndRejectsInvalidLengths) {
  const std::string whole = startOf("true");
  for (size_t length = 0; length < whole.size(); length++) {
    std::string part = whole.substr(0, length);
    char* at = part.data();
    Frame frame;
    EXPECT_EQ(Frame::read(at, at + length, frame), Frame::Result::INCOMPLETE);
    EXPECT_EQ(at, part.data());
  }
  for (std::string bytes : {std::string(4, '\0'), std::string("GET / HTTP/1.1\r\n"), std::string(9, '\xff')}) {
    char* at = bytes.data();
    Frame frame;
    EXPECT_EQ(Frame::read(at, at + bytes.size(), frame), Frame::Result::MALFORMED);
  }
}

TEST(LauncherLaunch, SearchesProgramsAsExecvpDoes) {
  const auto programsOf = [](std::string bytes) {
    Launch launch;
    Frame frame = frameOf(bytes);
    EXPECT_EQ(readLaunch(frame, launch), 0);
    return launch.programs;
  };
  using Paths = std::vector<std::string>;
  EXPECT_EQ(programsOf(startOf("x")), (Paths{"/bin/x", "/usr/bin/x"}));
  EXPECT_EQ(programsOf(startOf("./x")), (Paths{"./x"}));
  const auto withPath = [](FrameWriter& writer) { writer.text(Tag::VARIABLE, "PATH=/a::b"); };
  EXPECT_EQ(programsOf(startOf("x", withPath)), (Paths{"/a/x", "x", "b/x"}));
}

TEST(LauncherLaunch, RejectsInvalidRequests) {
  EXPECT_EQ(errorOf(startOf("x")), 0);
  EXPECT_EQ(errorOf(startOf("")), EINVAL);
  EXPECT_EQ(errorOf(startOf("x", [](FrameWriter& writer) { writer.text(Tag::ID, ""); })), EINVAL);
  EXPECT_EQ(errorOf(startOf("x", [](FrameWriter& writer) { writer.text(Tag::USER, "root"); })), EINVAL);
  // setresuid(2) takes -1 for "no change": the command would run as root.
  EXPECT_EQ(errorOf(startOf("x", [](FrameWriter& writer) { writer.number(Tag::USER, 0xffffffff); })), EINVAL);
  EXPECT_EQ(errorOf(startOf("x", [](FrameWriter& writer) { writer.text(static_cast<Tag>(99), "/image"); })), ENOTSUP);
  EXPECT_EQ(errorOf(startOf("x", [](FrameWriter& writer) { writer.text(static_cast<Tag>(200), "hint"); })), 0);
}

TEST(LauncherLaunch, SurvivesCorruptedRequests) {
  std::mt19937 random(5);
  const auto more = [](FrameWriter& writer) { writer.number(Tag::USER, 5).text(Tag::MARK, "A=b"); };
  const std::string whole = startOf("x", more);
  int described = 0;
  for (int i = 0; i < 20'000; i++) {
    std::string bytes = whole + whole;
    for (int changes = static_cast<int>(random() % 4); changes > 0; changes--) {
      bytes[random() % bytes.size()] = static_cast<char>(random());
    }
    described += readFrames(reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size());
  }
  EXPECT_GT(described, 5'000);
}

class LauncherNotes : public ::testing::Test {
 protected:
  LauncherNotes() : directory_(open(path_.c_str(), O_RDONLY | O_DIRECTORY)) {}
  ~LauncherNotes() override {
    close(directory_);
    std::filesystem::remove_all(path_);
  }

  static std::string makeDirectory() {
    std::string path = std::filesystem::temp_directory_path() / "mete-notes-XXXXXX";
    return mkdtemp(path.data());
  }

  static Command commandOf(const char* id) {
    Command command;
    command.id = id;
    command.mark = std::string("MARK=") + id;
    command.pid = 10;
    command.startTicks = 1ULL << 33;
    return command;
  }

  const std::string path_ = makeDirectory();
  const int directory_;
};

TEST_F(LauncherNotes, AreReadByTheNextLauncher) {
  std::unordered_map<std::string, Command> commands;
  for (const char* id : {"a", "b", "c"}) commands[id] = commandOf(id);
  {
    Notes notes(directory_);
    notes.rewrite(commands);
    commands["b"].hasEnded = true;
    commands["b"].status = 9;
    notes.addState(commands["b"]);
    notes.addForgotten("c");
    notes.flush();
  }
  // The last record is truncated.
  const int file = open((path_ + "/launcher.notes").c_str(), O_WRONLY | O_APPEND);
  EXPECT_EQ(write(file, "\x20\0\0\0x", 5), 5);
  close(file);
  const std::vector<Command> found = Notes(directory_).read();
  ASSERT_EQ(found.size(), 2U);
  EXPECT_EQ(found[0].id, "a");
  EXPECT_EQ(found[0].mark, "MARK=a");
  EXPECT_EQ(found[0].pid, 10);
  EXPECT_EQ(found[0].startTicks, 1ULL << 33);
  EXPECT_FALSE(found[0].hasEnded);
  EXPECT_TRUE(found[1].hasEnded);
  EXPECT_EQ(found[1].status, 9);
}

TEST_F(LauncherNotes, ContainRequestsToKillAndToForgetCommands) {
  std::unordered_map<std::string, Command> commands;
  for (const char* id : {"a", "b", "c"}) commands[id] = commandOf(id);
  Notes notes(directory_);
  notes.rewrite(commands);
  commands["b"].isDestroyed = true;
  notes.addState(commands["b"]);
  commands["c"].hasEnded = commands["c"].isDestroyed = commands["c"].isAcknowledged = true;
  notes.addState(commands["c"]);
  notes.flush();
  const auto check = [&notes] {
    const std::vector<Command> found = notes.read();
    ASSERT_EQ(found.size(), 3U);
    EXPECT_FALSE(found[0].isDestroyed);
    EXPECT_TRUE(found[1].isDestroyed);
    EXPECT_FALSE(found[1].hasEnded || found[1].isAcknowledged);
    EXPECT_TRUE(found[2].hasEnded && found[2].isDestroyed && found[2].isAcknowledged);
  };
  check();
  notes.rewrite(commands);
  check();
}

TEST_F(LauncherNotes, AreWrittenByTheStartedProcess) {
  Notes notes(directory_);
  notes.rewrite(std::unordered_map<std::string, Command>{});
  std::string bytes =
      startOf("sh", [](FrameWriter& writer) { writer.text(Tag::ARGUMENT, "-c").text(Tag::ARGUMENT, "exit 3"); });
  Frame frame = frameOf(bytes);
  Launch launch;
  ASSERT_EQ(readLaunch(frame, launch), 0);
  Inheritance inheritance;
  sigemptyset(&inheritance.signals);
  getrlimit(RLIMIT_NOFILE, &inheritance.openFiles);
  std::string note = notes.noteOfStart(commandOf("one"));
  Outputs outputs(directory_);
  OutputIds ids{};
  const Started started = start(launch, inheritance, notes.file(), note, outputs, ids);
  ASSERT_EQ(started.error, 0) << started.step;
  const auto process = readProcess(started.pid);
  ASSERT_TRUE(process);
  EXPECT_EQ(process->parent, getpid());
  EXPECT_EQ(process->session, started.pid);
  EXPECT_EQ(process->startTicks, started.startTicks);
  const std::vector<Command> found = notes.read();
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].pid, started.pid);
  EXPECT_EQ(found[0].startTicks, started.startTicks);
  int status = 0;
  EXPECT_EQ(waitpid(started.pid, &status, 0), started.pid);
  EXPECT_EQ(status, 3 << 8);
}

}  // namespace

}  // namespace mete::launcher
