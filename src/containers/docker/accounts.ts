/** The account of a task user in containers of Docker, whose programs know only the accounts of their image. */
import { createHash, randomUUID } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path/posix';
import { text as readText } from 'node:stream/consumers';
import { MeteError } from '../../base/errors.js';
import { MIB } from '../../base/size.js';
import { tarEntries } from '../archive/tar-entries.js';
import { ACCOUNT_FILES, type AccountTexts, writeAccountFiles } from '../launch/account-files.js';
import type { User } from '../launch/users.js';
import { removeContainer } from './container.js';
import type { BindMount, CreateBody } from './create-body.js';
import type { DockerEngine } from './engine.js';
import { withTag } from './images.js';

const MAX_LINKS = 8;

/** A small file of a container; '' if there is none. */
async function readFile(engine: DockerEngine, container: string, path: string, links = 0): Promise<string> {
  try {
    const archive = await engine.open({ path: `/containers/${container}/archive`, query: { path } });
    let target: string | null = null;
    for await (const { header, content } of tarEntries(archive)) {
      if (header.type === 'file' && header.size <= MIB) return await readText(content());
      if (header.type !== 'symlink') break;

      target = resolve(path, '..', header.linkName);
    }

    if (target === null || links === MAX_LINKS) throw new Error(`${path} of the image is no file of at most 1 MiB`);
    return await readFile(engine, container, target, links + 1);
  } catch (error) {
    if (error instanceof MeteError && error.code === 'NOT_FOUND') return '';
    throw error;
  }
}

/** Whether a volume of the task has this file. */
function isMounted({ HostConfig: { Binds, Mounts } }: CreateBody, path: string): boolean {
  const targets = [...Mounts.map(({ Target }) => Target), ...Binds.map((bind) => bind.split(':')[1] ?? bind)];
  return targets.some((target) => [path, '/etc'].includes(resolve('/', target)));
}

export class DockerAccounts {
  /** The directory with the files, by the id of the image and the uid. */
  private readonly prepared = new Map<string, Promise<string>>();

  constructor(
    private readonly engine: DockerEngine,
    private readonly directory: string,
    /** The home directory in containers. */
    private readonly home: string,
    /** By these labels, the agent removes a container that a crash has left. */
    private readonly labels: Readonly<Record<string, string>>,
  ) {}

  /** REQUIRES: the engine has the image. */
  async mountsFor(body: CreateBody, user: User): Promise<BindMount[]> {
    const { Id } = await this.engine.json<{ Id: string }>({ path: `/images/${withTag(body.Image)}/json` });
    const key = `${Id} ${user.uid}`;
    const preparing = this.prepared.get(key) ?? this.prepare(Id, user);
    this.prepared.set(key, preparing);
    preparing.catch(() => this.prepared.delete(key));

    const directory = await preparing;
    const names = ACCOUNT_FILES.filter((name) => !isMounted(body, `/etc/${name}`));
    return names.map((name) => ({
      Type: 'bind',
      Source: join(directory, name),
      Target: `/etc/${name}`,
      ReadOnly: true,
    }));
  }

  /** Images with the same accounts share a directory, so new versions of an image add none. */
  private async prepare(imageId: string, user: User): Promise<string> {
    const originals = await this.readOriginals(imageId);
    const digest = createHash('sha256').update(JSON.stringify(originals)).digest('hex');
    const directory = join(this.directory, `${user.uid}-${digest}`);

    mkdirSync(directory, { recursive: true });
    writeAccountFiles(directory, originals, user, this.home);
    return directory;
  }

  /** The engine reads files only from containers. This one never starts. */
  private async readOriginals(imageId: string): Promise<AccountTexts> {
    const { engine, labels } = this;
    const name = `mete-accounts-${randomUUID()}`;
    const body = { Image: imageId, Cmd: ['true'], Labels: labels, HostConfig: { NetworkMode: 'none' } };
    await engine.json({ method: 'POST', path: '/containers/create', query: { name }, body });

    try {
      return { passwd: await readFile(engine, name, '/etc/passwd'), group: await readFile(engine, name, '/etc/group') };
    } finally {
      await removeContainer(engine, name);
    }
  }
}
