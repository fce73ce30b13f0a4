/** The lines that follow the message of a failed task: the fields and causes of its error, and its input. */
import { inspect } from 'node:util';
import { counted } from '../../../base/counted.js';
import { printableCell } from '../../../base/printable.js';
import type { InputFile } from '../../../modules/definition.js';
import { shownPath, type StackMapper, thrownText } from './stack-mapper.js';

const MAX_CAUSES = 5;
const MAX_LENGTH = 1000;
const NAMED_INPUTS = 3;
/** The message of the status has them, or they get lines of their own. */
const SHOWN_ELSEWHERE: readonly string[] = ['name', 'message', 'stack', 'cause', 'errors'];

function cut(text: string): string {
  return text.length <= MAX_LENGTH ? text : `${text.slice(0, MAX_LENGTH)}…`;
}

/** The message of a MeteError has all its fields. */
function hasDetails(thrown: unknown): thrown is Error & { readonly errors?: unknown } {
  return thrown instanceof Error && thrown.name !== 'MeteError';
}

export function errorDetails(thrown: unknown, mapStack: StackMapper): string[] {
  const lines: string[] = [];
  // The loop also visits the causes that it adds.
  const errors = new Set([thrown]);

  for (const error of errors) {
    if (error !== thrown)
      lines.push(`caused by ${cut(error instanceof Error ? mapStack(thrownText(error)) : inspect(error))}`);
    if (!hasDetails(error)) continue;

    const fields = Object.entries(error).filter(([name]) => !SHOWN_ELSEWHERE.includes(name));
    if (fields.length > 0) lines.push(`with ${cut(inspect(Object.fromEntries(fields), { breakLength: Infinity }))}`);

    const causes = [error.cause, ...(Array.isArray(error.errors) ? (error.errors as unknown[]) : [])];
    for (const cause of causes) if (cause !== undefined && errors.size <= MAX_CAUSES) errors.add(cause);
  }
  return lines;
}

/** `ofPiece`: the inputs that the task could read. `last`: the one that it has read last, if that is known. */
export function inputDetails(ofPiece: readonly InputFile[], last: InputFile | undefined): string[] {
  const nameOf = ({ path }: InputFile): string => printableCell(shownPath(path));
  if (ofPiece.length === 0) return [];
  if (ofPiece.length === 1) return [`input: ${nameOf(ofPiece[0]!)}`];
  if (last !== undefined) return [`input that was read last: ${nameOf(last)}`];

  const others = ofPiece.length - NAMED_INPUTS;
  const rest = others > 0 ? ` and ${counted(others, 'other')}` : '';
  return [`inputs: ${ofPiece.slice(0, NAMED_INPUTS).map(nameOf).join(', ')}${rest}`];
}
