/** The sandbox browser: directories and files, with downloads. */
import type { AgentJson, FileJson } from '../../protocol/master-responses.js';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { AgentErrorNotice, filesOf } from './agent-client.jsx';
import { executorPath, type ExecutorIds } from './executor-ids.js';
import { type FileSource, fileQuery } from './file-source.js';
import { amount } from './format.js';
import { isNotFound, type RequestError } from './http-client.js';
import { Time } from './components.jsx';
import { usePoll } from './poll.js';
import { link } from './route.js';
import { type Column, Table } from './table.jsx';

function nameOf({ path }: FileJson): string {
  return path.replace(/^.*\//, '');
}

function isFolder({ mode }: FileJson): boolean {
  return mode.startsWith('d');
}

export function sizeText(bytes: number): string {
  if (bytes < 1024) return `${bytes} B`;
  return bytes < 1024 ** 2 ? `${(bytes / 1024).toFixed(1)} kB` : amount(bytes / 1024 ** 2, 'mem');
}

interface DownloadProps {
  readonly files: FileSource;
  readonly path: string;
  readonly text: string;
}

/** The link that downloads a file. */
export function Download({ files, path, text }: DownloadProps): JSX.Element {
  const query = fileQuery('download', path);
  const [failure, setFailure] = useState<RequestError | null>(null);
  const save = (event: MouseEvent): void => {
    const saving = files.save?.(query) ?? null;
    if (saving === null) return;
    event.preventDefault();
    setFailure(null);
    saving.catch(setFailure);
  };
  return (
    <>
      <a href={files.urlOf(query)} onClick={save}>
        {text}
      </a>
      {failure === null ? null : <span class="failure"> The download has failed. {failure.message}</span>}
    </>
  );
}

interface Props {
  readonly agent: AgentJson;
  readonly ids: ExecutorIds;
  /** Virtual paths of the agent; the first that exists is shown. */
  readonly paths: readonly string[];
  readonly title: string;
}

/** Lists the first of the directories that exists. Throws RequestError. */
export async function browse(files: FileSource, paths: readonly string[]): Promise<readonly FileJson[]> {
  const [path = '', ...others] = paths;
  try {
    return await files.requestJson(fileQuery('browse', path));
  } catch (error) {
    if (others.length === 0 || !isNotFound(error)) throw error;
    return browse(files, others);
  }
}

export function FileList({ agent, ids, paths, title }: Props): JSX.Element {
  const files = filesOf(agent);
  const polled = usePoll<readonly FileJson[]>(`${files.key} ${paths.join(' ')}`, () => browse(files, paths));
  const columns: readonly Column<FileJson>[] = [
    {
      title: 'Name',
      value: nameOf,
      show: (entry) => (
        <a href={link([...executorPath(ids), isFolder(entry) ? 'browse' : 'tail'], { path: entry.path })}>
          {nameOf(entry)}
          {isFolder(entry) ? '/' : ''}
        </a>
      ),
    },
    { title: 'Size', value: ({ size }) => size, show: ({ size }) => sizeText(size), isNumber: true },
    { title: 'Modified', value: ({ mtime }) => mtime, show: ({ mtime }) => <Time at={mtime} /> },
    { title: 'Mode', value: ({ mode }) => mode, show: ({ mode }) => <code>{mode}</code> },
    { title: 'Owner', value: ({ uid }) => uid },
    {
      title: 'Download',
      value: () => '',
      show: (entry) => (isFolder(entry) ? '' : <Download files={files} path={entry.path} text="download" />),
    },
  ];
  const { data, error } = polled;
  if (error?.kind === 'notFound') return <p class="notice">The agent has no such directory, or has removed it.</p>;
  return (
    <>
      <AgentErrorNotice agent={agent} of={polled} />
      <Table
        name="files"
        title={title}
        rows={data}
        columns={columns}
        keyOf={(entry) => entry.path}
        error={error}
        empty="Empty directory."
      />
    </>
  );
}
