/**
 * mete_launcher --deny-devices CGROUP ['c MAJOR:MINOR' | 'b MAJOR:MINOR']...: denies the processes of a cgroup v2 these
 * devices, and no others. It replaces the filters that are attached to that cgroup; those of its parents still apply.
 */
#pragma once

namespace mete::launcher {

constexpr char DENY_DEVICES_OPTION[] = "--deny-devices";

/** Returns the exit code; the reason of a failure is on standard error. */
int denyDevices(int count, char** arguments);

}  // namespace mete::launcher
