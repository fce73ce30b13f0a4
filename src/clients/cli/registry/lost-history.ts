/** The warning of a restore whose masters will not find their history. */
import { namesIn } from '../../../platform/system/files.js';

const EFFECT =
  'jobs that were held or cancelled since the backup may run, and later jobs that no agent knows count as failed';

/** Null if the directory has a history. `directory` undefined: the settings name none. */
export function lostHistoryWarning(directory: string | undefined): string | null {
  if (directory === undefined) return `unless the masters have their history, ${EFFECT}; --history-dir checks that`;
  if (namesIn(directory).length > 0) return null;

  return `there is no history in ${directory}: ${EFFECT}; if the masters keep it elsewhere, add --history-dir`;
}
