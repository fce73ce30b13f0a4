/** For `node --require`: SIGUSR2 collects all garbage, so that the metrics of the heap show what is still in use. */
require('node:v8').setFlagsFromString('--expose-gc');
const collect = require('node:vm').runInNewContext('gc');

process.on('SIGUSR2', () => collect());
