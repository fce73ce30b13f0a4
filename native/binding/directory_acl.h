/** POSIX ACLs of directories. */
#pragma once

#include <node_api.h>

namespace mete {

/**
 * admitUsers(descriptor, uids): replaces the ACL of an open directory. Its owner gets full access, the users of the
 * ascending Float64Array may list and enter it, and its group and others get no access. Returns 0 or an errno value.
 */
napi_value admitUsers(napi_env env, napi_callback_info info);

}  // namespace mete
