/**
 * The protocol between the launcher and its client, over a unix socket; the launcher writes its notes in the same form.
 * Twin of src/containers/launch/frame.ts.
 *
 * A frame is its length (u32, without these four bytes), a type (u8), a sequence number (u32) and fields. A field is a
 * tag (u8), a length (u32) and so many bytes: a text that ends with a 0, or a number in 8 bytes. All is little endian.
 *
 * Sequence numbers of requests start at 1. Each request has one response with its number: DONE, STARTED or REFUSED.
 * Events have number 0. A client that reconnects resends requests without a response: START and ACKNOWLEDGE take effect
 * once, a signal may be sent twice.
 *
 * HELLO SECRET                                    first; the response is an event for each command, then WELCOME
 * START ID PROGRAM DIRECTORY ARGUMENT… and more   see launch.h; STARTED, also if the command exists
 * SIGNAL ID SIGNAL [ALONE]                        to all members, or to the process alone
 * DESTROY ID                                      kills all members; followed by GONE
 * ACKNOWLEDGE ID                                  forgets the command and kills other members
 * UPGRADE PROGRAM                                 executes this program; no response on success
 * LEAVE                                           the client will not return
 *
 * WELCOME PROTOCOL PID RANGES FILE                RANGES: 1 if it runs ranges (range.h); FILE identifies its version
 * STARTED ID PID START_TICKS [ACKNOWLEDGED]       ACKNOWLEDGED: other members are being killed
 * REFUSED ERROR STEP                              an errno value, and the step that failed
 * ENDED ID [STATUS] [GONE] [MISSING]              no STATUS: unknown; GONE: no member runs
 * GONE ID [MISSING]                               no member runs any more; MISSING: bytes of output not written
 * REPLACED                                        another client has connected
 *
 * START with an unknown tag is refused with ENOTSUP, so that no command runs without isolation that a newer client
 * requests (namespaces, a root directory). Unknown tags from 128 on are ignored.
 */
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace mete::launcher {

constexpr uint64_t PROTOCOL = 1;

/** Longer frames close the connection; execve(2) accepts less. */
constexpr uint32_t MAX_FRAME = 8U << 20;

enum class Type : uint8_t {
  HELLO = 1,
  START = 2,
  SIGNAL = 3,
  DESTROY = 4,
  ACKNOWLEDGE = 5,
  UPGRADE = 6,
  LEAVE = 7,
  WELCOME = 65,
  DONE = 66,
  STARTED = 67,
  REFUSED = 68,
  ENDED = 69,
  GONE = 70,
  REPLACED = 71,
  /** Only in notes. */
  BOOT = 129,
  FORGOTTEN = 130,
};

enum class Tag : uint8_t {
  ID = 1,
  SECRET = 2,
  PROGRAM = 3,
  DIRECTORY = 4,
  ARGUMENT = 5,
  VARIABLE = 6,
  STDOUT = 7,
  STDERR = 8,
  USER = 9,
  GROUP = 10,
  SUPPLEMENTARY_GROUP = 11,
  OPEN_FILES = 12,
  CONTROL_GROUP = 13,
  MARK = 14,
  SIGNAL = 15,
  ALONE = 16,
  PID_FILE = 17,
  OVERLAY = 18,
  STDIN = 19,
  PID = 32,
  START_TICKS = 33,
  STATUS = 34,
  GONE = 35,
  ERROR = 36,
  STEP = 37,
  PROTOCOL = 38,
  FILE = 39,
  ACKNOWLEDGED = 40,
  MISSING = 41,
  RANGES = 42,
  FIRST_OPTIONAL = 128,
  ACCOUNT_FILES = 129,
};

/** Points into the frame. */
struct Field {
  Tag tag{};
  char* data = nullptr;
  uint32_t length = 0;

  /** Null unless the only 0 byte is the last one. */
  char* text() const;
  /** False unless the field has 8 bytes. */
  bool number(uint64_t& value) const;
};

/** A received frame, parsed in place. */
class Frame {
 public:
  enum class Result { FRAME, INCOMPLETE, MALFORMED };

  /** Parses the frame at `at` and advances `at`. */
  static Result read(char*& at, const char* end, Frame& into);

  Type type{};
  uint32_t sequence = 0;

  /** False after the last field, and at a truncated one, when `isWhole` becomes false. */
  bool next(Field& field);
  bool isWhole() const { return whole_; }

 private:
  char* at_ = nullptr;
  const char* end_ = nullptr;
  bool whole_ = true;
};

/** Appends a frame to `out`; the destructor completes it. */
class FrameWriter {
 public:
  FrameWriter(std::string& out, Type type, uint32_t sequence = 0);
  ~FrameWriter();
  FrameWriter(const FrameWriter&) = delete;
  FrameWriter& operator=(const FrameWriter&) = delete;

  FrameWriter& text(Tag tag, std::string_view value);
  FrameWriter& number(Tag tag, uint64_t value);

 private:
  void field(Tag tag, uint32_t length);

  std::string& out_;
  size_t start_;
};

/** The size of a number field. */
constexpr size_t NUMBER_FIELD = 13;

/** Writes a number into the 8 bytes at `at`. */
void putNumber(char* at, uint64_t value);

}  // namespace mete::launcher
