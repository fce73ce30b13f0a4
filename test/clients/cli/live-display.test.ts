/** Live lines on a recorded terminal, with a fake clock. */
import assert from 'node:assert/strict';
import { Writable } from 'node:stream';
import test from 'node:test';
import { createSyncLiveDisplay, createLiveDisplay, type LiveClock } from '../../../src/clients/cli/live-display.js';

interface Screen extends NodeJS.WritableStream {
  readonly isTTY: boolean;
  readonly columns: number;
  text: string;
}

function screen(isTTY: boolean, columns = 40, rows = 20): Screen {
  const stream = new Writable({
    decodeStrings: false,
    write(chunk, _encoding, done) {
      made.text += String(chunk);
      done();
    },
  });
  const made = Object.assign(stream, { isTTY, columns, rows, text: '' });
  return made;
}

/** A fake clock. */
function handClock(): LiveClock & { pass(): void; readonly waiting: number } {
  const timers = new Set<() => void>();
  return {
    after(_milliseconds, run) {
      timers.add(run);
      return () => timers.delete(run);
    },
    pass() {
      const due = [...timers];
      timers.clear();
      for (const run of due) run();
    },
    get waiting() {
      return timers.size;
    },
  };
}

/** The visible text without escape sequences. */
function visible(text: string): string {
  return text.replace(/\x1b\[[?\d;]*[A-Za-z]/g, '');
}

test('appends changed lines if the output is not a terminal', () => {
  const target = screen(false);
  const live = createLiveDisplay(target);
  assert.equal(live.redraws, false);
  live.show(['a', 'b']);
  live.show(['a', 'b']);
  live.show(['c']);
  live.say('said');
  live.close();
  assert.equal(target.text, 'a\nb\nc\nsaid\n');
});

test('limits the rate of redraws and draws the latest lines', () => {
  const target = screen(true);
  const clock = handClock();
  const live = createLiveDisplay(target, clock);
  assert.equal(live.redraws, true);
  live.show(['one']);
  live.show(['two']);
  live.show(['three']);
  assert.equal(visible(target.text), 'one\n');
  clock.pass();
  assert.equal(visible(target.text), 'one\nthree\n');
  clock.pass();
  assert.equal(visible(target.text), 'one\nthree\n');
  live.close();
  assert.equal(clock.waiting, 0);
});

test('draws on a terminal of unknown size', () => {
  const target = screen(true, 0, 0);
  const live = createLiveDisplay(target, handClock());
  live.show(['one', 'two']);
  live.close();
  assert.equal(visible(target.text), 'one\ntwo\n');
});

test('redraws during synchronous work', () => {
  const target = screen(true);
  let nowMs = 0;
  const live = createSyncLiveDisplay(target, () => nowMs);
  for (nowMs = 0; nowMs < 200; nowMs += 50) live.show([`at ${nowMs}`]);
  assert.equal(visible(target.text), 'at 0\nat 100\n');
  live.close();
  assert.equal(visible(target.text), 'at 0\nat 100\nat 150\n');
});

test('keeps the last lines at the end, and permanent lines above', () => {
  const target = screen(true);
  const clock = handClock();
  const live = createLiveDisplay(target, clock);
  live.show(['one']);
  live.show(['two']);
  live.say('said');
  assert.equal(visible(target.text), 'one\nsaid\ntwo\n');
  live.show(['three']);
  live.close();
  live.close();
  live.show(['late']);
  live.say('after');
  assert.equal(visible(target.text), 'one\nsaid\ntwo\nthree\nafter\n');
  assert.equal(clock.waiting, 0);
});

test('does not erase what was printed after its lines were removed', () => {
  const target = screen(true);
  const clock = handClock();
  const live = createLiveDisplay(target, clock);
  live.show(['one']);
  live.show(['two']);
  live.clear();
  target.write('result\n');
  clock.pass();
  live.show(['three']);
  live.close();
  assert.match(target.text, /result\nthree\n$/, 'no escape sequence in between');
});

test('shows the first lines of a text that is higher than the terminal', () => {
  const target = screen(true, 40, 5);
  const live = createLiveDisplay(target, handClock());
  live.show(['HEAD', 'one', 'two', 'three']);
  live.close();
  assert.equal(visible(target.text), 'HEAD\none\ntwo\nthree\n');
  const full = screen(true, 40, 5);
  const longer = createLiveDisplay(full, handClock());
  longer.show(['HEAD', 'one', 'two', 'three', 'four']);
  longer.close();
  assert.equal(visible(full.text), 'HEAD\none\ntwo\n… and 2 more lines\n');
});

test('truncates lines to the terminal width', () => {
  const target = screen(true, 10);
  const live = createLiveDisplay(target, handClock());
  live.show(['0123456789', '012345678', '😀'.repeat(20)]);
  const lines = visible(target.text).trimEnd().split('\n');
  assert.deepEqual(lines.slice(0, 2), ['01234567…', '012345678']);
  assert.ok([...lines[2]!].length < 10);
  live.close();
});
