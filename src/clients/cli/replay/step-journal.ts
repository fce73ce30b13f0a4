/** Interactive stepping through a journal. */
import type { ReplayStepper } from '../../../sim/replay/replay-stepper.js';

const HELP = 'Enter: next event   o: next offers   b: back   s: show state   q: quit';

export interface Stepping {
  /** Opens the journal again, to step back. */
  readonly open: () => ReplayStepper;
  readonly keys: AsyncIterable<string>;
  readonly out: (line: string) => void;
}

/** Handles keys until the journal or the input ends. */
export async function stepThrough({ open, keys, out }: Stepping): Promise<void> {
  let walk = open();
  const show = (): boolean => {
    const lines = walk.step();
    for (const line of lines ?? ['end of the journal']) out(line);
    return lines !== null;
  };
  try {
    out(HELP);
    show();
    for await (const key of keys) {
      if (key === 'q') return;
      if (key === 's') walk.stateLines().forEach(out);
      else if (key === 'b') {
        const { done } = walk;
        walk.replay.close();
        walk = open();
        walk.skipWhile(({ number }) => number < done - 1);
        show();
      } else if (key === 'o') {
        (walk.toOffers() ?? ['no more offers']).forEach(out);
      } else if (key === '\r' || key === '\n' || key === ' ' || key === 'n') {
        if (!show()) return;
      } else out(HELP);
    }
  } finally {
    walk.replay.close();
  }
}
