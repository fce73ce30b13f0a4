/** The ids of the requests in which the instances of a job wait. Only this file knows their form. */

/** Instances wait apart from the others of their job if they must run `on` an agent, or should `not`. */
export function printRequestId(job: string, relation: 'on' | 'not', agentId: string): string {
  return `${job}/${relation}/${agentId}`;
}

/** The name of the job. It is also the id of the request for its other instances. */
export function jobOfRequest(id: string): string {
  const end = id.indexOf('/');
  return end < 0 ? id : id.slice(0, end);
}

/** The agent on which the instances of a request must run; null if there is none. */
export function agentOfRequest(id: string): string | null {
  const prefix = `${jobOfRequest(id)}/on/`;
  return id.startsWith(prefix) ? id.slice(prefix.length) : null;
}
