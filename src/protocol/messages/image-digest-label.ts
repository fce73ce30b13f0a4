/** In the first TASK_RUNNING of a task whose image has the tag `latest`: the digest that the tag stood for. */
export const IMAGE_DIGEST_LABEL = 'mete.image-digest';
