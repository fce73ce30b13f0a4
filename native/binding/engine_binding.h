/** The JavaScript interface of the engine; src/allocator/native/load-addon.ts declares its types. */
#pragma once

#include <node_api.h>

namespace mete {

/**
 * createEngine(kinds, seed, randomRoles, randomFrameworks, hierarchicalRoles, incremental): creates an engine and
 * returns an object with its methods. Throws a RangeError for a number out of range, a TypeError for an argument of the
 * wrong type.
 */
napi_value createEngine(napi_env env, napi_callback_info info);

}  // namespace mete
