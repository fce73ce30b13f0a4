/** Parses YAML within limits, as base/parse-limits.ts does for JSON. Only processes with such files load the package. */
import { Composer, CST, type Document, Lexer, type ParseOptions, Parser, type SchemaOptions } from 'yaml';
import { type InputName, MAX_NESTING, tooDeep, tooMany } from '../../base/parse-limits.js';

/** The parser keeps an object for each token, also for comments and line ends. A line `key: value` has four. */
const MAX_TOKENS = 1_200_000;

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

/** At least one document; each lists its syntax errors. Throws the errors of `checkJsonLimits`. */
export function parseYamlDocuments(
  text: string,
  input: InputName,
  options: ParseOptions & SchemaOptions = {},
): Document.Parsed[] {
  checkTokens(text, input);

  // The library's check of keys takes quadratic time.
  const composer = new Composer({ ...options, uniqueKeys: false, logLevel: 'error' });
  return [...composer.compose(syntaxTrees(text, input), true, text.length)];
}

/** The value of a text with one document. Throws its first error. */
export function parseYaml(text: string, input: InputName): unknown {
  const [document, ...others] = parseYamlDocuments(text, input);
  const [error] = document!.errors;
  if (error !== undefined) throw error;
  if (others.length > 0) throw new Error('it has several YAML documents');

  return document!.toJS();
}
