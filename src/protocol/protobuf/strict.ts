/**
 * Removes from v1 messages what Mesos 1.11 lacks, for `--strict-mesos-api`: protobuf's JSON parsers refuse unknown
 * fields and enum values. Extensions are recognized by their protobuf numbers, whichever encoding is then sent.
 */
import type { Type } from 'typebox';
import type { SchedulerEvent } from '../messages/messages.js';
import {
  OPERATOR_EVENTS,
  OPERATOR_RESPONSES,
  type OperatorEvent,
  type OperatorResponseType,
} from '../messages/operator.js';
import { nodeOf } from '../schema/shape.js';
import type { ObjectNode } from '../v1/fields.js';
import { eventForm } from '../v1/forms.js';
import { EVENT_NUMBERS } from './call-numbers.js';
import {
  createLayouts,
  type FieldLayout,
  type MessageLayout,
  type Numbers,
  type ValueLayout,
  type WordLayout,
} from './layout.js';
import { SCHEMA_NUMBERS } from './numbers.js';
import { OPERATOR_EVENT_NUMBERS, OPERATOR_RESPONSE_NUMBERS, OPERATOR_SCHEMA_NUMBERS } from './operator-numbers.js';

/** Extensions have the numbers 100 to 999. Mesos numbers the capabilities of Linux from 1000. */
const isExtension = (number: number): boolean => number >= 100 && number < 1000;

/** Enum values with other numbers: Mesos has the first only in its internal messages; the others are from Linux 5. */
const FOREIGN_WORDS: ReadonlySet<string> = new Set(['QUOTA_V2', 'PERFMON', 'BPF', 'CHECKPOINT_RESTORE']);

const layouts = createLayouts([...SCHEMA_NUMBERS, ...OPERATOR_SCHEMA_NUMBERS]);

type Fields = Record<string, unknown>;

function isWordOfMesos({ numberOf }: WordLayout, word: string): boolean {
  const number = numberOf.get(word);
  return number !== undefined && !isExtension(number) && !FOREIGN_WORDS.has(word);
}

/** Undefined: the value is omitted. Parts without extensions are not copied, so their cached encodings stay valid. */
function strictValue(layout: ValueLayout, value: unknown): unknown {
  switch (layout.kind) {
    case 'word':
      return isWordOfMesos(layout, value as string) ? value : undefined;
    case 'wrap':
      return strictField(layout.field, value);
    case 'message':
      return strictFields(layout, value as Fields);
    default:
      return value;
  }
}

function strictField({ number, form, value: layout }: FieldLayout, value: unknown): unknown {
  if (isExtension(number)) return undefined;
  if (form === 'one') return strictValue(layout, value);
  if (form === 'map') {
    return Object.fromEntries(Object.entries(value as Fields).map(([key, item]) => [key, strictValue(layout, item)]));
  }

  const items = value as readonly unknown[];
  const strict = items.map((item) => strictValue(layout, item));
  return strict.every((item, i) => item === items[i]) ? items : strict.filter((item) => item !== undefined);
}

/** A message that loses a required field is omitted, such as a capability whose type is an extension. */
function strictFields({ fields }: MessageLayout, message: Fields): Fields | undefined {
  let copy: Fields | undefined;
  for (const field of fields) {
    const value = message[field.name];
    const strict = value === undefined ? undefined : strictField(field, value);
    if (strict === value) continue;
    if (strict === undefined && !field.optional) return undefined;

    copy ??= { ...message };
    copy[field.name] = strict;
  }
  return copy ?? message;
}

/** `numbers` is the table of a schema that is not in the named tables. */
export function strictMessage<T>(schema: Type.TSchema, message: T, numbers?: Numbers): T {
  return strictValue(layouts.layoutOf(nodeOf(schema) as ObjectNode, numbers), message) as T;
}

export function strictSchedulerEvent(event: SchedulerEvent): SchedulerEvent {
  const layout = layouts.layoutOf(eventForm(event).body, EVENT_NUMBERS.scheduler[event.type]!.body);
  return strictValue(layout, event) as SchedulerEvent;
}

export function strictOperatorEvent({ type, body }: OperatorEvent): OperatorEvent {
  return { type, body: strictMessage(OPERATOR_EVENTS[type].body, body, OPERATOR_EVENT_NUMBERS[type]) } as OperatorEvent;
}

export function strictResponse<T>(type: OperatorResponseType, body: T): T {
  return strictMessage(OPERATOR_RESPONSES[type].body, body, OPERATOR_RESPONSE_NUMBERS[type]);
}
