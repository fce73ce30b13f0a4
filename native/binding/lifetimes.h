/**
 * Keeps native objects as long as the JavaScript functions that use them. Node-API runs finalizers only from the event
 * loop, so a loop that never yields would keep them all. But a garbage collection clears weak references at once, and
 * each new object looks for such.
 */
#pragma once

#include <node_api.h>

#include <cstdint>
#include <list>
#include <memory>
#include <utility>
#include <vector>

#ifdef __GLIBC__
#include <malloc.h>
#endif

namespace mete {

/** Reports native memory to V8 while it exists, so that V8 collects garbage although its own heap does not grow. */
class ReportedMemory {
 public:
  ReportedMemory(napi_env env, int64_t bytes) : env_(env), bytes_(bytes) { adjust(bytes_); }
  ReportedMemory(const ReportedMemory&) = delete;
  ReportedMemory& operator=(const ReportedMemory&) = delete;
  ~ReportedMemory() { adjust(-bytes_); }

 private:
  void adjust(int64_t bytes) const {
    int64_t total = 0;
    napi_adjust_external_memory(env_, bytes, &total);
  }

  const napi_env env_;
  const int64_t bytes_;
};

/** There is one for each thread of JavaScript: the instance data of the addon. */
class Lifetimes {
 public:
  /** Null if the environment is shutting down. */
  static Lifetimes* of(napi_env env) {
    void* data = nullptr;
    if (napi_get_instance_data(env, &data) != napi_ok) return nullptr;
    if (data != nullptr) return static_cast<Lifetimes*>(data);

    auto own = std::make_unique<Lifetimes>(env);
    const auto finalize = [](napi_env, void* instance, void*) { delete static_cast<Lifetimes*>(instance); };
    return napi_set_instance_data(env, own.get(), finalize, nullptr) == napi_ok ? own.release() : nullptr;
  }

  explicit Lifetimes(napi_env env) : env_(env) {}
  Lifetimes(const Lifetimes&) = delete;
  Lifetimes& operator=(const Lifetimes&) = delete;

  ~Lifetimes() {
    while (!kept_.empty()) release(kept_.front());
  }

  /** Keeps an object until all its users were collected. False if the environment is shutting down. */
  bool keep(std::shared_ptr<void> object, const std::vector<napi_value>& users) {
    sweep();

    Kept& kept = kept_.emplace_back(Kept{std::move(object), std::vector<napi_ref>(users.size(), nullptr), {}});
    kept.place = std::prev(kept_.end());
    for (size_t i = 0; i < users.size(); i++) {
      if (napi_add_finalizer(env_, users[i], &kept, onCollected, this, &kept.users[i]) != napi_ok) {
        release(kept);
        return false;
      }
    }
    return true;
  }

 private:
  /** More than one, so that objects are released faster than they are made. */
  static constexpr int OBJECTS_PER_SWEEP = 16;
  static constexpr size_t OBJECTS_PER_TRIM = 128;

  struct Kept {
    std::shared_ptr<void> object;
    /** Weak references. */
    std::vector<napi_ref> users;
    std::list<Kept>::iterator place;
  };

  static void onCollected(napi_env, void* kept, void* lifetimes) {
    static_cast<Lifetimes*>(lifetimes)->releaseIfUnused(*static_cast<Kept*>(kept));
  }

  /** Examines the next few objects in turn. */
  void sweep() {
    const size_t before = kept_.size();
    for (int i = 0; i < OBJECTS_PER_SWEEP && !kept_.empty(); i++) {
      kept_.splice(kept_.end(), kept_, kept_.begin());
      releaseIfUnused(kept_.back());
    }

    swept_ += before - kept_.size();
    if (swept_ >= OBJECTS_PER_TRIM) trimHeap();
  }

  /** Node keeps a few bytes for each function until the loop yields. They fragment the heap, so it would not shrink. */
  void trimHeap() {
    swept_ = 0;
#ifdef __GLIBC__
    malloc_trim(0);
#endif
  }

  void releaseIfUnused(Kept& kept) {
    for (const napi_ref user : kept.users) {
      napi_value value = nullptr;
      if (napi_get_reference_value(env_, user, &value) != napi_ok || value != nullptr) return;
    }
    release(kept);
  }

  /** Deleting a reference also cancels its finalizer. */
  void release(Kept& kept) {
    for (const napi_ref user : kept.users) {
      if (user != nullptr) napi_delete_reference(env_, user);
    }
    kept_.erase(kept.place);
  }

  const napi_env env_;
  std::list<Kept> kept_;
  /** The objects that sweeps have released since the last trim. */
  size_t swept_ = 0;
};

}  // namespace mete
