/** The framework of a single command. A label has the name that the user gave the command. */
import type { Label } from './common.js';
import { labelValue } from './preemption-labels.js';

const COMMAND_LABEL = 'mete.command';
/** For people who read lists of frameworks. */
const NAME_PREFIX = 'mete execute ';

/** The name and the labels of the framework that runs a command. */
export function commandFramework(command: string): { readonly name: string; readonly labels: Label[] } {
  return { name: NAME_PREFIX + command, labels: [{ key: COMMAND_LABEL, value: command }] };
}

/** The name of the command that a framework runs, or else that of the framework. */
export function workNameOf({ name, labels }: { readonly name: string; readonly labels?: readonly Label[] }): string {
  return labelValue(labels, COMMAND_LABEL) ?? name;
}
