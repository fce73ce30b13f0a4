/**
 * The file server of a module. Agents download the code of the module and ranges of its inputs, and upload results too
 * large for a status. Only the module's own inputs are readable. Uploaded results are stored in files until they are
 * merged.
 */
import { open, readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { MeteError } from '../../../base/errors.js';
import type { Exchange } from '../../../base/exchange.js';
import { pathOf } from '../../../base/file-names.js';
import { respondText } from '../../../platform/http/responses.js';
import { receiveFile, type Received } from '../../../platform/http/body.js';
import { respondFile } from '../../../platform/http/files.js';
import type { Route } from '../../../platform/http/router.js';
import type { InputFile } from '../../../modules/definition.js';
import { type FileServer, notServed, type ServerPlace, startFileServer } from '../../task/shell/file-server.js';
import { hashBefore } from './inputs.js';
import { projectRoute, type ProjectView } from './project-view.js';

/** The largest result of one task. */
const MAX_RESULT_BYTES = 1024 * 1024 * 1024;

export interface ModuleServerOptions extends ServerPlace {
  readonly code: { readonly sha256: string; readonly bytes: Uint8Array };
  readonly inputs: readonly InputFile[];
  /** Directory for uploaded results. */
  readonly directory: string;
  readonly project?: ProjectView | undefined;
  /** Whether to accept a result of this task. */
  readonly expects: (taskId: string) => boolean;
}

export interface ModuleServer extends FileServer {
  readonly codeUrl: string;
  inputUrl(index: number): string;
  resultUrl(taskId: string): string;
  /** Reads an uploaded result. Rejects with MeteError if it is missing or its checksum differs. */
  takeResult(taskId: string, sha256: string): Promise<Uint8Array>;
  /** Deletes the uploaded result of a task, if any. */
  dropResult(taskId: string): void;
}

/** Starts the server. Throws the errors of `listen`. */
export async function startModuleServer(options: ModuleServerOptions): Promise<ModuleServer> {
  const { code, inputs, directory, expects } = options;
  const received = new Map<string, Received>();
  const fileOf = (taskId: string): string => join(directory, `result-${encodeURIComponent(taskId)}`);

  const putResult = async (exchange: Exchange, taskId: string): Promise<void> => {
    if (!expects(taskId)) throw notServed('result', taskId);
    received.set(taskId, await receiveFile(exchange, fileOf(taskId), { maxBytes: MAX_RESULT_BYTES }));
    respondText(exchange, 204, '');
  };
  const getInput = async (exchange: Exchange, index: string): Promise<void> => {
    const input = /^\d+$/.test(index) ? inputs[Number(index)] : undefined;
    if (input === undefined) throw notServed('input', index);
    await checkUnchanged(input);
    await respondFile(exchange, input.path);
  };
  const getCode = (exchange: Exchange, sha256: string): void => {
    if (sha256 !== code.sha256) throw notServed('code', sha256);
    exchange.respond(200, { 'content-type': 'text/javascript; charset=utf-8' }, code.bytes);
  };

  const routes: Route[] = [
    { method: 'GET', path: '/blobs/:id', handle: (exchange, { id = '' }) => getCode(exchange, id) },
    { method: 'GET', path: '/inputs/:id', handle: (exchange, { id = '' }) => getInput(exchange, id) },
    projectRoute(() => options.project),
    { method: 'PUT', path: '/results/:id', handle: (exchange, { id = '' }) => putResult(exchange, id) },
  ];
  const server = await startFileServer(options, routes, MAX_RESULT_BYTES);
  return {
    ...server,
    codeUrl: server.secretUrlOf(`/blobs/${code.sha256}`),
    inputUrl: (index) => server.secretUrlOf(`/inputs/${index}`),
    resultUrl: (taskId) => server.secretUrlOf(`/results/${encodeURIComponent(taskId)}`),
    takeResult: async (taskId, sha256) => {
      const sent = received.get(taskId);
      if (sent === undefined) throw notServed('result', taskId);
      if (sent.sha256 !== sha256) {
        throw new MeteError('WRONG_DIGEST', {
          field: 'result',
          value: taskId,
          reason: `checksum mismatch: SHA-256 is ${sent.sha256}, expected ${sha256}`,
          hint: 'run the task again',
        });
      }
      return readFile(fileOf(taskId));
    },
    dropResult: (taskId) => {
      if (received.delete(taskId)) void rm(fileOf(taskId), { force: true });
    },
  };
}

/**
 * Throws MeteError if the pieces of a file would come from different versions of it. A file to which lines were
 * appended, such as a log, is the same up to its former end.
 */
async function checkUnchanged({ path, bytes, mtimeMs, inode, endHash }: InputFile): Promise<void> {
  const found = await stat(pathOf(path)).catch(() => null);
  if (found !== null && (inode === undefined || found.ino === inode)) {
    if (found.size === bytes && found.mtimeMs === mtimeMs) return;
    const file = await open(pathOf(path));
    try {
      if (found.size > bytes && hashBefore(file.fd, bytes) === endHash) return;
    } finally {
      await file.close();
    }
  }
  throw new MeteError('NOT_AVAILABLE', {
    field: 'input',
    value: path,
    reason: `it was ${found === null ? 'removed' : 'changed'} while the module was running`,
    hint: 'run the module again, on a copy if the file changes often',
  });
}
