/** Finds what a user wants to read: of several runs of a task the newest, and says so. */
import type { CommandContext } from '../context.js';
import { findLatest } from '../lookup/find-object.js';
import type { ClusterObject, ObjectKind } from '../lookup/records.js';
import type { MasterClient } from '../master-client.js';
import { printableCell } from '../table.js';

/** Throws the errors of `findObject`. */
export function findRun<K extends ObjectKind>(
  request: MasterClient,
  kinds: readonly K[],
  text: string,
  context: CommandContext,
): Promise<ClusterObject<K>> {
  return findLatest(request, kinds, text, (runs, newest) => {
    context.err(`mete: ${printableCell(text)} has ${runs} runs; this is the newest: ${newest}`);
  });
}
