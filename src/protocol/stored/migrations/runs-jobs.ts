/** Until 0.7.0, stored data often marked a framework that runs jobs only by its name. */
import type { FrameworkInfo } from '../../messages/framework.js';

const JOBS_NAME = 'mete jobs';

/** Adds `runsJobs` to the stored description of a framework with this name. */
export function withRunsJobs<T extends Pick<FrameworkInfo, 'runsJobs'>>(framework: T, name: string): T {
  return framework.runsJobs === undefined && name === JOBS_NAME ? { ...framework, runsJobs: true } : framework;
}
