/** sock_diag(7) for JavaScript; ENOSYS on platforms without it. */
#include "binding/socket_owner.h"

#include <cerrno>
#include <cstring>
#include <string>

#ifdef __linux__
#include <arpa/inet.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <sys/socket.h>
#include <unistd.h>
#endif

#include "binding/call.h"

namespace mete {

namespace {

struct SocketEnds {
  std::string local;
  std::string remote;
  uint16_t localPort;
  uint16_t remotePort;
};

constexpr size_t SOCKET_FACTS = 4;

#ifdef __linux__

/** INET_DIAG_CGROUP_ID, which the headers of Linux before 5.8 lack. */
constexpr unsigned short CGROUP_ATTRIBUTE = 21;

/** Returns 0 if the kernel does not report the cgroup. */
uint64_t cgroupOfSocket(const char* attributes, size_t length) {
  rtattr head{};
  for (size_t at = 0; at + sizeof head <= length; at += RTA_ALIGN(head.rta_len)) {
    std::memcpy(&head, attributes + at, sizeof head);
    if (head.rta_len < sizeof head || at + head.rta_len > length) break;

    uint64_t id = 0;
    if (head.rta_type != CGROUP_ATTRIBUTE || head.rta_len != sizeof head + sizeof id) continue;
    std::memcpy(&id, attributes + at + sizeof head, sizeof id);
    return id;
  }
  return 0;
}

int readSocketReply(const char* reply, size_t received, double* found) {
  nlmsghdr head{};
  if (received < sizeof head + sizeof(int)) return EPROTO;
  std::memcpy(&head, reply, sizeof head);
  if (head.nlmsg_type == NLMSG_ERROR) {
    int error = 0;
    std::memcpy(&error, reply + sizeof head, sizeof error);
    return error < 0 ? -error : EPROTO;
  }

  inet_diag_msg socket{};
  const size_t fixed = sizeof head + sizeof socket;
  if (head.nlmsg_type != SOCK_DIAG_BY_FAMILY || head.nlmsg_len < fixed || head.nlmsg_len > received) return EPROTO;
  std::memcpy(&socket, reply + sizeof head, sizeof socket);
  found[0] = socket.idiag_state;
  found[1] = socket.idiag_uid;
  found[2] = socket.idiag_inode;
  found[3] = static_cast<double>(cgroupOfSocket(reply + fixed, head.nlmsg_len - fixed));
  return 0;
}

int querySocket(const SocketEnds& ends, double* found) {
  struct {
    nlmsghdr head;
    inet_diag_req_v2 body;
  } request{};
  request.head.nlmsg_len = sizeof request;
  request.head.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.head.nlmsg_flags = NLM_F_REQUEST;
  const int family = ends.local.find(':') == std::string::npos ? AF_INET : AF_INET6;
  request.body.sdiag_family = static_cast<uint8_t>(family);
  request.body.sdiag_protocol = IPPROTO_TCP;
  request.body.idiag_states = ~0U;

  inet_diag_sockid& id = request.body.id;
  id.idiag_sport = htons(ends.localPort);
  id.idiag_dport = htons(ends.remotePort);
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  if (inet_pton(family, ends.local.c_str(), id.idiag_src) != 1) return EINVAL;
  if (inet_pton(family, ends.remote.c_str(), id.idiag_dst) != 1) return EINVAL;

  const int descriptor = ::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
  if (descriptor < 0) return errno;

  // The kernel answers during `send`, so `recv` never waits. A connected socket takes no messages of other processes.
  sockaddr_nl kernel{};
  kernel.nl_family = AF_NETLINK;
  char reply[1024];
  const bool isSent = connect(descriptor, reinterpret_cast<sockaddr*>(&kernel), sizeof kernel) == 0 &&
                      send(descriptor, &request, sizeof request, 0) >= 0;
  const ssize_t received = isSent ? recv(descriptor, reply, sizeof reply, MSG_DONTWAIT) : -1;
  const int error = errno;
  ::close(descriptor);
  return received < 0 ? error : readSocketReply(reply, static_cast<size_t>(received), found);
}

#else

int querySocket(const SocketEnds&, double*) {
  return ENOSYS;
}

#endif

}  // namespace

napi_value findSocket(napi_env env, napi_callback_info info) {
  try {
    const Call call(env, info);
    const Buffer<char> bytes = call.bytes(0);
    const Buffer<double> found = call.doubles(3);
    const std::string addresses(bytes.data, bytes.data + bytes.length);
    const size_t end = addresses.find('\0');
    if (end == std::string::npos || found.length < SOCKET_FACTS) return call.result(EINVAL);

    const auto port = [&call](size_t at) {
      const double number = call.number(at, "port");
      return static_cast<uint16_t>(number >= 0 && number <= UINT16_MAX ? number : 0);
    };
    return call.result(
        querySocket({addresses.substr(0, end), addresses.substr(end + 1), port(1), port(2)}, found.data));
  } catch (const TypeRefusal& refusal) {
    napi_throw_type_error(env, nullptr, refusal.what());
    return nullptr;
  }
}

}  // namespace mete
