/** How the code that the command line and the web UI share reads from the master. */

/** Requests the JSON at a path such as `/jobs`. It throws the errors of its client, which shared code passes on. */
export type ReadMaster = (path: string) => Promise<unknown>;
