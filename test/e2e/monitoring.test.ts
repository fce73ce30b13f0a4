/** The shipped alert rules and dashboard, with a real Prometheus and a cluster in trouble. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { startAgent, startMaster } from '../../src/index.js';
import { sendRequest } from '../../src/platform/tls/fetch.js';
import { Tls } from '../../src/platform/tls/tls.js';
import { createServerProcess, freePorts, hasProgram, missing } from '../platform/ha/server-process.js';
import { testAuthority } from '../platform/tls/certs.js';
import { until, waitFor } from '../wait.js';

const skip = hasProgram('prometheus') && hasProgram('promtool') ? false : missing('Prometheus is not installed');

const example = (name: string): string =>
  readFileSync(new URL(`../../docs/examples/monitoring/${name}`, import.meta.url), 'utf8');

interface Series {
  readonly metric: Readonly<Record<string, string>>;
}

test(
  'alerts fire for a stuck queue, a crash loop, a lost agent, an expiring certificate and a failed reload',
  { skip },
  async (t) => {
    const authority = testAuthority(t);
    // It expires after a day.
    const files = authority.issue('m1');
    const secure = { tlsCert: files.cert, tlsKey: files.key, tlsCa: files.ca };
    const master = await startMaster({ port: 0, ...secure });
    const [agent, lost] = await Promise.all([1, 2].map(() => startAgent({ master: master.address, ...secure })));
    t.after(() => agent!.close().finally(() => master.close()));
    const tls = new Tls(files);
    const read = async (url: string): Promise<string> => (await sendRequest(tls, url)).text();
    await until(async () => (await read(`${master.url}/metrics`)).includes('mete_agents{state="connected"} 2'));
    await lost!.close();

    const jobs = [
      { name: 'checkout', restart: 'always', command: 'exit 1', resources: { cpus: 0.1, mem: 32 } },
      { name: 'huge', role: 'lab', command: 'true', resources: { cpus: 9999 } },
      { name: 'yearly', schedule: '0 0 1 1 *', command: 'true' },
    ];
    const post = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ jobs }) };
    assert.equal((await sendRequest(tls, `${master.url}/apply`, post)).status, 200);

    writeFileSync(files.key, 'no key');

    // The rules as shipped, but without their minutes and hours of waiting.
    const [rules, config] = [join(authority.directory, 'alerts.yml'), join(authority.directory, 'prometheus.yml')];
    writeFileSync(
      rules,
      example('alerts.yml')
        .replace(/for: \w+/g, 'for: 0s')
        .replace('> 3600', '> 1'),
    );
    const targets = [{ targets: [master.address, agent!.address] }];
    const scrape = { job_name: 'mete', scheme: 'https', tls_config: { ca_file: files.ca }, static_configs: targets };
    const global = { scrape_interval: '3s', evaluation_interval: '1s' };
    writeFileSync(config, JSON.stringify({ global, rule_files: [rules], scrape_configs: [scrape] }));
    const address = `127.0.0.1:${(await freePorts(1))[0]}`;
    const query = async (expr: string): Promise<Series[]> => {
      const response = await fetch(`http://${address}/api/v1/query?query=${encodeURIComponent(expr)}`);
      return ((await response.json()) as { data: { result: Series[] } }).data.result;
    };
    const flags = [
      `--config.file=${config}`,
      `--web.listen-address=${address}`,
      `--storage.tsdb.path=${authority.directory}/data`,
    ];
    const prometheus = createServerProcess(['prometheus', ...flags], () =>
      query('1').then(
        () => true,
        () => false,
      ),
    );
    try {
      await prometheus.start();
      for (const labels of [
        'alertname="MeteQueueStuck",role="lab"',
        'alertname="MeteServiceFailing",name="checkout"',
        'alertname="MeteAgentMissing"',
        'alertname="MeteReloadFailed",part="certificates"',
        `alertname="MeteCertificateExpiring",certificate="own",instance="${master.address}"`,
        `alertname="MeteCertificateExpiring",certificate="own",instance="${agent!.address}"`,
      ]) {
        await waitFor(labels, async () => (await query(`ALERTS{alertstate="firing",${labels}}`)).length > 0);
      }

      const { panels } = JSON.parse(example('dashboard.json')) as { panels: { targets: { expr: string }[] }[] };
      for (const { expr } of panels.flatMap((panel) => panel.targets)) {
        await waitFor(expr, async () => (await query(expr)).length > 0);
      }
    } finally {
      await prometheus.kill();
    }

    assert.match(await read(`${master.url}/jobs/checkout`), /"failing":\{"restarts":\d+\}/);
    for (const { url } of [master, agent!]) {
      execFileSync('promtool', ['check', 'metrics'], { input: await read(`${url}/metrics`) });
    }
  },
);
