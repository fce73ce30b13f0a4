/** Builds and attaches the device filter. Facts: bpf(2), and "Device controller" in the kernel's cgroup-v2. */
#include "launcher/device_filter.h"

#include <fcntl.h>
#include <linux/bpf.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <vector>

namespace mete::launcher {
namespace {

using FilterProgram = std::vector<bpf_insn>;

/** The kernel attaches no more programs to a cgroup. */
constexpr size_t MAX_FILTERS = 64;

enum FilterRegister : uint8_t { FILTER_RESULT, FILTER_CONTEXT, FILTER_TYPE, FILTER_MAJOR, FILTER_MINOR };

void addInstruction(FilterProgram& program, int code, FilterRegister to, size_t offset, uint32_t value) {
  bpf_insn instruction{};
  instruction.code = static_cast<uint8_t>(code);
  instruction.dst_reg = to & 0xf;
  if (BPF_CLASS(code) == BPF_LDX) instruction.src_reg = FILTER_CONTEXT;
  instruction.off = static_cast<int16_t>(offset);
  instruction.imm = static_cast<int32_t>(value);
  program.push_back(instruction);
}

void addVerdict(FilterProgram& program, bool isAllowed) {
  addInstruction(program, BPF_ALU64 | BPF_MOV | BPF_K, FILTER_RESULT, 0, isAllowed ? 1 : 0);
  addInstruction(program, BPF_JMP | BPF_EXIT, FILTER_RESULT, 0, 0);
}

/** Empty if a device is not in the form `c 195:0`. */
FilterProgram filterFor(int count, char** devices) {
  FilterProgram program;
  addInstruction(program, BPF_LDX | BPF_MEM | BPF_W, FILTER_TYPE, offsetof(bpf_cgroup_dev_ctx, access_type), 0);
  // The upper half is the kind of access.
  addInstruction(program, BPF_ALU | BPF_AND | BPF_K, FILTER_TYPE, 0, 0xffff);
  addInstruction(program, BPF_LDX | BPF_MEM | BPF_W, FILTER_MAJOR, offsetof(bpf_cgroup_dev_ctx, major), 0);
  addInstruction(program, BPF_LDX | BPF_MEM | BPF_W, FILTER_MINOR, offsetof(bpf_cgroup_dev_ctx, minor), 0);
  for (int i = 0; i < count; i++) {
    char type = 0;
    unsigned major = 0;
    unsigned minor = 0;
    if (sscanf(devices[i], "%c %4u:%7u", &type, &major, &minor) != 3 || (type != 'b' && type != 'c')) return {};
    // Each jump skips the rest of this device.
    const int differs = BPF_JMP | BPF_JNE | BPF_K;
    addInstruction(program, differs, FILTER_TYPE, 4, type == 'b' ? BPF_DEVCG_DEV_BLOCK : BPF_DEVCG_DEV_CHAR);
    addInstruction(program, differs, FILTER_MAJOR, 3, major);
    addInstruction(program, differs, FILTER_MINOR, 2, minor);
    addVerdict(program, false);
  }
  addVerdict(program, true);
  return program;
}

/** The kernel demands zeros in all bytes that a command does not use. */
bpf_attr emptyAttributes() {
  bpf_attr attributes;
  memset(&attributes, 0, sizeof attributes);
  return attributes;
}

int callBpf(bpf_cmd command, bpf_attr& attributes) {
  return static_cast<int>(syscall(SYS_bpf, command, &attributes, sizeof attributes));
}

int loadFilter(const FilterProgram& program) {
  bpf_attr attributes = emptyAttributes();
  attributes.prog_type = BPF_PROG_TYPE_CGROUP_DEVICE;
  attributes.insns = reinterpret_cast<uintptr_t>(program.data());
  attributes.insn_cnt = static_cast<uint32_t>(program.size());
  attributes.license = reinterpret_cast<uintptr_t>("Apache-2.0");
  return callBpf(BPF_PROG_LOAD, attributes);
}

bool listFilters(int cgroup, std::vector<uint32_t>& ids) {
  ids.resize(MAX_FILTERS);
  bpf_attr attributes = emptyAttributes();
  attributes.query.target_fd = static_cast<uint32_t>(cgroup);
  attributes.query.attach_type = BPF_CGROUP_DEVICE;
  attributes.query.prog_ids = reinterpret_cast<uintptr_t>(ids.data());
  attributes.query.prog_cnt = MAX_FILTERS;
  if (callBpf(BPF_PROG_QUERY, attributes) < 0) return false;
  ids.resize(attributes.query.prog_cnt);
  return true;
}

int openFilter(uint32_t id) {
  bpf_attr attributes = emptyAttributes();
  attributes.prog_id = id;
  return callBpf(BPF_PROG_GET_FD_BY_ID, attributes);
}

/** Attaches or detaches. With BPF_F_ALLOW_MULTI, nested containers can add filters but not override this one. */
bool changeFilter(bpf_cmd command, int cgroup, int filter) {
  bpf_attr attributes = emptyAttributes();
  attributes.target_fd = static_cast<uint32_t>(cgroup);
  attributes.attach_bpf_fd = static_cast<uint32_t>(filter);
  attributes.attach_type = BPF_CGROUP_DEVICE;
  if (command == BPF_PROG_ATTACH) attributes.attach_flags = BPF_F_ALLOW_MULTI;
  return filter >= 0 && callBpf(command, attributes) == 0;
}

int filterFailed(const char* action) {
  fprintf(stderr, "failed to %s: %s\n", action, strerror(errno));
  return 1;
}

}  // namespace

int denyDevices(int count, char** arguments) {
  const FilterProgram program = count < 3 ? FilterProgram() : filterFor(count - 3, arguments + 3);
  if (program.empty()) {
    fputs("usage: mete_launcher --deny-devices CGROUP ['c MAJOR:MINOR']...\n", stderr);
    return 2;
  }
  const int cgroup = open(arguments[2], O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (cgroup < 0) return filterFailed("open the cgroup");
  std::vector<uint32_t> former;
  if (!listFilters(cgroup, former)) return filterFailed("list the device filters");
  // The new filter comes first, so that the cgroup is never without one.
  if (!changeFilter(BPF_PROG_ATTACH, cgroup, loadFilter(program))) return filterFailed("attach the device filter");
  for (const uint32_t id : former) {
    if (!changeFilter(BPF_PROG_DETACH, cgroup, openFilter(id))) return filterFailed("detach a device filter");
  }
  return 0;
}

}  // namespace mete::launcher
