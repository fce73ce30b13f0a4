/**
 * Serializes large views to JSON in chunks, so that the sender can pause between chunks. A list's membership is fixed
 * at the time of the call, but each item's state is read only when its chunk is produced.
 */

/** The JSON text of a list, in chunks, without the enclosing brackets. */
export type Pieces = Iterable<string>;

/** Serializes an object to JSON without the enclosing braces. */
export function printInside(view: object): string {
  return JSON.stringify(view).slice(1, -1);
}

/** Prints `view(item)` as JSON for each item, in one chunk per item. */
export function printViews<T>(items: readonly T[], view: (item: T) => object): Generator<string> {
  return printItems(items, (item) => JSON.stringify(view(item)));
}

/** Prints a comma-separated list, one chunk for each item. */
export function* printItems<T>(items: readonly T[], print: (item: T) => string): Generator<string> {
  let separator = '';
  for (const item of items) {
    yield separator + print(item);
    separator = ',';
  }
}

/** Prints a comma-separated list in which each item consists of several chunks. */
export function* printNested(items: readonly Pieces[]): Generator<string> {
  let separator = '';
  for (const item of items) {
    if (separator !== '') yield separator;
    yield* item;
    separator = ',';
  }
}

/** Prints each list as a JSON field, `"name":[…]`, with commas between the fields. */
export function* printFields(lists: Readonly<Record<string, Pieces>>): Generator<string> {
  let separator = '';
  for (const [name, pieces] of Object.entries(lists)) {
    yield `${separator}${JSON.stringify(name)}:[`;
    yield* pieces;
    yield ']';
    separator = ',';
  }
}

/**
 * Prints a JSON object in chunks. `head` returns its ordinary fields as JSON, such as `{"a":1}`; the lists are
 * appended.
 */
export function* printWithLists(head: () => string, lists: Readonly<Record<string, Pieces>>): Generator<string> {
  const before = head().slice(0, -1);
  yield before === '{' ? before : `${before},`;
  yield* printFields(lists);
  yield '}';
}
