/** The settings that `mete master` gives its core and allocator when it gets no flags. */
import { allocatorOptions } from '../../src/daemon/allocator-options.js';
import { coreOptions } from '../../src/daemon/master.js';
import { loadConfig } from '../../src/daemon/settings/config.js';
import { MASTER_SETTINGS } from '../../src/daemon/settings/master-settings.js';

const config = loadConfig(MASTER_SETTINGS, {}, {}, undefined);

export const REAL_SETTINGS = { ...coreOptions(config), allocator: allocatorOptions(config) };
