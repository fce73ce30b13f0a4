/**
 * For tests that compare the whole environment of a child. Under `npm run coverage`, Node adds NODE_V8_COVERAGE to that
 * of every child. The coverage of this process is still recorded: Node has read the variable at its start.
 */
delete process.env['NODE_V8_COVERAGE'];
