/** Sets an ACL through its extended attribute, which needs no libacl; ENOSYS on platforms other than Linux. */
#include "binding/directory_acl.h"

#include <cerrno>
#include <cstdint>
#include <vector>

#ifdef __linux__
#include <endian.h>
#include <sys/xattr.h>
#endif

#include "binding/call.h"

namespace mete {

namespace {

int setAcl([[maybe_unused]] int descriptor, [[maybe_unused]] Buffer<double> uids) {
#ifdef __linux__
  // The format is that of linux/posix_acl_xattr.h: a version, then entries in the order of their tags.
  constexpr uint32_t VERSION = 2;
  constexpr uint32_t OWNER = 0x01, USER = 0x02, GROUP = 0x04, MASK = 0x10, OTHERS = 0x20;
  constexpr uint32_t NO_ID = UINT32_MAX;
  std::vector<uint32_t> words{htole32(VERSION)};
  const auto add = [&words](uint32_t tag, uint32_t permissions, uint32_t id) {
    words.push_back(htole32(tag | permissions << 16));
    words.push_back(htole32(id));
  };

  add(OWNER, 07, NO_ID);
  for (size_t i = 0; i < uids.length; i++) {
    const double uid = uids.data[i];
    if (!(uid >= 0 && uid < NO_ID)) return EINVAL;
    add(USER, 05, static_cast<uint32_t>(uid));
  }
  add(GROUP, 0, NO_ID);
  add(MASK, 05, NO_ID);
  add(OTHERS, 0, NO_ID);

  const size_t bytes = words.size() * sizeof words[0];
  return fsetxattr(descriptor, "system.posix_acl_access", words.data(), bytes, 0) == 0 ? 0 : errno;
#else
  return ENOSYS;
#endif
}

}  // namespace

napi_value admitUsers(napi_env env, napi_callback_info info) {
  try {
    const Call call(env, info);
    return call.result(setAcl(static_cast<int>(call.number(0, "descriptor")), call.doubles(1)));
  } catch (const TypeRefusal& refusal) {
    napi_throw_type_error(env, nullptr, refusal.what());
    return nullptr;
  }
}

}  // namespace mete
