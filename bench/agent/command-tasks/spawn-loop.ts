/** A program that only starts processes, for comparison. */

/** Python: `posix_spawn` in a loop. Arguments: the number of commands, and how many run at a time. */
export const SPAWN_LOOP = `
import os, sys
count, most = int(sys.argv[1]), int(sys.argv[2])
started = running = failed = 0
while started < count or running > 0:
    if started < count and running < most:
        os.posix_spawn('/bin/sh', ['sh', '-c', 'true'], os.environ)
        started, running = started + 1, running + 1
    else:
        failed += os.wait()[1] != 0
        running -= 1
sys.exit(failed != 0)
`;
