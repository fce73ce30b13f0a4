/** Validates the arguments of `moveEnd` and `expectEnds`, which tell the scheduler when resources become free. */
import { checkId, checkTime } from '../../checks/basic-checks.js';
import { type Check, checkFields, checkList, checkResourcesOf, checkText } from '../../checks/input-checks.js';

const checkAnyId: Check = (field, value) => checkId(field, value as string);

const HELD = { frameworkId: checkAnyId, agentId: checkAnyId, role: checkText, resources: checkResourcesOf };
const HELD_FIELDS = Object.keys(HELD);

export function checkHeld(field: string, held: unknown): void {
  checkFields(field, held, HELD, HELD_FIELDS);
}

/** Accepts a time, or Infinity for an unknown end. */
export function checkEnd(field: string, endMs: number): void {
  if (endMs !== Infinity) checkTime(field, endMs);
}

export function checkExpectedEnds(ends: unknown): void {
  checkList('ends', ends, (field, end) => {
    checkHeld(field, end);
    checkTime(`${field}.endMs`, (end as { endMs: number }).endMs);
  });
}
