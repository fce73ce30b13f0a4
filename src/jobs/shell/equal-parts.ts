/** Lets submitted jobs share equal environments and scripts in memory, as they do in the registry. */
import { RecentMap } from '../../base/recent-map.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import type { JobCall } from '../core/events.js';

const KEPT_VALUES = 64;
const SHARED_FIELDS = ['env', 'envPatterns', 'script'] as const;

/** Returns a function that replaces these fields of a call by the equal ones of recent calls. */
export function createPartSharer(): (call: JobCall) => JobCall {
  const recent = new RecentMap<string, unknown>(KEPT_VALUES);
  const share = (spec: JobSpec): JobSpec => {
    // A copy would lose the results that validation has cached for the description.
    if (SHARED_FIELDS.every((field) => spec[field] === undefined)) return spec;

    const shared: Record<string, unknown> = { ...spec };
    for (const field of SHARED_FIELDS) {
      if (spec[field] === undefined) continue;
      const key = JSON.stringify(spec[field]);
      shared[field] = recent.get(key) ?? spec[field];
      recent.set(key, shared[field]);
    }
    return shared as JobSpec;
  };

  return (call) => {
    if (call.type === 'APPLY_ALL') return { ...call, specs: call.specs.map(share) };
    return 'spec' in call ? { ...call, spec: share(call.spec) } : call;
  };
}
