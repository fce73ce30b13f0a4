/** Examples come before rules: task-pages.ts knows each page, and a page on a task begins with a command and its output. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { projectFiles } from '../tidy/sources.js';
import {
  CASES,
  CASES_WITH_IMAGES,
  MEASURING_TUTORIALS,
  TESTED_ELSEWHERE,
  TUTORIALS,
  WITHOUT_TASK,
} from './task-pages.js';

const PLAYED = [...TUTORIALS, ...MEASURING_TUTORIALS, ...CASES, ...CASES_WITH_IMAGES];
const pages = new Map(
  projectFiles(/^docs\/(start|run|operate)\/.*\.md$/).map(({ path, text }) => [path.slice('docs/'.length), text]),
);

test('each page is listed in task-pages.ts', () => {
  const listed = new Set([...PLAYED, ...TESTED_ELSEWHERE, ...WITHOUT_TASK]);
  assert.deepEqual(
    [...pages.keys()].filter((path) => !listed.has(path)),
    [],
  );
});

test('the first example of a page on a task is a session with output', () => {
  for (const path of PLAYED) {
    const [, language, example = ''] = /^```(\w*)\n([^]*?)^```$/m.exec(pages.get(path)!) ?? [];
    assert.equal(language, 'console', path);
    assert.match(example, /^(?!\$ )./m, path);
  }
});
