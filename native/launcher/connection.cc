/** Non-blocking reads and writes. */
#include "launcher/connection.h"

#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>

namespace mete::launcher {

namespace {

constexpr size_t PART = 64U << 10;

}  // namespace

Connection::~Connection() {
  close(socket);
}

bool Connection::receive() {
  input_.erase(0, at_);
  at_ = 0;
  const size_t had = input_.size();
  input_.resize(had + PART);
  const ssize_t length = recv(socket, input_.data() + had, PART, 0);
  const bool isEmpty = length < 0 && (errno == EAGAIN || errno == EINTR);
  input_.resize(had + static_cast<size_t>(length > 0 ? length : 0));
  return length > 0 || isEmpty;
}

Frame::Result Connection::next(Frame& frame) {
  char* at = input_.data() + at_;
  const Frame::Result result = Frame::read(at, input_.data() + input_.size(), frame);
  at_ = static_cast<size_t>(at - input_.data());
  return result;
}

bool Connection::flush() {
  while (!output.empty()) {
    const ssize_t length = send(socket, output.data(), output.size(), MSG_NOSIGNAL);
    if (length < 0 && errno == EINTR) continue;
    if (length < 0) return errno == EAGAIN;
    output.erase(0, static_cast<size_t>(length));
  }
  return true;
}

}  // namespace mete::launcher
