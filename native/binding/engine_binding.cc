/**
 * Binds the methods of an engine. Each method is a JavaScript function that is bound to its engine in C++, so
 * JavaScript has no handle that it could forge or pass to another copy of the addon. Looking up and checking a handle
 * would also take four times as long as the call itself.
 *
 * All functions of an engine share ownership of its slot, so they can be collected in any order; `close` empties the
 * slot. Nothing here runs JavaScript (no conversions, no getters), so calls are not reentrant. Buffers belong to
 * JavaScript and may be detached or shrunk, so each call reads their address and length again.
 */
#include "binding/engine_binding.h"

#include <cstring>
#include <exception>
#include <memory>
#include <span>
#include <vector>

#include "binding/call.h"
#include "core/engine.h"

namespace mete {

namespace {

/** Owns an engine until it is closed. */
struct Slot {
  std::unique_ptr<Engine> engine;
  /** A copy of the program being applied: another thread could write to shared memory. */
  std::vector<double> program;
};

using SlotRef = std::shared_ptr<Slot>;

template <typename T>
void copyTo(const Buffer<T>& buffer, const T* from, size_t count) {
  if (count > 0) std::memcpy(buffer.data, from, count * sizeof(T));
}

/** Copies a list to JavaScript and returns its length. */
template <typename T>
napi_value copyAll(const Call& call, const Buffer<T>& buffer, std::span<const T> list) {
  mustFit(list.size(), buffer.length);
  copyTo(buffer, list.data(), list.size());
  return call.result(static_cast<double>(list.size()));
}

/** apply(ops: Float64Array, length): returns the length of the output, which replaces the program if it fits. */
napi_value apply(const Call& call, Slot& slot) {
  const Buffer<double> ops = call.doubles(0);
  const double length = call.number(1, "length");
  const bool fits = length >= 0 && length <= static_cast<double>(ops.length);
  slot.program.assign(ops.data, ops.data + (fits ? static_cast<size_t>(length) : 0));
  slot.engine->apply(slot.program.data(), ops.length, length);

  const std::span<const double> output = slot.engine->output();
  if (output.size() <= ops.length) copyTo(ops, output.data(), output.size());
  return call.result(static_cast<double>(output.size()));
}

void copyGrants(const Buffer<int32_t>& buffer, const GrantList& list) {
  if (list.count() > 0) std::memcpy(buffer.data, list.records.data(), list.count() * sizeof(Grant));
}

/**
 * cycle(run, allAgents, grants: Int32Array, output: Float64Array): returns the number of grants, or -1 - number if they
 * do not fit.
 */
napi_value cycle(const Call& call, Slot& slot) {
  const double run = call.number(0, "run");
  const bool allAgents = call.boolean(1, "allAgents");
  const GrantList& list = slot.engine->cycle(run, allAgents);
  const double count = static_cast<double>(list.count());
  if (list.count() == 0) return call.result(count);

  const Buffer<int32_t> grants = call.integers(2);
  const Buffer<double> numbers = call.doubles(3);
  const std::span<const double> output = slot.engine->output();
  if (list.count() * GRANT_STRIDE > grants.length || output.size() > numbers.length) return call.result(-1 - count);

  copyGrants(grants, list);
  copyTo(numbers, output.data(), output.size());
  return call.result(count);
}

/** fetchGrants(grants: Int32Array) */
napi_value fetchGrants(const Call& call, Slot& slot) {
  const GrantList& list = slot.engine->grants();
  const Buffer<int32_t> grants = call.integers(0);
  mustFit(list.count() * GRANT_STRIDE, grants.length);
  copyGrants(grants, list);
  return call.result(static_cast<double>(list.count()));
}

/** fetchOutput(out: Float64Array) */
napi_value fetchOutput(const Call& call, Slot& slot) {
  return copyAll(call, call.doubles(0), slot.engine->output());
}

/** outputLength() */
napi_value outputLength(const Call& call, Slot& slot) {
  return call.result(static_cast<double>(slot.engine->output().size()));
}

/** sort(root, out: Int32Array) */
napi_value sort(const Call& call, Slot& slot) {
  const double root = call.number(0, "root");
  const Buffer<int32_t> out = call.integers(1);
  return copyAll(call, out, slot.engine->sort(root));
}

/** shuffle(root, salt, out: Int32Array) */
napi_value shuffle(const Call& call, Slot& slot) {
  const double root = call.number(0, "root");
  const double salt = call.number(1, "salt");
  const Buffer<int32_t> out = call.integers(2);
  return copyAll(call, out, slot.engine->shuffle(root, salt));
}

/** readNode(node, out: Float64Array) */
napi_value readNode(const Call& call, Slot& slot) {
  const double node = call.number(0, "node");
  const Buffer<double> out = call.doubles(1);
  return copyAll(call, out, slot.engine->readNode(node));
}

/** readQuota(role, out: Float64Array) */
napi_value readQuota(const Call& call, Slot& slot) {
  const double role = call.number(0, "role");
  const Buffer<double> out = call.doubles(1);
  return copyAll(call, out, slot.engine->readQuota(role));
}

/** counters() */
napi_value counters(const Call& call, Slot& slot) {
  const EngineCounters work = slot.engine->counters();
  napi_value out = nullptr;
  if (napi_create_object(call.env, &out) != napi_ok) return nullptr;
  const auto set = [&call, out](const char* name, uint64_t value) {
    napi_set_named_property(call.env, out, name, call.result(static_cast<double>(value)));
  };
  set("cycles", work.cycles);
  set("visits", work.visits);
  set("clientChecks", work.clientChecks);
  set("grants", work.grants);
  set("sorts", work.sorts);
  return out;
}

Slot& slotOf(const Call& call) {
  return **static_cast<SlotRef*>(call.data());
}

using Method = napi_value (*)(const Call& call, Slot& slot);

/** Calls a method of an open engine; converts C++ exceptions to JavaScript errors. */
template <Method method>
napi_value guarded(napi_env env, napi_callback_info info) {
  Slot* slot = nullptr;
  try {
    const Call call(env, info);
    slot = &slotOf(call);
    if (slot->engine == nullptr) throw TypeRefusal("the engine is closed");
    return method(call, *slot);
  } catch (const TypeRefusal& refusal) {
    napi_throw_type_error(env, nullptr, refusal.what());
  } catch (const EngineError& error) {
    napi_throw_range_error(env, nullptr, error.what());
  } catch (const std::exception&) {
    // Out of memory during a change: the tables may be inconsistent.
    if (slot != nullptr) *slot = Slot();
    napi_throw_range_error(env, nullptr, "the engine ran out of memory and is closed");
  }
  return nullptr;
}

/** close(): frees the engine; closing again does nothing. */
napi_value close(napi_env env, napi_callback_info info) {
  void* data = nullptr;
  size_t count = 0;
  if (napi_get_cb_info(env, info, &count, nullptr, nullptr, &data) == napi_ok) **static_cast<SlotRef*>(data) = Slot();
  return nullptr;
}

void release(napi_env, void* data, void*) {
  delete static_cast<SlotRef*>(data);
}

struct Entry {
  const char* name;
  napi_callback callback;
};

constexpr Entry METHODS[] = {
    {"apply", guarded<apply>},
    {"cycle", guarded<cycle>},
    {"fetchGrants", guarded<fetchGrants>},
    {"fetchOutput", guarded<fetchOutput>},
    {"outputLength", guarded<outputLength>},
    {"sort", guarded<sort>},
    {"shuffle", guarded<shuffle>},
    {"readNode", guarded<readNode>},
    {"readQuota", guarded<readQuota>},
    {"counters", guarded<counters>},
    {"close", close},
};

/** Adds a function that shares ownership of the slot; false if the environment is shutting down. */
bool bind(napi_env env, napi_value methods, const Entry& entry, const SlotRef& slot) {
  auto share = std::make_unique<SlotRef>(slot);
  napi_value function = nullptr;
  if (napi_create_function(env, entry.name, NAPI_AUTO_LENGTH, entry.callback, share.get(), &function) != napi_ok ||
      napi_add_finalizer(env, function, share.get(), release, nullptr, nullptr) != napi_ok) {
    return false;  // JavaScript cannot call it yet
  }
  share.release();
  return napi_set_named_property(env, methods, entry.name, function) == napi_ok;
}

napi_value bindAll(napi_env env, const SlotRef& slot) {
  napi_value methods = nullptr;
  if (napi_create_object(env, &methods) != napi_ok) return nullptr;
  for (const Entry& entry : METHODS) {
    if (!bind(env, methods, entry, slot)) return nullptr;
  }
  return methods;
}

EngineOptions optionsOf(const Call& call) {
  const double kinds = call.number(0, "kinds");
  const double seed = call.number(1, "seed");
  const bool randomRoles = call.boolean(2, "randomRoles");
  const bool randomFrameworks = call.boolean(3, "randomFrameworks");
  const bool hierarchicalRoles = call.boolean(4, "hierarchicalRoles");
  const bool incremental = call.boolean(5, "incremental");
  return checkOptions(kinds, seed, randomRoles, randomFrameworks, hierarchicalRoles, incremental);
}

}  // namespace

napi_value createEngine(napi_env env, napi_callback_info info) {
  try {
    const Call call(env, info);
    const SlotRef slot = std::make_shared<Slot>();
    slot->engine = std::make_unique<Engine>(optionsOf(call));
    return bindAll(env, slot);
  } catch (const TypeRefusal& refusal) {
    napi_throw_type_error(env, nullptr, refusal.what());
  } catch (const EngineError& error) {
    napi_throw_range_error(env, nullptr, error.what());
  } catch (const std::exception&) {
    napi_throw_range_error(env, nullptr, "there is no memory for an engine");
  }
  return nullptr;
}

}  // namespace mete
