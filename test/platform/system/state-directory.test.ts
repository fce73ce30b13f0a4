/** The directory for lasting data of a user. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stateDirectory } from '../../../src/platform/system/state-directory.js';

test(
  'a uid without an account and a home is told to set --work-dir',
  { skip: process.getuid?.() !== 0 && 'only root may switch users' },
  (t) => {
    const { HOME: home } = process.env;
    t.after(() => {
      process.seteuid!(0);
      if (home !== undefined) process.env['HOME'] = home;
    });
    t.mock.method(process as { getuid: () => number }, 'getuid', () => 43_210);
    delete process.env['HOME'];
    process.seteuid!(43_210);

    assert.throws(() => stateDirectory({}), /INVALID_ARGUMENT.*--work-dir/);
    assert.equal(stateDirectory({ XDG_STATE_HOME: '/state' }), '/state/mete');
  },
);
