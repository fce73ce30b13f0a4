/**
 * Follows the end of a file, like `tail -f` (the pailer of Mesos). Following stops when the user scrolls up; earlier
 * parts load on demand. The page keeps at most one megabyte of the file.
 */
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { isTemporary, type RequestError } from './http-client.js';
import { type FileSource, fileQuery, sizeOf } from './file-source.js';
import { Download, sizeText } from './files.jsx';
import { useFollow } from './poll.js';
import { TerminalText } from './terminal-text.jsx';

/** Bytes per request. */
const PIECE_BYTES = 64 * 1024;
const MAX_BYTES = 16 * PIECE_BYTES;

/** A part of a file: its bytes from `from` on. */
interface Part {
  readonly from: number;
  readonly bytes: Uint8Array;
}

const NOTHING: Part = { from: 0, bytes: new Uint8Array(0) };

function endOf({ from, bytes }: Part): number {
  return from + bytes.length;
}

function joined(a: Uint8Array, b: Uint8Array): Uint8Array {
  const all = new Uint8Array(a.length + b.length);
  all.set(a);
  all.set(b, a.length);
  return all;
}

/** Appends new data of the file; starts again if the file was truncated. */
async function readNewData(files: FileSource, path: string, part: Part): Promise<Part> {
  const size = await sizeOf(files, path);
  const added = size - endOf(part);
  const isNew = part.bytes.length === 0 || added < 0 || added > MAX_BYTES;
  const from = isNew ? Math.max(0, size - PIECE_BYTES) : endOf(part);
  if (size === from) return isNew ? { from, bytes: NOTHING.bytes } : part;
  const fresh = await files.requestBytes(fileQuery('download', path), from, size);
  if (isNew) return { from, bytes: fresh };
  const bytes = joined(part.bytes, fresh);
  const surplus = Math.max(0, bytes.length - MAX_BYTES);
  return { from: part.from + surplus, bytes: bytes.subarray(surplus) };
}

interface Props {
  readonly files: FileSource;
  readonly path: string;
  /** Renders a failed request. */
  readonly onError: (error: RequestError, again: () => void) => JSX.Element | null;
}

export function Tail({ files, path, onError }: Props): JSX.Element {
  const part = useRef<Part>(NOTHING);
  const [text, setText] = useState('');
  const box = useRef<HTMLPreElement>(null);
  const [follows, setFollows] = useState(true);
  const show = (next: Part): void => {
    if (next === part.current) return;
    part.current = next;
    setText(new TextDecoder().decode(next.bytes));
  };
  const isFollowing = useRef(true);
  isFollowing.current = follows;
  const look = async (): Promise<true> => {
    if (isFollowing.current || part.current === NOTHING) show(await readNewData(files, path, part.current));
    return true;
  };
  const { data: isLoaded, error, again } = useFollow(`${files.key} tail ${path}`, look);
  useEffect(() => show(NOTHING), [files.key, path]);
  useLayoutEffect(() => {
    if (follows) box.current?.scrollTo({ top: box.current.scrollHeight });
  }, [text, follows]);
  const [failure, setFailure] = useState<RequestError | null>(null);
  const before = async (): Promise<void> => {
    const { from, bytes } = part.current;
    setFailure(null);
    const start = Math.max(0, from - PIECE_BYTES);
    const earlier = await files.requestBytes(fileQuery('download', path), start, from);
    setFollows(false);
    show({ from: start, bytes: joined(earlier, bytes).subarray(0, MAX_BYTES) });
    box.current?.scrollTo({ top: 0 });
  };
  if (error !== null && (part.current === NOTHING || !isTemporary(error)))
    return <section class="tail">{onError(error, again)}</section>;
  const { from } = part.current;
  const scrolled = ({ currentTarget: pre }: Event & { currentTarget: HTMLPreElement }): void => {
    setFollows(pre.scrollHeight - pre.scrollTop - pre.clientHeight < 4);
  };
  return (
    <section class="tail">
      <p class="tools">
        {from === 0 ? null : <button onClick={() => void before().catch(setFailure)}>Load earlier text</button>}
        {from === 0 ? null : <span class="soft">{sizeText(from)} above</span>}
        <label>
          <input
            type="checkbox"
            checked={follows}
            onChange={({ currentTarget }) => setFollows(currentTarget.checked)}
          />
          Follow
        </label>
        {follows ? null : <span class="soft">The file may go on below.</span>}
        <Download files={files} path={path} text="Download" />
      </p>
      {error === null ? null : onError(error, again)}
      {failure === null ? null : <p class="failure">The earlier text was not loaded. {failure.message}</p>}
      <pre ref={box} tabIndex={0} aria-label="Text of the file" onScroll={scrolled}>
        {text === '' ? (
          <span class="soft">{isLoaded === null ? 'Loading…' : 'Empty file.'}</span>
        ) : (
          <TerminalText text={text} />
        )}
      </pre>
    </section>
  );
}
