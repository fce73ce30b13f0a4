/**
 * System calls with which an agent finds what a task has changed in a folder. `FileCalls` in
 * src/allocator/native/load-addon.ts describes them. They exist only on Linux.
 */
#pragma once

#include <node_api.h>

#include <utility>
#include <vector>

namespace mete {

/** The functions of this platform, with their names. */
std::vector<std::pair<const char*, napi_callback>> fileCalls();

}  // namespace mete
