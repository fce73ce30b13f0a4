/** The value of `--task-users`: a range of uids, of which each principal or role gets one. */
import { type ValueType, rejectValue } from '../../platform/settings/setting.js';

export interface TaskUserRange {
  readonly by: 'principal' | 'role';
  readonly first: number;
  readonly last: number;
}

/** A range that systemd and Linux distributions leave free; user namespaces usually contain it. */
export const TASK_UID_RANGE = { first: 60578, last: 61183 } as const;

export const TASK_UIDS = `${TASK_UID_RANGE.first}-${TASK_UID_RANGE.last}`;

/** Smaller uids belong to the system. */
const LEAST = 1000;
/** Programs have trouble with larger uids. */
const MOST = 2 ** 31 - 1;

export const TASK_USERS: ValueType<TaskUserRange> = {
  form: '<[role:]first-last>',
  read(value, source) {
    const match = /^(?:(principal|role):)?(\d{1,10})-(\d{1,10})$/.exec(String(value).replaceAll(' ', ''));
    if (match === null) return rejectValue(source, value, 'it is not a range of uids', `write '${TASK_UIDS}'`);
    const first = Number(match[2]);
    const last = Number(match[3]);
    if (first < LEAST || last > MOST || last < first) {
      rejectValue(source, value, `it is not a range from ${LEAST} to ${MOST}`, `write '${TASK_UIDS}'`);
    }
    return { by: match[1] === 'role' ? 'role' : 'principal', first, last };
  },
  print: ({ by, first, last }) => `${by === 'role' ? 'role:' : ''}${first}-${last}`,
};
