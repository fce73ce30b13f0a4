/**
 * Tables with sorting, search and pagination. Only the rows of the current page are in the document. The state of a
 * table is in the URL.
 */
import { type ComponentChildren, createContext, type JSX } from 'preact';
import { useContext, useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { shortId, shortIdsAmong } from '../columns/ids.js';
import { usePageContext } from './context.js';
import { Pending } from './error-notice.jsx';
import { amount, count } from './format.js';
import type { RequestError } from './http-client.js';
import { setParameters } from './route.js';

export interface Column<T> {
  readonly title: string;
  /** The value for sorting and search, and for display if there is no `show`. */
  readonly value: (row: T) => string | number;
  readonly show?: (row: T) => ComponentChildren;
  /** The ID that `show` passes to `Id`. */
  readonly id?: (row: T) => string;
  /** Numbers are right-aligned. */
  readonly isNumber?: boolean;
  /** Left out on phones. */
  readonly isMinor?: boolean;
}

interface Props<T> {
  /** Prefix of its URL parameters; '' for the main table of a page, which contains the page's heading. */
  readonly name?: string;
  readonly title: string;
  /** Null: not loaded yet. */
  readonly rows: readonly T[] | null;
  /** Why the rows cannot be loaded; the page shows its notice. */
  readonly error?: RequestError | null;
  readonly columns: readonly Column<T>[];
  readonly keyOf: (row: T) => string;
  /** Text that follows a row in the whole width of the table; null: none. */
  readonly details?: (row: T) => ComponentChildren;
  /** Set if the master does the search, because it may return only the first rows. */
  readonly isSearchedByMaster?: boolean;
  /** Total number of matches, if it is known. */
  readonly total?: number | undefined;
  /** Number of all rows so far, if the master keeps only the latest. */
  readonly everSeen?: number;
  /** Text for an empty table; without one, a table without rows is left out. */
  readonly empty?: ComponentChildren;
}

const PAGE_ROWS = 50;
/** Rows per page if there are several tables on a page. */
const FEWER_ROWS = 20;
/** Minimum rows to show the search field. */
const SEARCHED_FROM = 8;
const TYPING_MS = 250;

const ShortIds = createContext(shortId);

/** A shortened ID that differs from the others in its table, with the full one as tooltip. */
export function Id({ of: id }: { readonly of: string }): JSX.Element {
  return <span title={id}>{useContext(ShortIds)(id)}</span>;
}

const collator = new Intl.Collator('en', { numeric: true });

function compare(a: string | number, b: string | number): number {
  return typeof a === 'number' && typeof b === 'number' ? a - b : collator.compare(String(a), String(b));
}

/** `CPUs allocated` as `cpus-allocated`. */
function slug(title: string): string {
  return title.toLowerCase().replaceAll(' ', '-');
}

/** Rows that contain all words of the search. */
function searched<T>(rows: readonly T[], columns: readonly Column<T>[], search: string): readonly T[] {
  const words = search
    .toLowerCase()
    .split(/\s+/)
    .filter((word) => word !== '');
  if (words.length === 0) return rows;
  return rows.filter((row) => {
    const text = columns
      .map((column) => String(column.value(row)))
      .join('\n')
      .toLowerCase();
    return words.every((word) => text.includes(word));
  });
}

function sorted<T>(rows: readonly T[], columns: readonly Column<T>[], sort: string): readonly T[] {
  const column = columns.find(({ title }) => slug(title) === sort.replace(/^-/, ''));
  if (column === undefined) return rows;
  const sign = sort.startsWith('-') ? -1 : 1;
  const keyed = rows.map((row) => ({ row, key: column.value(row) }));
  return keyed.sort((a, b) => sign * compare(a.key, b.key)).map(({ row }) => row);
}

/** The name of a table's URL parameter. */
function parameterOf(table: string, name: 'sort' | 'search' | 'page'): string {
  return table === '' ? name : `${table}-${name}`;
}

/** The text in the search field of a table. */
export function useSearch(table: string): string {
  return usePageContext().route.query.get(parameterOf(table, 'search')) ?? '';
}

function Search({ label, parameter }: { readonly label: string; readonly parameter: string }): JSX.Element {
  const given = usePageContext().route.query.get(parameter) ?? '';
  const [text, setText] = useState(given);
  useEffect(() => setText(given), [given]);
  useEffect(() => {
    if (text === given) return undefined;
    const page = parameter.replace(/search$/, 'page');
    const timer = setTimeout(() => setParameters({ [parameter]: text, [page]: '' }), TYPING_MS);
    return () => clearTimeout(timer);
  }, [text]);
  return (
    <input
      type="search"
      placeholder="Search"
      aria-label={`Search in ${label}`}
      value={text}
      onInput={(event) => setText(event.currentTarget.value)}
    />
  );
}

function textOf(value: string | number): string {
  return typeof value === 'number' ? amount(value, '') : value;
}

function classOf<T>({ isNumber, isMinor, title }: Column<T>): string {
  const kind = isNumber === true ? 'number' : title === 'Agent' ? 'address' : '';
  return isMinor === true ? `${kind} minor`.trim() : kind;
}

function Head<T>({ column, sort, parameter }: { column: Column<T>; sort: string; parameter: string }): JSX.Element {
  const own = slug(column.title);
  const isUp = sort === own;
  const isDown = sort === `-${own}`;
  // Sort numbers in descending order first.
  const next = column.isNumber === true ? (isDown ? own : `-${own}`) : isUp ? `-${own}` : own;
  return (
    <th
      scope="col"
      role="columnheader"
      class={classOf(column)}
      aria-sort={isUp ? 'ascending' : isDown ? 'descending' : 'none'}
    >
      {column.title === '' ? null : (
        <button onClick={() => setParameters({ [parameter]: next })}>{column.title}</button>
      )}
    </th>
  );
}

/** `page` counts from 0, and the URL parameter from 1. */
export function Pages({ page, of: pages, parameter }: { page: number; of: number; parameter: string }): JSX.Element {
  const go = (to: number) => () => setParameters({ [parameter]: to === 0 ? '' : String(to + 1) });
  return (
    <span class="pages">
      <button disabled={page === 0} onClick={go(page - 1)} aria-label="Previous page">
        ‹
      </button>
      {`${page + 1} / ${pages}`}
      <button disabled={page === pages - 1} onClick={go(page + 1)} aria-label="Next page">
        ›
      </button>
    </span>
  );
}

interface BodyProps<T> extends Pick<Props<T>, 'columns' | 'keyOf' | 'details'> {
  readonly rows: readonly T[];
}

/** On narrow screens each row becomes a card, where the cells have the titles of their columns (style.css). */
function Body<T>({ rows, columns, keyOf, details }: BodyProps<T>): JSX.Element {
  return (
    <tbody role="rowgroup">
      {rows.flatMap((row) => {
        const more = details?.(row) ?? null;
        return [
          <tr key={keyOf(row)} role="row" class={more === null ? '' : 'explained'}>
            {columns.map((column) => (
              <td key={column.title} role="cell" data-title={column.title} class={classOf(column)}>
                {column.show?.(row) ?? textOf(column.value(row))}
              </td>
            ))}
          </tr>,
          more === null ? null : (
            <tr key={`${keyOf(row)} details`} role="row" class="details">
              <td role="cell" colSpan={columns.length}>
                {more}
              </td>
            </tr>
          ),
        ];
      })}
    </tbody>
  );
}

/** Without the columns that are empty in all rows. */
function withContent<T>(columns: readonly Column<T>[], rows: readonly T[] | null): readonly Column<T>[] {
  return columns.filter(({ show, value }) => show !== undefined || rows?.some((row) => value(row) !== '') === true);
}

export function Table<T>(props: Props<T>): JSX.Element | null {
  const { name = '', title, rows, isSearchedByMaster = false, total, everSeen = 0, error = null, empty } = props;
  const { query } = usePageContext().route;
  const columns = useMemo(() => withContent(props.columns, rows), [props.columns, rows]);
  const at = (parameter: 'sort' | 'search' | 'page'): string => query.get(parameterOf(name, parameter)) ?? '';
  const search = at('search');
  const sort = at('sort');
  const found = useMemo(() => {
    return sorted(isSearchedByMaster ? (rows ?? []) : searched(rows ?? [], columns, search), columns, sort);
  }, [rows, columns, search, sort]);
  const shorten = useMemo(() => {
    return shortIdsAmong(columns.flatMap(({ id }) => (id === undefined ? [] : (rows ?? []).map(id))));
  }, [rows, columns]);
  const size = name === '' ? PAGE_ROWS : FEWER_ROWS;
  const pages = Math.max(1, Math.ceil(found.length / size));
  const page = Math.min(pages, Math.max(1, Number(at('page')) || 1)) - 1;
  const shown = found.slice(page * size, (page + 1) * size);
  const Heading = name === '' ? 'h1' : 'h2';
  // Once shown, the search field stays: until the next response a cleared search still has few rows.
  const isSearched = useRef(false);
  isSearched.current ||= search !== '' || (total ?? rows?.length ?? 0) >= SEARCHED_FROM;
  if (empty === undefined && rows?.length === 0) return null;
  const all = Math.max(total ?? 0, search === '' ? everSeen : 0);
  const nothing =
    rows === null ? (
      <Pending error={error} />
    ) : (
      <p class="soft">{search === '' ? empty : `No matches for “${search}”.`}</p>
    );
  return (
    <section class="table">
      <header>
        <Heading>
          {title} {rows === null ? null : <span class="soft">{count(total ?? found.length)}</span>}
        </Heading>
        {rows !== null && all > rows.length ? (
          <span class="soft">
            showing {count(rows.length)} of {count(all)}
          </span>
        ) : null}
        {pages > 1 ? <Pages page={page} of={pages} parameter={parameterOf(name, 'page')} /> : null}
        {isSearched.current ? <Search label={title} parameter={parameterOf(name, 'search')} /> : null}
      </header>
      {shown.length === 0 ? (
        nothing
      ) : (
        <div class="scroll">
          <table aria-label={title} role="table">
            <thead role="rowgroup">
              <tr role="row">
                {columns.map((column) => (
                  <Head key={column.title} column={column} sort={sort} parameter={parameterOf(name, 'sort')} />
                ))}
              </tr>
            </thead>
            <ShortIds.Provider value={shorten}>
              <Body {...props} columns={columns} rows={shown} />
            </ShortIds.Provider>
          </table>
        </div>
      )}
    </section>
  );
}
