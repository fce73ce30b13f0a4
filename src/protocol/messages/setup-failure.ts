/**
 * How a command reports that it could not be set up, such as for a missing working directory: the shell that precedes
 * it writes the reason to a file in the sandbox, and exits with a fixed code.
 */
export const SETUP_FILE = '.mete-setup';
export const SETUP_EXIT_CODE = 125;
