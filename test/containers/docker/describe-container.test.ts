/** The request for a Docker container that follows from a ContainerInfo, a command, resources and the agent's rules. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  describeContainer,
  type DockerRequest,
  type DockerRules,
} from '../../../src/containers/docker/describe-container.js';
import { OPEN_PARAMETERS, PRIVILEGED_PARAMETERS } from '../../../src/containers/docker/parameters.js';
import type { ContainerInfo } from '../../../src/protocol/messages/container.js';

const RULES: DockerRules = {
  sandboxDirectory: '/mnt/mesos/sandbox',
  allowPrivileged: false,
  enforcesCpus: false,
  limitsSwap: false,
};
const TRUSTING = { ...RULES, allowPrivileged: true };

type DockerInfo = NonNullable<ContainerInfo['docker']>;

function request(docker: Partial<DockerInfo> = {}, more: Partial<DockerRequest> = {}): DockerRequest {
  return {
    container: { type: 'DOCKER', docker: { image: 'web:1', ...docker } },
    command: { shell: false },
    resources: [
      { name: 'cpus', type: 'SCALAR', scalar: 1.5 },
      { name: 'mem', type: 'SCALAR', scalar: 128 },
      { name: 'ports', type: 'RANGES', ranges: [{ begin: 31000, end: 31005 }] },
    ],
    directory: '/sandboxes/1',
    environment: { A: 'b' },
    labels: {},
    ...more,
  };
}

test('[C72] a shell command replaces the entrypoint; other commands are its arguments', () => {
  const of = (command: DockerRequest['command']): unknown[] => {
    const { Entrypoint, Cmd } = describeContainer(request({}, { command }), RULES);
    return [Entrypoint, Cmd];
  };
  assert.deepEqual(of({ value: 'echo $A' }), [['/bin/sh'], ['-c', 'echo $A']]);
  assert.deepEqual(of({ shell: false, value: 'serve', arguments: ['--port', '80'] }), [
    undefined,
    ['serve', '--port', '80'],
  ]);
  assert.deepEqual(of({ shell: false }), [undefined, undefined]);
  assert.throws(() => of({}), /Shell specified but no command value provided/);
});

test('[C72] cpus and mem of the task limit the container', () => {
  const { HostConfig } = describeContainer(request(), { ...RULES, enforcesCpus: true });
  assert.equal(HostConfig.CpuShares, 1536);
  assert.equal(HostConfig.CpuQuota, 150_000);
  assert.equal(HostConfig.Memory, 128 * 2 ** 20);
  assert.equal(describeContainer(request(), RULES).HostConfig.CpuQuota, undefined);
});

test('[C72] a task may use some of the CPUs that the operator gives to containers', () => {
  const cpusOf = (list?: string): string | undefined => {
    const parameters = list === undefined ? [] : [{ key: 'cpuset-cpus', value: list }];
    return describeContainer(request({ parameters }), { ...RULES, cpuset: { cpus: '2-7' } }).HostConfig.CpusetCpus;
  };
  assert.deepEqual([cpusOf(), cpusOf('3,5')], ['2-7', '3,5']);
  for (const list of ['0-3', '']) assert.throws(() => cpusOf(list), /but the agent allows the CPUs 2-7/);
});

test('[C72] ports are published if the task holds them and the network allows it', () => {
  const web = { hostPort: 31001, containerPort: 80 };
  const portMappings = [web, { hostPort: 31002, containerPort: 53, protocol: 'udp' }];
  const { HostConfig, ExposedPorts } = describeContainer(request({ network: 'BRIDGE', portMappings }), RULES);
  assert.equal(HostConfig.NetworkMode, 'bridge');
  assert.deepEqual(HostConfig.PortBindings, { '80/tcp': [{ HostPort: '31001' }], '53/udp': [{ HostPort: '31002' }] });
  assert.deepEqual(Object.keys(ExposedPorts!), ['80/tcp', '53/udp']);
  assert.throws(() => describeContainer(request({ portMappings }), RULES), /only supported for bridge/);
  const foreign = [{ hostPort: 80, containerPort: 80 }];
  assert.throws(
    () => describeContainer(request({ network: 'BRIDGE', portMappings: foreign }), RULES),
    /Port \[80\] not included in resources/,
  );
});

test('[C72] USER joins the named network; a name cannot select the network of another container', () => {
  const named = (name?: string): string => {
    const container: ContainerInfo = {
      type: 'DOCKER',
      docker: { image: 'web', network: 'USER' },
      networkInfos: [name === undefined ? {} : { name }],
    };
    return describeContainer(request({}, { container }), RULES).HostConfig.NetworkMode;
  };
  assert.equal(named('backend'), 'backend');
  assert.throws(() => named(), /No network name found/);
  assert.throws(() => named('container:other'), /Invalid network name/);
  assert.throws(() => named('__proto__'), /Invalid network name/);
});

test('[C72] an alias belongs to the endpoint in its network, whatever the name of that', () => {
  const container: ContainerInfo = {
    type: 'DOCKER',
    docker: { image: 'web', network: 'USER', parameters: [{ key: 'network-alias', value: 'db' }] },
    networkInfos: [{ name: 'constructor' }],
  };
  const { NetworkingConfig } = describeContainer(request({}, { container }), RULES);
  assert.deepEqual(Object.entries(NetworkingConfig!.EndpointsConfig), [['constructor', { Aliases: ['db'] }]]);
});

test('[C72] a volume with a secret is its file, read-only', () => {
  const source = { type: 'SECRET', secret: { type: 'REFERENCE', reference: { name: 'db' } } } as const;
  const volumes = ['/run/db', 'db'].map((containerPath) => ({ mode: 'RW' as const, containerPath, source }));
  const container: ContainerInfo = { type: 'DOCKER', docker: { image: 'web' }, volumes };
  const secretFiles = new Map([
    ['/run/db', '/secrets/0'],
    ['db', '/secrets/1'],
  ]);
  const { Mounts } = describeContainer(request({}, { container, secretFiles }), RULES).HostConfig;
  assert.deepEqual(
    Mounts.slice(0, 2).map(({ Source, Target, ReadOnly }) => [Source, Target, ReadOnly]),
    [
      ['/secrets/0', '/run/db', true],
      ['/secrets/1', '/mnt/mesos/sandbox/db', true],
    ],
  );
  assert.throws(() => describeContainer(request({}, { container }), RULES), /Host path or volume source is required/);
});

test('[C72] volumes: of the sandbox always, of the machine only if the agent allows it', () => {
  const mounts = (hostPath: string, containerPath: string, rules = RULES): string[] => {
    const volumes = [{ hostPath, containerPath, mode: 'RO' as const }];
    const container: ContainerInfo = { type: 'DOCKER', docker: { image: 'web' }, volumes };
    const { Mounts } = describeContainer(request({}, { container }), rules).HostConfig;
    return Mounts.map(({ Source, Target, ReadOnly }) => `${Source} at ${Target}${ReadOnly ? ', read-only' : ''}`);
  };
  const sandbox = '/sandboxes/1 at /mnt/mesos/sandbox';
  assert.deepEqual(mounts('a:b', '/data'), ['/sandboxes/1/a:b at /data, read-only', sandbox]);
  assert.deepEqual(mounts('/srv', 'data', TRUSTING), ['/srv at /mnt/mesos/sandbox/data, read-only', sandbox]);
  assert.throws(() => mounts('/etc', '/etc'), /'\/etc' is a host path.*--allow-privileged/);
  assert.throws(() => mounts('../other', '/x'), /outside of the sandbox/);
  assert.throws(() => mounts('a', 'b'), /are relative/);
});

test('[A84] persistent volumes are in the sandbox, and volumes of the sandbox can name them', () => {
  const persistent = [{ path: '/volumes/db', containerPath: 'data', mode: 'RW' as const }];
  const volumes = ['data', 'data/log', 'other'].map((hostPath, i) => {
    return { hostPath, containerPath: `/srv/${i}`, mode: 'RW' as const };
  });
  const container: ContainerInfo = { type: 'DOCKER', docker: { image: 'web' }, volumes };
  const { Mounts } = describeContainer(request({}, { container, persistent }), RULES).HostConfig;
  assert.deepEqual(
    Mounts.map(({ Source, Target }) => `${Source} at ${Target}`),
    [
      '/volumes/db at /srv/0',
      '/volumes/db/log at /srv/1',
      '/sandboxes/1/other at /srv/2',
      '/volumes/db at /mnt/mesos/sandbox/data',
      '/sandboxes/1 at /mnt/mesos/sandbox',
    ],
  );
});

test('[C72] parameters are options of docker run; dangerous ones need --allow-privileged', () => {
  const withParameter = (key: string, value: string, rules = RULES): ReturnType<typeof describeContainer> =>
    describeContainer(request({ parameters: [{ key, value }] }), rules);
  assert.deepEqual(withParameter('env', 'X=1').Env.at(-1), 'X=1');
  const limits = [{ Name: 'nofile', Soft: 10, Hard: 20 }];
  assert.deepEqual(withParameter('ulimit', 'nofile=10:20').HostConfig.Ulimits, limits);
  assert.equal(withParameter('shm-size', '64m').HostConfig.ShmSize, 2 ** 26);
  assert.deepEqual(withParameter('cap-add', 'NET_ADMIN', TRUSTING).HostConfig.CapAdd, ['NET_ADMIN']);
  assert.throws(() => withParameter('cap-add', 'NET_ADMIN'), /docker\.parameters\.cap-add.*--allow-privileged/);
  assert.throws(() => withParameter('constructor', 'x', TRUSTING), /is not supported; use add-host/);
  assert.throws(() => withParameter('shm-size', 'big'), /it is not a size/);
  assert.throws(() => withParameter('label', 'mete.work-dir=/other'), /reserved for the agent/);
  assert.throws(() => describeContainer(request({ privileged: true }), RULES), /Privileged containers are not allowed/);
  assert.equal(describeContainer(request({ privileged: true }), TRUSTING).HostConfig.Privileged, true);
  assert.deepEqual(
    OPEN_PARAMETERS.filter((name) => PRIVILEGED_PARAMETERS.includes(name)),
    [],
  );
});

test('[C72] only root, or an agent that allows privileges, lets parameters choose another user or group', () => {
  const ann = { name: 'ann', uid: 1000, gid: 100, groups: [100, 20], home: '/' };
  const of = (key: string, value: string, user = ann, rules = RULES): unknown[] => {
    const { User, HostConfig } = describeContainer(request({ parameters: [{ key, value }] }, { user }), rules);
    return [User, HostConfig.GroupAdd, HostConfig.SecurityOpt];
  };
  const own = ['1000:100', ['100', '20'], ['no-new-privileges']];
  for (const value of ['ann', '1000', '1000:100']) assert.deepEqual(of('user', value), own);
  assert.deepEqual(of('group-add', '20'), own);
  for (const [key, value] of [
    ['user', ''],
    ['u', '0'],
    ['user', '1000:0'],
    ['group-add', 'root'],
  ] as const) {
    assert.throws(() => of(key, value), /but the task runs as ann/);
  }
  assert.equal(of('user', 'web', ann, TRUSTING)[0], 'web');
  assert.deepEqual(of('user', 'web', { ...ann, uid: 0 }), ['web', undefined, undefined]);
});
