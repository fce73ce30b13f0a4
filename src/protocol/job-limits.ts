/** All tasks of a gang are in one message, and each has the addresses of all. */
export const MAX_GANG_COUNT = 256;
