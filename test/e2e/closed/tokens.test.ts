/** The life of a cluster that machines and people join with tokens, from the commands in docs/operate/deploy.md. */
import assert from 'node:assert/strict';
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { NO_NETWORK } from '../../faults/network.js';
import { endOf, PROGRAM, waitFor } from '../ground.js';
import { blocksOf } from '../page.js';
import { type Daemon, type Machine, machineOn, type Machines, MASTER, openMachines, TOKEN } from './machines.js';

const LINES = blocksOf('operate/deploy.md', 'Example: three machines and a laptop')[0]!.trim().split('\n');
const [startMaster = '', startSecond = '', startThird = '', invite = '', joinCluster = ''] = LINES;

const withToken = (line: string, text: string): string => line.replace('TOKEN', TOKEN.exec(text)![0]);
const withoutToken = (line: string): string => line.replace('--token TOKEN', '');

describe('a cluster with tokens', { skip: NO_NETWORK }, () => {
  let all: Machines;
  let first: Machine, second: Machine, third: Machine, laptop: Machine;
  let master: Daemon, agent: Daemon, otherAgent: Daemon;
  let firstToken: string;

  const workDir = (): string => join(first.directory, 'mete', readdirSync(join(first.directory, 'mete'))[0]!);
  const agentOn = (ip: string): string => {
    const { slaves } = JSON.parse(first.curl(`http://${MASTER}/slaves`)) as { slaves: { id: string; pid: string }[] };
    return slaves.find(({ pid }) => pid.includes(ip))!.id;
  };
  const logs = (daemon: Daemon, wanted: RegExp) =>
    waitFor(
      String(wanted),
      () => wanted.test(daemon.output.stderr),
      () => daemon.output,
    );

  before(async () => {
    all = await openMachines(4);
    [first, second, third, laptop] = all.machines as [Machine, Machine, Machine, Machine];
  });
  after(() => all.close());

  test('[B95] five commands close a master, two agents and a laptop', async () => {
    assert.equal(LINES.length, 5);
    master = await first.serve(startMaster);
    await waitFor(
      'the token',
      () => TOKEN.test(master.output.stdout),
      () => master.output,
    );
    firstToken = master.output.stdout;
    assert.match(firstToken, /^mete agent --master 10\.77\.0\.1:5050 --token METE1\.\S+$/m);
    agent = await second.serve(withToken(startSecond, firstToken));
    otherAgent = await third.serve(withToken(startThird, firstToken));

    assert.match((await laptop.run(`mete agents --master ${MASTER}`)).stderr, /closed.*mete invite/);
    assert.match((await laptop.run(`mete run pi --master ${MASTER}`)).stderr, /failed.*closed.*mete invite/);
    const invitation = await first.succeed(invite);
    await laptop.succeed(withToken(joinCluster, invitation));
    await laptop.until('mete agents', /active[^]*\n.*active/);

    assert.match((await third.run(withToken(joinCluster, invitation))).stderr, /was used/);
    assert.match((await third.run(withToken(joinCluster, firstToken))).stderr, /is for mete agent --token/);
    assert.doesNotMatch(readFileSync(`/proc/${agent.pid}/cmdline`, 'utf8'), TOKEN);
    assert.doesNotMatch(master.output.stderr + agent.output.stderr, TOKEN);
    assert.equal(statSync(join(workDir(), 'authority.pem')).mode & 0o777, 0o600);
  });

  test('the operator and the user run commands, modules and Slurm jobs on other machines', async () => {
    assert.equal(await first.succeed('mete run -- id -u'), '0\n');
    assert.notEqual(await laptop.succeed('mete run -- id -u'), '0\n');

    const input = join(all.ground.directory, 'words.txt');
    writeFileSync(input, 'a b a\n');
    for (const [name, machine] of [
      ['own', first],
      ['of-ann', laptop],
    ] as const) {
      assert.match(await machine.succeed(`mete run wordcount --input ${input}`), /^a\t2$/m);
      await machine.succeed(`mete run -d --name ${name} pi --points 1000`);
      await machine.succeed(`mete wait ${name}`);
      assert.match(await machine.succeed(`mete logs ${name}`), /π ≈/);
    }

    const script = `${process.execPath} ${PROGRAM} slurm squeue -h -o %j | grep -x inner`;
    await first.succeed('mete slurm sbatch --wait -J inner -o /dev/null --wrap', script);
  });

  test("commands and programs in a user's Slurm job act as that user, and its token ends with it", async () => {
    const folder = join(all.ground.directory, 'nested');
    mkdirSync(folder);
    chmodSync(folder, 0o777);
    const program = `const cluster = await (await import('${pathToFileURL(join(PROGRAM, '../../index.js')).href}')).connect();
      process.stdout.write((await cluster.exec('id -u')).stdout);
      await cluster.close();`;
    writeFileSync(join(folder, 'calls.mjs'), program);

    const mete = `${process.execPath} ${PROGRAM}`;
    const script = [
      'echo $METE_DRIVER_TOKEN > token',
      `${mete} run --cpus 0.1 -- id -u`,
      `${process.execPath} calls.mjs 2> /dev/null`,
      `${mete} run -d --cpus 0.1 --name nested -- true`,
      `! ${mete} run --user root -- true`,
    ].join('; ');
    await laptop.succeed(`mete slurm sbatch --wait --mem 512 --chdir ${folder} -o out --wrap`, script);
    assert.match(readFileSync(join(folder, 'out'), 'utf8'), /^(6\d{4}\n)\1nested\n.*ann is not authorized/);

    const token = readFileSync(join(folder, 'token'), 'utf8').trim();
    const env = { METE_DRIVER_TOKEN: token, METE_LEADER: MASTER };
    const late = await all.ground.run(['jobs'], { env, through: first.through });
    assert.match(late.stderr, /has ended; the token of a job counts only/);
  });

  test('a user cannot name root, and learns that their task user cannot write the output of sbatch', async () => {
    for (const line of [
      'mete run --user root -- id -u',
      'mete run --user root pi',
      'mete run -d --user root -- id -u',
    ]) {
      const { code, stderr } = await laptop.run(line);
      assert.deepEqual([code, /as user root/.test(stderr)], [64, true], `${line}: ${stderr}`);
    }

    const folder = join(all.ground.directory, 'private');
    mkdirSync(folder, { mode: 0o755 });
    for (const flags of ['', '--array 1-2', '--nodes 2']) {
      const line = `mete slurm sbatch --wait --chdir / -o ${folder}/out-%j ${flags} --wrap true`;
      const { code, stderr } = await laptop.run(line);
      assert.notEqual(code, 0);
      assert.match(stderr, /could not start: Cannot write stdout to \S+ as user .*: Permission denied/);
    }
  });

  test('the commands and programs of a revoked user end with the reason', async () => {
    const guest = machineOn(all.ground, 'guest', laptop.through);
    await guest.succeed(withToken(joinCluster, await first.succeed('mete invite guest')));
    const command = guest.run('mete run --name guest -- sh -c', 'echo started; sleep 1000');
    await first.until('mete logs guest', /started/);
    const running = [command, guest.run('mete run pi --points 1000000000000')];
    await first.until('mete frameworks', /mete pi/);
    const listed = join(guest.directory, 'services');
    running.push(guest.run(`mete services --watch --format nginx --out ${listed}`));
    await waitFor('the list of services', () => existsSync(listed));

    const program = `import { connect } from '${join(PROGRAM, '../../index.js')}';
      const cluster = await connect('${MASTER}', { role: 'guests', onLog: () => undefined });
      console.log(await cluster.run(() => 1, null, { cpus: 1000 }).catch(({ message }) => message));
      await cluster.close();`;
    writeFileSync(join(guest.directory, 'waits.mjs'), program);
    const waiting = guest.node(join(guest.directory, 'waits.mjs'));
    await first.until('mete frameworks', /guests/);

    await first.succeed('mete revoke guest');
    assert.match(await waiting, /is revoked \(CN=guest\)/);
    for (const { code, stderr } of await Promise.all(running)) {
      assert.deepEqual([code, /is revoked \(CN=guest\)/.test(stderr.trim().split('\n').at(-1)!)], [64, true], stderr);
    }
  });

  test("a user's program connects with the saved certificate, and learns which file a call lacks", async () => {
    const project = join(laptop.directory, 'project');
    mkdirSync(project, { mode: 0o700 });
    writeFileSync(join(project, 'package.json'), '{}');
    writeFileSync(join(project, 'a.txt'), 'a');
    const read = "import fs from 'node:fs'; export const read = (path) => fs.readFileSync(path);";
    writeFileSync(join(project, 'read.mjs'), read);
    const program = `import { read } from './read.mjs';
      import { connect } from '${join(PROGRAM, '../../index.js')}';
      process.chdir(import.meta.dirname);
      const cluster = await connect('${MASTER}');
      for (let i = 0; i < 4; i++) console.log(await cluster.run(read, 'a.txt').catch(({ code }) => code));
      await cluster.close();`;
    writeFileSync(join(project, 'main.mjs'), program);

    assert.equal(await laptop.node(join(project, 'main.mjs')), 'FILE_NOT_SENT\n'.repeat(4));
  });

  test('a link signs a browser in, which reads a sandbox through the master', async () => {
    await laptop.succeed('mete run --name page --restart always -- sh -c', 'echo r-4711; sleep 1000');
    await laptop.until('mete logs page', /r-4711/);
    const jar = join(laptop.directory, 'cookies');
    const link = (await laptop.succeed('mete ui')).trim();
    const get = (path: string): string =>
      laptop.curl('-k', '-b', jar, '-H', 'x-mete-ui: 1', `https://${MASTER}${path}`);
    assert.match(get('/tasks'), /^401/);

    laptop.curl('-k', '-c', jar, link);
    assert.match(laptop.curl('-k', link), /was used/);
    const { tasks } = JSON.parse(get('/tasks/active')) as { tasks: Record<string, string>[] };
    const { id, slave_id: agentId, framework_id: frameworkId } = tasks[0]!;
    assert.equal(JSON.parse(get(`/session/agents/${agentId}`)).relay, true);
    const path = `/frameworks/${frameworkId}/executors/${id}/runs/latest/stdout`;
    assert.equal(get(`/agents/${agentId}/files/download?path=${path}`), 'r-4711\n');
    assert.match(get(`/agents/${agentId}/files/download?path=/slave/log`), /^403/);
  });

  test("neither an operator's job nor its browser invites anyone", async () => {
    const script = `${process.execPath} ${PROGRAM} invite mallory 2>&1 | grep 'Only operators'`;
    await first.succeed('mete slurm sbatch --wait -o /dev/null --wrap', script);

    const jar = join(laptop.directory, 'operator-cookies');
    laptop.curl('-k', '-c', jar, (await first.succeed('mete ui')).trim());
    const post = ['-H', 'x-mete-ui: 1', '--json', '{"name": "mallory"}', `https://${MASTER}/invitations`];
    assert.match(laptop.curl('-k', '-b', jar, ...post), /Only operators/);
  });

  test('a revoked machine stays out, also with its token and a new key', async () => {
    await laptop.succeed('mete delete page');
    const members = JSON.parse(await first.succeed('mete members --json')) as { name: string }[];
    const name = /"name":"(agent-\w+)"/.exec(otherAgent.output.stderr)![1]!;
    assert.ok(members.some((member) => member.name === name));
    assert.match((await laptop.run(`mete revoke ${name}`)).stderr, /Only operators/);
    await first.succeed(`mete revoke ${name}`);
    await logs(otherAgent, /is revoked/);
    await otherAgent.stop();

    rmSync(third.directory, { recursive: true });
    const again = await endOf(await third.serve(withToken(startThird, firstToken)), 'the agent');
    assert.match(again.stderr, /the token has expired, was used, or was revoked/);
    assert.equal(again.code, 1);
    assert.match((await third.run(withoutToken(startThird))).stderr, /has not joined its cluster/);
  });

  test('a machine that is marked gone needs a newer token', async () => {
    // The revoked agent has its address until it is unreachable.
    const start = startThird.replace('--token', '--port 5052 --token');
    const token = await first.succeed('mete invite --agent');
    otherAgent = await third.serve(withToken(start, token));
    await logs(otherAgent, /"registered"/);
    const id = /"agentId":"([^"]+)"/.exec(otherAgent.output.stderr)![1];
    const call = JSON.stringify({ type: 'MARK_AGENT_GONE', mark_agent_gone: { agent_id: { value: id } } });
    assert.equal(first.curl('-H', 'content-type: application/json', '-d', call, `http://${MASTER}/api/v1`), '');
    await endOf(otherAgent, 'the gone agent');

    otherAgent = await third.serve(withToken(start, token));
    await logs(otherAgent, /was removed from the cluster/);
    await otherAgent.stop();
    otherAgent = await third.serve(withToken(start, await first.succeed('mete invite --agent')));
    await logs(otherAgent, /"registered"/);
    otherAgent.child.kill('SIGUSR1');
    await endOf(otherAgent, 'the agent');
  });

  test('restarts, a restore and a lost authority end no task', async () => {
    await first.succeed('mete run --name db --restart always -- sh -c', 'echo $$; exec sleep 1000');
    const pid = (await first.until('mete logs db', /\d/)).trim();
    const id = agentOn('10.77.0.2');
    const isBack = async (): Promise<void> => {
      await first.until('mete agents', new RegExp(`${id}\\t.*\\tactive`));
      assert.equal((await first.until('mete logs db', /\d/)).trim(), pid);
      process.kill(Number(pid), 0);
    };

    await agent.stop();
    agent = await second.serve(withoutToken(startSecond).replace('--ip', '--allowed-hosts db.example.org --ip'));
    await logs(agent, /registered"/);
    await isBack();
    const certificate = () => second.curl('-k', '-w', '%{certs}', 'https://10.77.0.2:5051/health');
    await waitFor('a renewed certificate', () => certificate().includes('DNS:db.example.org'), certificate);

    const backup = join(all.ground.directory, 'backup.json');
    const directory = workDir();
    await first.succeed(`mete registry backup ${backup}`);
    assert.equal(statSync(backup).mode & 0o777, 0o600);
    await master.stop();
    rmSync(directory, { recursive: true });
    await first.succeed(`mete registry restore ${backup}`);
    master = await first.serve(startMaster);
    await isBack();
    await laptop.succeed('mete jobs');
    assert.doesNotMatch(master.output.stdout, TOKEN);

    await master.stop();
    rmSync(join(directory, 'authority.pem'));
    master = await first.serve(startMaster);
    await agent.stop();
    agent = await second.serve(withToken(startSecond, await first.succeed('mete invite --agent')));
    await isBack();
    assert.notEqual((await laptop.run('mete jobs')).code, 0);
  });
});
