/**
 * Devices such as GPUs: whole things that an agent counts as a scalar resource and assigns to one task at a time. This
 * file has what does not depend on their kind: the variables that tell a task its devices, and the choice by model.
 */
import { MeteError } from '../base/errors.js';

export interface Device {
  /** The resource that counts it, such as `gpus`. */
  readonly resource: string;
  /** Unique on its machine. It is the UUID if there is one, since numbers may change with a reboot. */
  readonly id: string;
  /** '' if unknown. */
  readonly model: string;
  readonly memoryMb?: number | undefined;
  /** The variable in which its driver takes the devices to use, such as CUDA_VISIBLE_DEVICES. */
  readonly variable?: string | undefined;
  /** Its number in that variable while all devices are visible; absent: only the UUID selects it. */
  readonly index?: number | undefined;
  readonly uuid?: string | undefined;
  /** Further variables for the tasks that have it. */
  readonly environment?: Readonly<Record<string, string>> | undefined;
  /** Its files in /dev. Tasks that do not have the device are denied them. */
  readonly nodes: readonly string[];
  /** Files in /dev that all devices of its driver need. */
  readonly driverNodes?: readonly string[] | undefined;
  /** Its name in the Container Device Interface, such as `nvidia.com/gpu=0`. */
  readonly cdiName?: string | undefined;
  /** The kind among which each launch looks it up by its UUID or nodes; absent: only `cdiName` identifies it. */
  readonly cdiKind?: string | undefined;
  /** A container cannot use it without the libraries that its description in that interface names. */
  readonly needsCdi?: boolean | undefined;
  /** The driver with which the Docker Engine adds it to a container; absent: its nodes suffice. */
  readonly dockerDriver?: string | undefined;
  /** It has failed, and is not offered. */
  readonly isLost?: boolean | undefined;
  /** The operator does not give it to this agent, or it only drives a display: no task gets it. */
  readonly isWithheld?: boolean | undefined;
}

/** The devices that the processes of a task can open: all of the machine, their own, or also those of other tasks. */
export type DeviceView = 'all' | 'own' | 'some';

/** Programs expect numbers, but a number is a position among the visible devices. If that is uncertain, the UUID. */
function selectorOf(device: Device, position: number, view: DeviceView, isAnyLost: boolean): string {
  const { index, uuid, id } = device;
  if (index === undefined) return uuid ?? id;
  const isConfined = view !== 'all' && device.nodes.length > 0;
  if (!isConfined) return isAnyLost && uuid !== undefined ? uuid : String(index);
  return view === 'some' && uuid !== undefined ? uuid : String(position);
}

/** Numbers that are unique on the machine: those of the driver, or positions if some devices lack or share them. */
function numbersById(devices: readonly Device[]): Map<string, number> {
  const areUnique = new Set(devices.flatMap(({ index }) => index ?? [])).size === devices.length;
  return new Map(devices.map(({ id, index }, position) => [id, areUnique ? index! : position]));
}

const ASSIGNED = 'METE_ASSIGNED_';

/** The variables of a task with the devices `own` of `all`. Without devices they are empty, since unset means all. */
export function deviceVariables(
  all: readonly Device[],
  own: readonly Device[],
  view: DeviceView,
): Record<string, string> {
  const variables: Record<string, string> = {};
  const isAnyLost = all.some(({ isLost }) => isLost === true);
  for (const resource of new Set(all.map((device) => device.resource))) {
    const ids = own.filter((device) => device.resource === resource).map(({ id }) => id);
    const numbers = numbersById(all.filter((device) => device.resource === resource));
    const name = ASSIGNED + resource.toUpperCase().replace(/\W/g, '_');
    variables[name] = ids.join(',');
    variables[`${name}_NUMBERS`] = ids.map((id) => numbers.get(id)).join(',');
  }
  for (const variable of new Set(all.flatMap((device) => device.variable ?? []))) {
    const listed = own.filter((device) => device.variable === variable);
    variables[variable] = listed.map((device, position) => selectorOf(device, position, view, isAnyLost)).join(',');
  }
  for (const { environment } of own) Object.assign(variables, environment);
  return variables;
}

/** The `deviceVariables` with which an agent ends the labels of a task without a command. */
export function deviceVariablesIn(labels: readonly { key: string; value?: string }[] = []): Record<string, string> {
  const first = labels.findIndex(({ key }) => key.startsWith(ASSIGNED));
  return Object.fromEntries(first < 0 ? [] : labels.slice(first).map(({ key, value = '' }) => [key, value]));
}

const MODEL_SUFFIX = '.model';

/** The attribute of an agent that lists the models of a resource, and the label of a task that selects among them. */
export function modelKey(resource: string): string {
  return resource + MODEL_SUFFIX;
}

function wordsOf(text: string): string[] {
  return text.toLowerCase().match(/[a-z\d]+(\.[a-z\d]+)*/g) ?? [];
}

/** `nvidia-a100-sxm4-80gb`. A slash precedes the profile of a MIG instance: `nvidia-a100/mig-1g.10gb`. */
function normalModel(model: string): string {
  return wordsOf(model).join('-').replace('-mig-', '/mig-');
}

/** Stands for devices without a model beside others. It is no word, so it matches no wanted model. */
const UNKNOWN_MODEL = '_';

/** The text of the attribute `modelKey` for these devices; '' if no model is known. */
export function modelsText(devices: readonly Pick<Device, 'model'>[]): string {
  const text = [...new Set(devices.map(({ model }) => normalModel(model) || UNKNOWN_MODEL))].join(',');
  return text === UNKNOWN_MODEL ? '' : text;
}

/** Masters accept expressions of 100 instructions. These are left for the words: one a character, and some more. */
const MAX_PATTERN_SIZE = 76;
const SIZE_PER_WORD = { withGaps: 6, adjacent: 2 };

/**
 * The expression, for RE2 and JavaScript, that matches a whole `modelsText` with a wanted model. `wanted` has words of
 * the model's name in their order and in any case, with `|` between alternatives: `a100 80gb|h100`. In a long name,
 * such as a whole one, no word may be left out between two others. A MIG instance matches only if its profile is named.
 * Throws MeteError INVALID_ARGUMENT.
 */
export function modelPattern(wanted: string): string {
  const refuse = (reason: string, hint: string): never => {
    throw new MeteError('INVALID_ARGUMENT', { field: 'model', value: wanted, reason, hint });
  };
  const shorten = (): never => refuse('it is too long', "use fewer words of each name, as in 'a100 80gb|h100'");
  if (wanted.length > MAX_PATTERN_SIZE) shorten();
  const models = wanted.split(/[|,]/).map(wordsOf);
  if (models.some((words) => words.length === 0)) refuse('a model is empty', "use a name such as a100, or 'a100|h100'");

  const fitsWith = (perWord: number): boolean =>
    models.flat().reduce((size, word) => size + word.length + perWord, 0) <= MAX_PATTERN_SIZE;
  if (!fitsWith(SIZE_PER_WORD.adjacent)) shorten();

  const between = fitsWith(SIZE_PER_WORD.withGaps) ? '(?:[-/][--z]*)?[-/]' : '[-/]';
  const alternatives = models.map((words) => words.join(between).replaceAll('.', '\\.'));
  return `(?:[,-z]*[-,/])?(?:${alternatives.join('|')})(?:-[-.0-z]*)?(?:,[,-z]*)?`;
}

/** Whether a `modelsText` has a wanted model. Throws like `modelPattern`. */
export function hasModel(models: string, wanted: string): boolean {
  return new RegExp(`^${modelPattern(wanted)}$`).test(models);
}
