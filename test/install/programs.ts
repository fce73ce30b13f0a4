/** Programs of users. A tour uses every entry point, every native part, and a cluster. */

const TOUR = `
async function tour() {
  const seen = { engine: mete.chooseEngine().name };
  seen.shared = allocator.MeteError === mete.MeteError && allocator.Resources === mete.Resources;
  seen.gate = await new mete.FairGate({ cpus: 1 }).run('acme', { cpus: 1 }, () => 'ran');

  const virtual = await testing.testCluster({ agents: 3 });
  const options = { masters: virtual.masters, frameworkInfo: { user: 'u', name: 'n' } };
  const driver = new mete.SchedulerDriver({ resourceOffers: (_, offers) => (seen.offers ??= offers.length) }, options);
  await driver.start();
  await virtual.run('5s');
  driver.stop();

  // With a work directory, the registry is in LMDB.
  const settings = { port: 0, workDir: fs.mkdtempSync('master-') };
  const master = await mete.startMaster(settings);
  seen.page = (await fetch(master.url)).status;
  const agent = await mete.startAgent({ master: master.url, resources: 'cpus:2;mem:1024' });
  const cluster = await mete.connect(master.url);
  seen.exported = await cluster.run(work.digest, 'cat');
  seen.inline = await cluster.run((number) => number * 2, 21);
  seen.command = (await cluster.exec('echo hello')).stdout;
  await cluster.close();
  await agent.close();
  await master.close();
  seen.stored = fs.existsSync(settings.workDir + '/registry/data.mdb');
  return seen;
}`;

/** What a tour returns. */
export const SEEN = {
  engine: 'native',
  shared: true,
  gate: 'ran',
  offers: 3,
  page: 200,
  exported: 'd077f244',
  inline: 42,
  command: 'hello\n',
  stored: true,
};

const MODULES = { fs: 'node:fs', mete: 'mete', allocator: 'mete/allocator', testing: 'mete/testing' };
const IMPORTS = Object.entries(MODULES)
  .map(([name, from]) => `import * as ${name} from '${from}';`)
  .join('\n');
const REQUIRES = Object.entries(MODULES)
  .map(([name, from]) => `const ${name} = require('${from}');`)
  .join('\n');
const PRINT = 'tour().then((seen) => console.log(JSON.stringify(seen)));';
const DIGEST = "function digest(text) { return createHash('md5').update(text).digest('hex').slice(0, 8); }";

export const PROGRAMS = {
  'work.mjs': `import { createHash } from 'node:crypto';\nexport ${DIGEST}`,
  'work.cjs': `const { createHash } = require('node:crypto');\n${DIGEST}\nmodule.exports = { digest };`,
  'tour.mjs': `${IMPORTS}\nimport * as work from './work.mjs';\n${TOUR}\n${PRINT}`,
  'tour.cjs': `${REQUIRES}\nconst work = require('./work.cjs');\n${TOUR}\n${PRINT}`,
  'tour.test.js': `${REQUIRES}\nconst work = require('./work.cjs');\n${TOUR}
test('tour', async () => expect(await tour()).toEqual(${JSON.stringify(SEEN)}), 120_000);`,
  'allocate.mjs': `import { chooseEngine, HierarchicalAllocator, parseResources } from 'mete/allocator';
new HierarchicalAllocator().close();
const allocator = new HierarchicalAllocator();
allocator.addAgent({ id: 'a', total: parseResources('cpus:4;mem:64') });
allocator.addFramework({ id: 'f', roles: ['r'], capabilities: ['MULTI_ROLE'] });
console.log(chooseEngine().name, allocator.run(0).offers[0].resources);`,
  'connect.mjs': `import { connect } from 'mete';
connect({ local: true }).then(async (cluster) => {
  console.log(await cluster.run((number) => number * 2, 21));
  await cluster.close();
}, (error) => console.log(error.message));`,
};
