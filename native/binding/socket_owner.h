/** Finds the owner of a TCP socket of this machine. */
#pragma once

#include <node_api.h>

namespace mete {

/**
 * findSocket(addresses, localPort, remotePort, found): looks up one socket with sock_diag(7), in constant time.
 * `addresses` has the socket's local and remote address as text, each followed by NUL. If no connection has these ends,
 * the kernel returns the socket that listens on the local one. Writes the state, uid, inode and cgroup id to `found`.
 * Returns 0 or an errno value.
 */
napi_value findSocket(napi_env env, napi_callback_info info);

}  // namespace mete
