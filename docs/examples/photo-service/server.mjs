/** `node server.mjs BACKEND [PORT]`: the photo service. `POST /TENANT/thumbnails` takes a photo. */
import express from 'express';
import { BACKENDS } from './backends.mjs';

const TENANTS = ['ada', 'bob', 'greedy'];

const [name = '', port = '0'] = process.argv.slice(2);
const open = BACKENDS.get(name);
if (open === undefined) throw new Error(`usage: node server.mjs ${[...BACKENDS.keys()].join('|')} [PORT]`);
const backend = await open();

const app = express();
app.post('/:tenant/thumbnails', express.raw({ type: () => true, limit: '4mb' }), async (request, response) => {
  const { tenant = '' } = request.params;
  if (!TENANTS.includes(tenant)) response.status(404).send('no such tenant');
  else response.send(Buffer.from(await backend.run(tenant, request.body)));
});

const server = app.listen(Number(port), '127.0.0.1', () => console.log(`http://127.0.0.1:${server.address().port}`));
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => server.close(() => void backend.close()));
