/** The label of the tasks of a service; its value is the name of the job. Agents limit their logs and sandboxes. */
export const SERVICE_LABEL = 'mete.service';
