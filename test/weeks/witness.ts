/** Follows the file in which tasks report (instance.sh). So the model learns what runs without asking mete. */
import { chmodSync, openSync, readFileSync } from 'node:fs';
import { signal } from './cluster.js';
import type { Model } from './model.js';

/** Returns a function that reads the lines that were added to a file since its last call. */
export function followLines(path: string): () => string[] {
  const file = openSync(path, 'a+');
  let partial = '';

  return () => {
    const lines = (partial + readFileSync(file, 'utf8')).split('\n');
    partial = lines.pop()!;
    return lines;
  };
}

/** Returns a function that passes all new events to the model. */
export function openWitness(path: string, model: Model, log: (line: string) => void): () => void {
  const readLines = followLines(path);
  chmodSync(path, 0o666);

  return () => {
    // The file is read second, so that it has the last report of each process that has ended.
    const ended = model.running().filter(({ pid }) => !signal(pid, 0));
    for (const line of readLines()) {
      const [event = '', job = '', index, pid, host = '', ...facts] = line.split(' ');
      if (event !== 'look') log(`task: ${line.slice(0, 120)}`);
      model.observe({ event, job, index: Number(index), pid: Number(pid), host, facts });
    }

    // A process that gets SIGKILL cannot report its end.
    for (const run of ended) model.observe({ ...run, event: 'end', facts: [] });
  };
}
