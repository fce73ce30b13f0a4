/**
 * Binds the methods of an engine. Each method is a JavaScript function that is bound to its engine in C++, so
 * JavaScript has no handle that it could forge or pass to another copy of the addon. Looking up and checking a handle
 * would also take four times as long as the call itself.
 *
 * The functions of an engine share a `Slot`, which is freed after the last of them is collected; `close` empties it.
 * Nothing here runs JavaScript (no conversions, no getters), so calls are not reentrant. Buffers belong to JavaScript
 * and may be detached or shrunk, so each call reads their address and length again.
 */
#include "binding/engine_binding.h"

#include <cstring>
#include <exception>
#include <memory>
#include <span>
#include <vector>

#include "binding/call.h"
#include "binding/lifetimes.h"
#include "core/engine.h"

namespace mete {

namespace {

/** Owns an engine until it is closed. */
struct Slot {
  std::unique_ptr<Engine> engine;
  /** A copy of the program being applied: another thread could write to shared memory. */
  std::vector<double> program;
  std::unique_ptr<ReportedMemory> reported;
};

/** That of an engine with 2,000 agents. A larger allocator causes collections by its objects in JavaScript. */
constexpr int64_t TYPICAL_ENGINE_BYTES = 512 * 1024;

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

void applyProgram(Slot& slot, const Buffer<double>& ops, double length) {
  const bool fits = length >= 0 && length <= static_cast<double>(ops.length);
  slot.program.assign(ops.data, ops.data + (fits ? static_cast<size_t>(length) : 0));
  slot.engine->apply(slot.program.data(), ops.length, length);
}

/** apply(ops: Float64Array, length): returns the length of the output, which replaces the program if it fits. */
napi_value apply(const Call& call, Slot& slot) {
  const Buffer<double> ops = call.doubles(0);
  applyProgram(slot, ops, call.number(1, "length"));

  const size_t length = slot.engine->outputLength();
  if (length <= ops.length) slot.engine->writeOutput(ops.data);
  return call.result(static_cast<double>(length));
}

void copyGrants(const Buffer<int32_t>& buffer, const GrantList& list) {
  if (list.count() > 0) std::memcpy(buffer.data, list.records.data(), list.count() * sizeof(Grant));
}

/**
 * cycle(run, allAgents, grants: Int32Array, ops: Float64Array, length): applies a program first, which the output
 * replaces. Returns the number of grants, or -1 - number if they or the output do not fit.
 */
napi_value cycle(const Call& call, Slot& slot) {
  const double run = call.number(0, "run");
  const bool allAgents = call.boolean(1, "allAgents");
  const Buffer<double> ops = call.doubles(3);
  const double length = call.number(4, "length");
  if (length != 0) applyProgram(slot, ops, length);

  const GrantList& list = slot.engine->cycle(run, allAgents);
  const double count = static_cast<double>(list.count());
  if (list.count() == 0) return call.result(count);

  const Buffer<int32_t> grants = call.integers(2);
  if (list.count() * GRANT_STRIDE > grants.length || list.outputLength() > ops.length) return call.result(-1 - count);

  copyGrants(grants, list);
  list.writeOutput(ops.data);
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
  const Buffer<double> out = call.doubles(0);
  const size_t length = slot.engine->outputLength();
  mustFit(length, out.length);
  slot.engine->writeOutput(out.data);
  return call.result(static_cast<double>(length));
}

/** outputLength() */
napi_value outputLength(const Call& call, Slot& slot) {
  return call.result(static_cast<double>(slot.engine->outputLength()));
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
  return *static_cast<Slot*>(call.data());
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
  if (napi_get_cb_info(env, info, &count, nullptr, nullptr, &data) == napi_ok) *static_cast<Slot*>(data) = Slot();
  return nullptr;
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

/** An object with the functions of a slot; null if the environment is shutting down. */
napi_value bindAll(napi_env env, const std::shared_ptr<Slot>& slot) {
  std::vector<napi_value> functions;
  for (const auto& [name, callback] : METHODS) {
    napi_value& function = functions.emplace_back();
    if (napi_create_function(env, name, NAPI_AUTO_LENGTH, callback, slot.get(), &function) != napi_ok) return nullptr;
  }

  // JavaScript must not get a function before its slot is kept.
  Lifetimes* lifetimes = Lifetimes::of(env);
  if (lifetimes == nullptr || !lifetimes->keep(slot, functions)) return nullptr;

  napi_value methods = nullptr;
  if (napi_create_object(env, &methods) != napi_ok) return nullptr;
  for (size_t i = 0; i < functions.size(); i++) {
    if (napi_set_named_property(env, methods, METHODS[i].name, functions[i]) != napi_ok) return nullptr;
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
    const auto slot = std::make_shared<Slot>();
    slot->engine = std::make_unique<Engine>(optionsOf(call));
    slot->reported = std::make_unique<ReportedMemory>(env, TYPICAL_ENGINE_BYTES);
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
