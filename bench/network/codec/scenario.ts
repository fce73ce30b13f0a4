/**
 * Encoding and decoding of messages: mete's frames of self-describing records, compared with msgpack maps and JSON; and
 * message validation, compared with TypeBox. All is TypeScript with either engine, so there is one contender, and the
 * alternatives are separate metrics.
 */
import { Packr } from 'msgpackr';
import { decodeFrame, encodeFrame } from '../../../src/protocol/codec/codec.js';
import { type Message, MESSAGES } from '../../../src/protocol/messages/messages.js';
import { checkMessage } from '../../../src/protocol/schema/validate.js';
import { printEventV1 } from '../../../src/protocol/v1/calls.js';
import { type Metric, problem, us } from '../../harness/problem.js';
import type { Run } from '../../harness/run.js';
import { acceptMessage, acknowledgeMessage, offersMessage, updateMessages } from './messages.js';
import { Compile } from './typebox-package.js';

/** Operations per sample, because short ones are below the timer resolution. */
const BATCH = 100;

/** Keeps results, so that the compiler cannot remove the calls. */
let kept: unknown;

function many(run: Run, metric: string, step: () => unknown): void {
  run.repeat(
    metric,
    () => {
      for (let i = 0; i < BATCH; i++) kept = step();
    },
    { operations: BATCH },
  );
}

/** Measures encoding and decoding of a frame, by the compiled codecs and by msgpackr. */
function frames(run: Run, name: string, messages: readonly Message[]): void {
  const bytes = encodeFrame(messages).slice();
  run.report(`${name}: bytes of the frame`, bytes.length);
  run.report(`${name}: messages read`, decodeFrame(bytes).length);
  many(run, `encode ${name}`, () => encodeFrame(messages));
  many(run, `decode ${name}`, () => decodeFrame(bytes));

  const packr = new Packr({ useRecords: true, copyBuffers: true });
  const frame: unknown = packr.unpack(bytes);
  many(run, `encode ${name}, msgpackr`, () => packr.pack(frame));
  many(run, `decode ${name}, msgpackr`, () => {
    const items = packr.unpack(bytes) as object[];
    return messages.map(({ type }, i) => checkMessage(Object.assign(items[2 * i + 1]!, { type })));
  });
}

/** The alternative encodings, without validation. */
function otherWays(run: Run, message: Message): void {
  const maps = new Packr({ useRecords: false });
  const records = new Packr({ useRecords: true });
  const asRecords = records.pack(message).slice();
  const asMaps = maps.pack(message).slice();
  const asJson = JSON.stringify(message);
  run.report('offers: bytes as maps', asMaps.length);
  run.report('offers: bytes as JSON', asJson.length);
  run.repeat('decode offers, records, unchecked', () => (kept = records.unpack(asRecords)));
  run.repeat('encode offers, maps', () => (kept = maps.pack(message)));
  run.repeat('decode offers, maps, unchecked', () => (kept = maps.unpack(asMaps)));
  run.repeat('encode offers, JSON', () => (kept = JSON.stringify(message)));
  run.repeat('decode offers, JSON, unchecked', () => (kept = JSON.parse(asJson)));
  run.repeat('copy offers to a thread', () => (kept = structuredClone(message)));
}

function checks(run: Run, offers: number): void {
  const [message] = decodeFrame(encodeFrame([offersMessage(offers)]));
  const typebox = Compile(MESSAGES.OFFERS);
  run.report('TypeBox accepts the offers', String(typebox.Check(message)));
  run.repeat('check offers', () => (kept = checkMessage(message)));
  run.repeat('check offers, TypeBox', () => (kept = typebox.Check(message)));
  const [update] = updateMessages(1);
  many(run, 'check update', () => checkMessage(update));
}

function byMsgpackr(name: string): Record<string, Metric> {
  return {
    [`encode ${name}, msgpackr`]: us('the same frame by msgpackr'),
    [`decode ${name}, msgpackr`]: us('the same frame by msgpackr, then validated'),
  };
}

export default problem<{ offers: number; updates: number; tasks: number }>({
  name: 'codec',
  title: 'Encoding, decoding and validating messages',
  shape:
    'An OFFERS of whole agents with four resources and two attributes each, an ACKNOWLEDGE, a frame of UPDATEs, an ' +
    'ACCEPT that launches tasks of 200 bytes; decoding includes validation unless stated otherwise.',
  parameters: { offers: 'offers in the message', updates: 'UPDATEs in the frame', tasks: 'tasks in the ACCEPT' },
  metrics: {
    'encode offers': us('OFFERS to a frame'),
    'decode offers': us('a frame to OFFERS, validated'),
    ...byMsgpackr('offers'),
    'decode offers, records, unchecked': us('records to OFFERS, by msgpackr alone'),
    'encode offers, maps': us('OFFERS to msgpack maps'),
    'decode offers, maps, unchecked': us('msgpack maps to OFFERS'),
    'encode offers, JSON': us('OFFERS to JSON'),
    'decode offers, JSON, unchecked': us('JSON to OFFERS'),
    'copy offers to a thread': us('a structured clone of OFFERS, as when threads exchange it'),
    'print offers, v1 JSON': us("OFFERS to the JSON of Mesos' v1 API"),
    'encode acknowledge': us('an ACKNOWLEDGE to a frame'),
    'decode acknowledge': us('a frame to an ACKNOWLEDGE, validated'),
    ...byMsgpackr('acknowledge'),
    'encode updates': us('UPDATEs to a frame'),
    'decode updates': us('a frame to UPDATEs, validated'),
    ...byMsgpackr('updates'),
    'encode accept': us('an ACCEPT to a frame'),
    'decode accept': us('a frame to an ACCEPT, validated'),
    ...byMsgpackr('accept'),
    'check offers': us('validation of OFFERS'),
    'check offers, TypeBox': us("the same by TypeBox' compiler"),
    'check update': us('validation of an UPDATE'),
  },
  mainSteps: { 'encode offers': 'encoding a message of offers', 'decode offers': 'decoding it' },
  scales: {
    tiny: [{ name: 'offers', size: { offers: 2, updates: 2, tasks: 1 } }],
    quick: [{ name: 'offers', size: { offers: 100, updates: 32, tasks: 20 } }],
    default: [{ name: 'offers', size: { offers: 100, updates: 32, tasks: 20 } }],
  },
  contenders: {
    typescript: (run, { offers, updates, tasks }) => {
      const message = offersMessage(offers);
      frames(run, 'offers', [message]);
      otherWays(run, message);
      run.report('offers: characters in v1 JSON', printEventV1(message).length);
      run.repeat('print offers, v1 JSON', () => (kept = printEventV1(message)));
      frames(run, 'acknowledge', [acknowledgeMessage(1)]);
      frames(run, 'updates', updateMessages(updates));
      frames(run, 'accept', [acceptMessage(tasks)]);
      checks(run, offers);
      run.report('kept', typeof kept);
    },
  },
});
