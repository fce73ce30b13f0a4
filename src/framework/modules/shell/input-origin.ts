/** The driver of a detached module has copies of its inputs. The module sees the paths of the originals all the same. */
import type { InputFile } from '../../../modules/definition.js';
import { pathBelow } from '../../task/shell/ignore-rules.js';

/** The variables of a driver: the folder in its sandbox that has the copies, and the one that it stands for. */
const COPIES_VARIABLE = 'METE_INPUT_COPIES';
const ORIGIN_VARIABLE = 'METE_INPUT_ORIGIN';

export interface InputOrigin {
  readonly copies: string;
  /** On the user's machine, with its separator at the end. */
  readonly origin: string;
}

export function originVariables({ copies, origin }: InputOrigin): Record<string, string> {
  return { [COPIES_VARIABLE]: copies, [ORIGIN_VARIABLE]: origin };
}

export function originIn(environment: Readonly<Record<string, string | undefined>>): InputOrigin | undefined {
  const { [COPIES_VARIABLE]: copies, [ORIGIN_VARIABLE]: origin } = environment;
  return copies === undefined || origin === undefined ? undefined : { copies, origin };
}

/** The inputs as the module sees them. */
export function withOrigin(inputs: readonly InputFile[], given: InputOrigin | undefined): readonly InputFile[] {
  if (given === undefined) return inputs;

  const { copies, origin } = given;
  return inputs.map((input) => {
    const name = pathBelow(copies, input.path);
    return name === null
      ? input
      : { ...input, path: origin + name.replaceAll('/', origin.slice(-1)), copyPath: input.path };
  });
}
