/** Settings of preemption (docs/run/preemption.md), for `mete master` and for simulations. */
import { PREEMPTION_DEFAULTS, type PreemptionSettings } from '../../master/core/preemption/settings.js';
import type { Config } from './config.js';
import { optional, setting } from '../../platform/settings/setting.js';
import { duration, FLAG, LIST, number } from '../../platform/settings/value-types.js';

export const PREEMPTION_SETTINGS = {
  preemption: setting(FLAG, false, 'kill tasks to make room for a higher priority, or for a role below its guarantee'),
  preemptionFairShare: setting(
    number({ min: 0, max: 1 }),
    PREEMPTION_DEFAULTS.fairShare,
    'with --preemption: also for a role below this part of its fair share, such as 0.5; 0: never',
  ),
  preemptionMaxLoss: setting(
    number({ min: 0 }),
    PREEMPTION_DEFAULTS.maxLoss,
    'with --preemption-fair-share: victims lose at most n times the work that the waiting tasks have missed',
  ),
  preemptionWaitMs: setting(
    duration(),
    PREEMPTION_DEFAULTS.waitMs,
    'with --preemption: how long a request waits before tasks are preempted for it',
  ),
  preemptionNoticeMs: setting(
    duration(),
    PREEMPTION_DEFAULTS.noticeMs,
    'with --preemption: time from the inverse offer to the kill',
  ),
  preemptionGracePeriodMs: setting(
    duration(),
    PREEMPTION_DEFAULTS.gracePeriodMs,
    'with --preemption: maximum time from SIGTERM to SIGKILL',
  ),
  preemptionMinRuntimeMs: setting(
    duration(),
    PREEMPTION_DEFAULTS.minRuntimeMs,
    'with --preemption: no task is preempted before it has run so long',
  ),
  preemptionProtectedRoles: optional(
    LIST,
    'with --preemption: roles whose tasks can protect themselves with labels; default: all',
  ),
};

/** Undefined: preemption is off. */
export function preemptionOf(config: Config<typeof PREEMPTION_SETTINGS>): PreemptionSettings | undefined {
  const { preemptionProtectedRoles: protectedRoles } = config;
  if (!config.preemption) return undefined;
  return {
    waitMs: config.preemptionWaitMs,
    noticeMs: config.preemptionNoticeMs,
    gracePeriodMs: config.preemptionGracePeriodMs,
    minRuntimeMs: config.preemptionMinRuntimeMs,
    fairShare: config.preemptionFairShare,
    maxLoss: config.preemptionMaxLoss,
    ...(protectedRoles === undefined ? {} : { protectedRoles }),
  };
}
