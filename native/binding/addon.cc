/**
 * The exports of the Node addon. No other folder includes Node's headers. src/allocator/native declares the exports and
 * their types.
 *
 * The module uses node-addon-api, but the methods of an engine use plain Node-API (see call.h): a worker may be
 * terminated during a call, and calls must be cheap.
 */

// In a worker that is terminated while it loads the addon, every call fails, and the error cannot be thrown either.
// Without this definition, node-addon-api then aborts the whole process.
#define NODE_API_SWALLOW_UNTHROWABLE_EXCEPTIONS
#include <napi.h>

#include <string>

#include "binding/directory_acl.h"
#include "binding/engine_binding.h"
#include "binding/file_changes.h"
#include "binding/file_lock.h"
#include "binding/socket_owner.h"
#include "core/mix32.h"
#include "core/opcodes.h"

namespace {

/** mix32(value): exported for tests that compare it with its twin. */
Napi::Value mix32(const Napi::CallbackInfo& info) {
  if (!info[0].IsNumber()) throw Napi::TypeError::New(info.Env(), "value must be a number");
  return Napi::Number::New(info.Env(), mete::mix32(info[0].As<Napi::Number>().Uint32Value()));
}

/** Creates a function from a plain Node-API callback. */
Napi::Value plain(Napi::Env env, const char* name, napi_callback callback) {
  napi_value made = nullptr;
  if (napi_create_function(env, name, NAPI_AUTO_LENGTH, callback, nullptr, &made) != napi_ok) {
    throw Napi::Error::New(env, std::string(name).append(" cannot be made"));
  }
  return Napi::Value(env, made);
}

Napi::Object start(Napi::Env env, Napi::Object exports) {
  exports.Set("version", Napi::String::New(env, METE_VERSION));
  exports.Set("operations", Napi::Number::New(env, mete::Op::END));
  exports.Set("createEngine", plain(env, "createEngine", mete::createEngine));
  exports.Set("lockFile", plain(env, "lockFile", mete::lockFile));
  exports.Set("admitUsers", plain(env, "admitUsers", mete::admitUsers));
  exports.Set("findSocket", plain(env, "findSocket", mete::findSocket));
  for (const auto& [name, callback] : mete::fileCalls()) exports.Set(name, plain(env, name, callback));
  exports.Set("mix32", Napi::Function::New(env, mix32, "mix32"));
  return exports;
}

}  // namespace

NODE_API_MODULE(mete_engine, start)
