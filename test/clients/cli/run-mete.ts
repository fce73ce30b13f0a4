/** Runs commands of mete within the test process. */
import { runCli } from '../../../src/clients/cli/program.js';

export interface Printed {
  readonly code: number;
  readonly out: string;
  readonly err: string;
  /** Both in their order. */
  readonly screen: string;
}

/** What a command sees of its surroundings; default: a pipe, without contexts. */
export interface Surroundings {
  readonly environment?: Readonly<Record<string, string>>;
  /** A terminal with so many columns. */
  readonly columns?: number;
  /** Path of a script that child processes run instead of mete. */
  readonly program?: string;
}

export async function meteIn(surroundings: Surroundings, ...args: string[]): Promise<Printed> {
  const { environment = {}, columns, program } = surroundings;
  const out: string[] = [];
  const err: string[] = [];
  let screen = '';
  const to =
    (list: string[], end: string) =>
    (piece: string | Uint8Array): void => {
      const text = Buffer.from(piece).toString();
      list.push(text);
      screen += text + end;
    };
  const code = await runCli(args, {
    out: to(out, '\n'),
    err: to(err, '\n'),
    write: to(out, ''),
    writeErr: to(err, ''),
    terminal: { isTerminal: columns !== undefined, columns: columns ?? 80 },
    environment: { METE_ENGINE: 'typescript', ...environment },
    self: { execPath: process.execPath, args: program === undefined ? [] : [program] },
    bench: () => Promise.resolve(0),
  });
  return { code, out: out.join('\n'), err: err.join('\n'), screen };
}

export function mete(...args: string[]): Promise<Printed> {
  return meteIn({}, ...args);
}
