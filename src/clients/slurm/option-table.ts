/**
 * How the options of a command are declared. Each option of Slurm's manual is supported, ignored or refused. The parser,
 * `--help` and docs/reference/slurm.md read these tables.
 */

/** An option by its name, with its value. One without a value has the empty text. */
export type GivenOption = readonly [name: string, value: string];

export interface Syntax {
  /** Its letter. */
  readonly short?: string;
  /** Other long names. */
  readonly aliases?: readonly string[];
  /** The name of its value in `--help`; absent if it takes none. */
  readonly value?: string;
  /** The value may be omitted. If it is given, it is in the same word. */
  readonly isOptional?: true;
  /** Returns the options that a value stands for. Throws SlurmError for a value that is not supported. */
  readonly read?: (value: string) => readonly GivenOption[];
}

type Support =
  /** What it does. */
  | { readonly help: string }
  /** Why it cannot change a result. */
  | { readonly ignored: string }
  /** What mete lacks, or what to use instead. */
  | { readonly refused: string };

export type OptionSpec = Syntax & Support;
export type OptionSpecs = Readonly<Record<string, OptionSpec>>;

export type VariableSpec<Name extends string = string> =
  /** The option that it sets. */
  | Name
  /** In a job the variable describes that job, so it sets the option only outside of one. */
  | { readonly outsideJob: Name }
  /** It has no option; the command reads it. */
  | { readonly help: string }
  | { readonly refused: string };

/** If several variables set an option, the last one wins. */
export type VariableSpecs<Specs extends OptionSpecs = OptionSpecs> = Readonly<
  Record<string, VariableSpec<keyof Specs & string>>
>;

export type Option = OptionSpec & { readonly name: string };

/** By each spelling, such as `-J` and `--job-name`. */
export type OptionTable = ReadonlyMap<string, Option>;

/** Every command has these, unless it uses `-h` for another option. */
export const COMMON_OPTIONS = {
  help: { short: 'h', aliases: ['usage'], help: 'print this help' },
  version: { short: 'V', help: 'print the version of Slurm that the output follows' },
} as const satisfies OptionSpecs;

export function spellingsOf({ name, short, aliases = [] }: Option): string[] {
  const long = [name, ...aliases].map((word) => `--${word}`);
  return short === undefined ? long : [`-${short}`, ...long];
}

export function optionTable(specs: OptionSpecs): OptionTable {
  const table = new Map<string, Option>();
  for (const [name, spec] of Object.entries({ ...COMMON_OPTIONS, ...specs })) {
    const option = { name, ...spec };
    for (const spelling of spellingsOf(option)) table.set(spelling, option);
  }
  return table;
}
