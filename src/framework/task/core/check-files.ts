/** Validates the files and the standard input of a task. */
import type { ErrorDetail } from '../../../base/errors.js';
import { DIGEST } from '../../../protocol/file-store.js';
import type { JobFile, TaskSpec } from '../../../protocol/messages/task-spec.js';

const MAX_FILES = 100;
const MAX_NAME = 255;
/** The agent writes the output of the task there, unless the task has sent files. */
const RESERVED: ReadonlySet<string> = new Set(['stdout', 'stderr']);

const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/;
const LONE_SURROGATE = /\p{Surrogate}/u;

function nameFault(field: string, value: string): ErrorDetail | null {
  const parts = value.split('/');
  const isOdd = (part: string): boolean => ['', '.', '..'].includes(part) || /[\p{Cc}\p{Surrogate}]/u.test(part);
  if (value.length <= MAX_NAME && !parts.some(isOdd)) return null;

  const hint = `write a relative path of at most ${MAX_NAME} characters without . and .., such as bin/run.sh`;
  return { field, value, reason: 'it is not a path in the sandbox', hint };
}

function contentFault(field: string, { name, text, base64, url, digest }: JobFile): ErrorDetail | null {
  const fault = (reason: string, hint: string): ErrorDetail => ({ field, value: name, reason, hint });
  const sources = [text, base64, digest ?? url].filter((source) => source !== undefined).length;
  if (sources !== 1) return fault(`it has ${sources} contents`, 'give one of `text`, `base64` and `url`');
  if (digest !== undefined && !DIGEST.test(digest)) return fault('its `digest` is invalid', 'give its `path` instead');
  if (text !== undefined && LONE_SURROGATE.test(text)) return fault('its `text` is not Unicode', 'use `base64`');
  if (base64 !== undefined && (base64.length % 4 !== 0 || !BASE64.test(base64))) {
    return fault('its `base64` is invalid', 'use the standard alphabet with padding, without line breaks');
  }
  if (url !== undefined && RESERVED.has(name.split('/')[0]!)) {
    return fault('the output of the task has this name', 'use another name');
  }
  if (url === undefined || /^(?:\/|file:\/\/\/|https?:\/\/\S+$)/.test(url)) return null;
  return fault('its `url` is not supported', 'use an absolute path, or file://, http:// or https://');
}

export function checkFiles({ files = [], stdin, command, args }: TaskSpec): ErrorDetail | null {
  if (files.length > MAX_FILES) {
    const hint = 'pack them into an archive, and set `extract`';
    return { field: 'files', value: files.length, reason: `there are more than ${MAX_FILES}`, hint };
  }
  for (const [i, file] of files.entries()) {
    const field = `files[${i}]`;
    const isWholeSandbox = file.name === '.' && file.digest !== undefined;
    const found = (isWholeSandbox ? null : nameFault(`${field}.name`, file.name)) ?? contentFault(field, file);
    if (found !== null) return found;
    // A content of the store may be a folder, to which other files are added.
    const other = files.find(
      ({ name, digest }, k) => k !== i && digest === undefined && `${file.name}/`.startsWith(`${name}/`),
    );
    if (other === undefined) continue;
    return { field, value: file.name, reason: `there is another file ${other.name}`, hint: 'rename one of them' };
  }
  if (stdin === undefined) return null;
  const fault = (reason: string, hint: string): ErrorDetail => ({ field: 'stdin', value: stdin, reason, hint });
  if ((command ?? args) === undefined) {
    return fault('only a command can read it', 'give `command` or `args`, and no `module`');
  }
  const mayExist = files.some(
    ({ name, extract, digest }) => name === stdin || extract === true || digest !== undefined,
  );
  return nameFault('stdin', stdin) ?? (mayExist ? null : fault('the job has no such file', 'add it to `files`'));
}
