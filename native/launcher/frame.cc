/** Reading and writing frames. */
#include "launcher/frame.h"

#include <cstring>

namespace mete::launcher {

namespace {

constexpr size_t LENGTH_BYTES = 4;
/** Type and sequence number. */
constexpr size_t HEAD_BYTES = 5;
/** Tag and length. */
constexpr size_t FIELD_HEAD_BYTES = 5;
constexpr uint32_t NUMBER_BYTES = 8;

template <typename Number>
Number get(const char* at) {
  Number value = 0;
  for (size_t i = 0; i < sizeof value; i++) {
    value |= static_cast<Number>(static_cast<unsigned char>(at[i])) << (8 * i);
  }
  return value;
}

template <typename Number>
void put(char* at, Number value) {
  for (size_t i = 0; i < sizeof value; i++) at[i] = static_cast<char>(value >> (8 * i));
}

}  // namespace

char* Field::text() const {
  if (length == 0 || memchr(data, 0, length) != data + length - 1) return nullptr;
  return data;
}

bool Field::number(uint64_t& value) const {
  if (length != NUMBER_BYTES) return false;
  value = get<uint64_t>(data);
  return true;
}

Frame::Result Frame::read(char*& at, const char* end, Frame& into) {
  const auto left = static_cast<size_t>(end - at);
  if (left < LENGTH_BYTES) return Result::INCOMPLETE;
  const auto length = get<uint32_t>(at);
  if (length < HEAD_BYTES || length > MAX_FRAME) return Result::MALFORMED;
  if (left - LENGTH_BYTES < length) return Result::INCOMPLETE;
  char* const head = at + LENGTH_BYTES;
  into.type = static_cast<Type>(head[0]);
  into.sequence = get<uint32_t>(head + 1);
  into.at_ = head + HEAD_BYTES;
  into.end_ = at = head + length;
  into.whole_ = true;
  return Result::FRAME;
}

bool Frame::next(Field& field) {
  const auto left = static_cast<size_t>(end_ - at_);
  if (left == 0) return false;
  const uint32_t length = left < FIELD_HEAD_BYTES ? 0 : get<uint32_t>(at_ + 1);
  if (left < FIELD_HEAD_BYTES || left - FIELD_HEAD_BYTES < length) {
    at_ += left;
    return whole_ = false;
  }
  field = {static_cast<Tag>(at_[0]), at_ + FIELD_HEAD_BYTES, length};
  at_ += FIELD_HEAD_BYTES + length;
  return true;
}

FrameWriter::FrameWriter(std::string& out, Type type, uint32_t sequence) : out_(out), start_(out.size()) {
  out_.resize(start_ + LENGTH_BYTES + HEAD_BYTES);
  out_[start_ + LENGTH_BYTES] = static_cast<char>(type);
  put(&out_[start_ + LENGTH_BYTES + 1], sequence);
}

FrameWriter::~FrameWriter() {
  put(&out_[start_], static_cast<uint32_t>(out_.size() - start_ - LENGTH_BYTES));
}

void FrameWriter::field(Tag tag, uint32_t length) {
  char head[FIELD_HEAD_BYTES];
  head[0] = static_cast<char>(tag);
  put(head + 1, length);
  out_.append(head, sizeof head);
}

FrameWriter& FrameWriter::text(Tag tag, std::string_view value) {
  field(tag, static_cast<uint32_t>(value.size() + 1));
  out_.append(value);
  out_.push_back('\0');
  return *this;
}

FrameWriter& FrameWriter::number(Tag tag, uint64_t value) {
  char bytes[NUMBER_BYTES];
  put(bytes, value);
  field(tag, NUMBER_BYTES);
  out_.append(bytes, sizeof bytes);
  return *this;
}

void putNumber(char* at, uint64_t value) {
  put(at, value);
}

}  // namespace mete::launcher
