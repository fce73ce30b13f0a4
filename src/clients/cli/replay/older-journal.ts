/** Warnings about a journal that was written with other rules for offers. */
import { counted } from '../../../base/counted.js';
import type { JournalReplay } from '../../../sim/replay/journal-replay.js';
import type { CommandContext } from '../context.js';

/** For modes that show offers at any point of the journal. */
export function warnAboutOtherRules({ follower, header }: JournalReplay, { err }: CommandContext): void {
  if (follower === null) return;

  err(`mete: this journal is of mete ${header.program}, which had other rules for offers`);
  err('mete: tasks follow the journal; offers and their reasons are of this version');
}

/** For the events that were replayed so far. */
export function warnAboutDifferences(follower: JournalReplay['follower'], { err }: CommandContext): void {
  if (follower === null) return;

  const { firstDifference, tasks, unplaced } = follower;
  if (firstDifference !== null) {
    err(`mete: this version would have decided differently, first at event ${firstDifference}`);
    err('mete: the replay follows the journal; its offers are not the recorded ones');
  }
  if (unplaced.size > 0) {
    err(`mete: left out ${counted(unplaced.size, 'change')} of reservations or volumes on unknown agents`);
  }

  const { rejected, withoutRole, missing } = tasks;
  if (rejected > 0) err(`mete: rejected ${counted(rejected, 'task')} that no agent reports`);
  if (withoutRole > 0) err(`mete: guessed the role of ${counted(withoutRole, 'task')}`);
  if (missing > 0) err(`mete: could not launch ${counted(missing, 'recorded task')}; --step shows why`);
}
