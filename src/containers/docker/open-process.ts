/** Starts the command of an operator in a container of the Docker Engine. */
import { PassThrough } from 'node:stream';
import { invalid } from '../../base/errors.js';
import type { CommandInfo } from '../../protocol/messages/common.js';
import { type AttachedProcess, type WindowSize, writeTo } from '../launch/attached-process.js';
import { commandOf, programOf } from '../launch/command.js';
import { variablesOf } from '../launch/command-variables.js';
import { isUserName } from '../launch/users.js';
import { DockerEngine } from './engine.js';
import { type DockerExec, startExec } from './exec.js';
import { FrameReader } from './frames.js';
import type { DockerSetup } from './setup.js';

function attachExec(exec: DockerExec, hasTerminal: boolean): AttachedProcess {
  const { socket } = exec;
  const streams = { stdout: new PassThrough(), stderr: new PassThrough() };
  const copy = async (): Promise<void> => {
    const reader = new FrameReader();
    for await (const chunk of socket as AsyncIterable<Buffer>) {
      if (hasTerminal) await writeTo(streams.stdout, chunk);
      else for (const { from, data } of reader.read(chunk)) await writeTo(streams[from], data);
    }
  };
  const ended = copy()
    .catch(() => undefined)
    .then(() => {
      for (const stream of Object.values(streams)) stream.end();
      return exec.status();
    });
  return {
    ...streams,
    ended,
    write: (data) => writeTo(socket, data),
    endInput: () => socket.end(),
    resize: ({ rows, columns }) => void exec.resize(rows, columns).catch(() => undefined),
    kill: () => {
      void exec.kill().catch(() => undefined);
      socket.destroy();
    },
  };
}

/** Starts a command in a running container. Rejects with MeteError. */
export async function openInDocker(
  { socket, name }: DockerSetup,
  info: CommandInfo,
  size: WindowSize | null,
): Promise<AttachedProcess> {
  const {
    program,
    argv: [, ...args],
  } = programOf(commandOf(info));
  const { user } = info;
  if (user !== undefined && !isUserName(user)) {
    throw invalid('user', user, 'it is not a name', 'give the name of a user in the image');
  }
  const exec = await startExec(new DockerEngine(socket), {
    container: name,
    command: [program, ...args],
    environment: variablesOf(info),
    user,
    terminal: size !== null,
    hasInput: true,
  });
  const opened = attachExec(exec, size !== null);
  if (size !== null) opened.resize(size);
  return opened;
}
