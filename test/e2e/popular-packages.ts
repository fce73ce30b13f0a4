/**
 * `npm run test:packages`: popular packages that read files of their own give the same result on an agent that cannot
 * see the project as they do locally, in functions and in modules. It installs them from the registry.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, test } from 'node:test';
import { USUAL_FILES } from './node-reference/package-calls.js';
import { canHide, moduleText, openProject, type Project } from './project.js';

/** By package: its version, and a module whose `work` makes it read its files. */
const PACKAGES: Record<string, readonly [version: string, imports: string, work: string]> = {
  pdfkit: [
    '0.21.0',
    "import PDFDocument from 'pdfkit'; import { text } from 'node:stream/consumers';",
    `const document = new PDFDocument();
    const width = document.font('Times-Bold').text('Hello').widthOfString('Hello');
    document.end();
    return [width, (await text(document)).slice(0, 5)];`,
  ],
  tiktoken: [
    '1.0.22',
    "import { get_encoding } from 'tiktoken';",
    "return [...get_encoding('cl100k_base').encode('hello world')];",
  ],
  'sql.js': ['1.17.0', "import start from 'sql.js';", "return new (await start()).Database().exec('select 6 * 7');"],
  figlet: ['1.13.0', "import figlet from 'figlet';", "return figlet.textSync('mete', { font: 'Slant' });"],
  typescript: [
    '5.9.3',
    "import ts from 'typescript';",
    'return ts.sys.readFile(ts.getDefaultLibFilePath({ target: ts.ScriptTarget.ES2020 })).length;',
  ],
  'css-tree': [
    '3.2.1',
    "import { lexer } from 'css-tree';",
    "return lexer.matchProperty('color', 'red').error === null;",
  ],
  jsdom: [
    '26.1.0',
    "import { JSDOM } from 'jsdom';",
    `const { window } = new JSDOM('<p>a</p>');
    return window.getComputedStyle(window.document.querySelector('p')).display;`,
  ],
  'source-map': [
    '0.8.0',
    "import { SourceMapConsumer } from 'source-map';",
    `const map = await new SourceMapConsumer({ version: 3, sources: ['a.js'], names: [], mappings: 'AAEE' });
    return map.originalPositionFor({ line: 1, column: 0 });`,
  ],
  prettier: ['3.10.3', "import { format } from 'prettier';", "return format('a{b:c}', { parser: 'css' });"],
  'prettier-plugin-sort-json': [
    '4.3.0',
    "import { format } from 'prettier';",
    `const plugins = [['prettier', 'plugin', 'sort', 'json'].join('-')];
    return format('{"b":1,"a":2}', { parser: 'json', plugins });`,
  ],
  'uglify-js': ['3.19.3', "import uglify from 'uglify-js';", "return uglify.minify('var a = 1 + 2;').code;"],
  stylus: ['0.64.0', "import stylus from 'stylus';", "return stylus.render('a\\n  color: darken(#fff, 50%)');"],
  'i18n-iso-countries': [
    '7.14.0',
    "import countries from 'i18n-iso-countries';",
    "return countries.getName('FR', 'de');",
  ],
  pino: [
    '10.4.0',
    "import pino from 'pino'; import { once } from 'node:events';",
    `const transport = pino.transport({ target: ['pino', 'pretty'].join('-'), options: { destination: 2 } });
    await once(transport, 'ready');
    transport.end();
    return pino.levels.values;`,
  ],
  'pino-pretty': [
    '13.1.2',
    "import { prettyFactory } from 'pino-pretty';",
    "return prettyFactory({ colorize: false })({ level: 30, msg: 'a' });",
  ],
  sharp: [
    '0.35.6',
    "import sharp from 'sharp';",
    "return [...(await sharp({ create: { width: 1, height: 1, channels: 3, background: 'red' } }).raw().toBuffer())];",
  ],
};

const MAIN = `import { connect } from 'mete';
  const { work } = await import(process.argv[2]);
  const cluster = await connect();
  console.log(JSON.stringify({ here: await work(), there: await cluster.run(work, null, { memMb: 1024 }) }));
  await cluster.close();`;

let project: Project;
before(async () => {
  assert.ok(canHide, 'hiding the project from the agent needs root and unshare');
  project = await openProject();
  const dependencies = Object.fromEntries(Object.entries(PACKAGES).map(([name, [version]]) => [name, version]));
  project.write({ 'package.json': JSON.stringify({ private: true, dependencies }), 'main.mjs': MAIN });
  execFileSync('npm', ['install', '--ignore-scripts', '--no-audit', '--no-fund'], { cwd: project.directory });
  project.write(USUAL_FILES);
  project.linkMete();
});
after(() => project.ground.close());

for (const [name, [, imports, work]] of Object.entries(PACKAGES)) {
  test(`${name} works in a function and in a module`, async () => {
    project.write({
      [`use-${name}.mjs`]: `${imports}\nexport async function work() { ${work} }`,
      'mine.mjs': moduleText('run: work,', `import { work } from './use-${name}.mjs';`),
    });

    const called = await project.node('main.mjs', `./use-${name}.mjs`);
    assert.equal(called.code, 0, called.stderr);
    const { here, there } = JSON.parse(called.stdout) as { here: unknown; there: unknown };
    assert.ok(here);
    assert.deepEqual(there, here);

    const { code, stdout, stderr } = await project.mete('run', './mine.mjs');
    assert.equal(code, 0, stderr);
    assert.deepEqual(JSON.parse(stdout), here);
  });
}
