/** Parses YAML within limits, as base/parse-limits.ts does for JSON. Only processes with such files load the package. */
import {
  Composer,
  CST,
  type Document,
  type ErrorCode,
  Lexer,
  type ParseOptions,
  Parser,
  type SchemaOptions,
  YAMLParseError,
} from 'yaml';
import { type InputName, MAX_NESTING, tooDeep, tooMany } from '../../base/parse-limits.js';

/** The parser keeps an object for each token, also for comments and line ends. A line `key: value` has four. */
const MAX_TOKENS = 1_200_000;

/** The parser reads a whole document before it finds errors, so the beginning of a long text is tried first. */
const BEGINNING_LENGTH = 65_536;
/** Cutting valid YAML causes an error for each open bracket, and a few in the last value. */
const ERRORS_OF_CUT = MAX_NESTING + 10;

function checkTokens(text: string, input: InputName): void {
  if (text.length <= MAX_TOKENS) return;

  let tokens = 0;
  for (const token of new Lexer().lex(text)) {
    if (token !== CST.SCALAR && !token.startsWith(' ')) tokens++;
    if (tokens > MAX_TOKENS) throw tooMany(input, MAX_TOKENS, 'tokens of YAML (keys, values, marks and line ends)');
  }
}

/** Ends at the first stray token, since each of them would become an Error with a stack trace. */
function* syntaxTrees(text: string, input: InputName): Generator<CST.Token> {
  const parser = new Parser();

  for (const token of new Lexer().lex(text)) {
    for (const tree of parser.next(token)) {
      yield tree;
      if (tree.type === 'error') return;
    }
    const { stack } = parser;
    if (stack.length > MAX_NESTING && stack.filter(CST.isCollection).length > MAX_NESTING) throw tooDeep(input);
  }
  yield* parser.end();
}

export interface YamlOptions extends ParseOptions, SchemaOptions {
  /** Warnings, such as an unknown tag, count as errors. */
  readonly rejectsWarnings?: boolean;
}

type ErrorPlace = number | readonly [number, ...number[]] | { readonly offset: number };

/**
 * A composer that throws its first error once it has more than `tolerated`.
 *
 * The library would collect an Error with a stack trace for each fault, and has no option against that. So its handler
 * is replaced.
 */
function composerOf({ rejectsWarnings = false, ...options }: YamlOptions, tolerated: number): Composer {
  let first: YAMLParseError | undefined;
  let errors = 0;

  const onError = (place: ErrorPlace, code: ErrorCode, message: string, isWarning = false): void => {
    if (isWarning && !rejectsWarnings) return;

    const offset = typeof place === 'number' ? place : 'offset' in place ? place.offset : place[0];
    first ??= new YAMLParseError([offset, offset + 1], code, message);
    if (++errors > tolerated) throw first;
  };

  // The library's check of keys takes quadratic time.
  const composer = new Composer({ ...options, uniqueKeys: false, logLevel: 'error' });
  Object.assign(composer, { onError });
  return composer;
}

/** At least one document. Throws the first YAMLParseError, and the errors of `checkJsonLimits`. */
export function parseYamlDocuments(text: string, input: InputName, options: YamlOptions = {}): Document.Parsed[] {
  if (text.length > BEGINNING_LENGTH) {
    Array.from(composerOf(options, ERRORS_OF_CUT).compose(syntaxTrees(text.slice(0, BEGINNING_LENGTH), input)));
  }
  checkTokens(text, input);

  return Array.from(composerOf(options, 0).compose(syntaxTrees(text, input), true, text.length), (document) => {
    // Stray tokens do not reach the handler.
    const [error] = document.errors;
    if (error !== undefined) throw error;
    return document;
  });
}

/** The value of a text with one document. Throws its first error. */
export function parseYaml(text: string, input: InputName): unknown {
  const [document, ...others] = parseYamlDocuments(text, input);
  if (others.length > 0) throw new Error('it has several YAML documents');

  return document!.toJS();
}
