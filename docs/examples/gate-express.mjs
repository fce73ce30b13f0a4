/** An Express handler behind a FairGate: see docs/node/fair-gate.md. */
import express from 'express';
import { FairGate, MeteError } from 'mete';
import { resize } from './resize.mjs';

const gate = new FairGate({ cpus: 2, memMb: 1000 }, { defaults: { maxWaiting: 100 } });

export const app = express();
app.get('/photos/:name', async (request, response) => {
  const tenant = request.get('x-api-key') ?? 'guests';
  // A client that disconnects gives up its place in the queue.
  const gone = new AbortController();
  response.on('close', () => gone.abort());
  try {
    const work = () => resize(request.params.name ?? '');
    response.send(await gate.run(tenant, { cpus: 1, memMb: 300 }, work, { signal: gone.signal }));
  } catch (error) {
    if (gone.signal.aborted) return;
    const isFull = error instanceof MeteError && error.code === 'OVERLOADED';
    response.status(isFull ? 429 : 500).send(String(error));
  }
});
