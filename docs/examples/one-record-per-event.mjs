/**
 * mesos-framework expects one record in each `data` event, but Node 26 joins those that arrive together. Import this
 * file in its schedulers and executors.
 */
import { subscribe } from 'node:diagnostics_channel';

subscribe('http.client.response.finish', (message) => {
  const { response } = /** @type {{ response: import('node:events').EventEmitter }} */ (message);
  const emit = response.emit.bind(response);
  response.emit = (name, /** @type {unknown[]} */ ...args) => {
    const [text] = args;
    if (name !== 'data' || typeof text !== 'string') return emit(name, ...args);

    for (const record of text.split(/(?<=\})(?=\d+\n)/)) emit(name, record);
    return true;
  };
});
