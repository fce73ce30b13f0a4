/** All tasks of a gang are in one message, and each has the addresses of all. */
export const MAX_GANG_COUNT = 256;

/** `nice` is from -MAX_NICE to MAX_NICE, as in Slurm. */
export const MAX_NICE = 2_147_483_645;
