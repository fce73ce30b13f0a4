/** Replacements for messages that exceed the limits of the receiver. */
import type { Message } from './messages.js';
import { shortMessage, type TaskStatus } from './task.js';

/**
 * Shortens a message to its essential parts: a status without data, with a note about it; an agent that reregisters,
 * without the texts of task statuses; completed tasks without labels. Null for other messages.
 */
export function shortenMessage(message: Message): Message | null {
  switch (message.type) {
    case 'UPDATE':
    case 'EXECUTOR_UPDATE':
      return { ...message, status: withoutData(message.status) };
    case 'STATUS_UPDATE':
      return { ...message, update: { ...message.update, status: withoutData(message.update.status) } };
    case 'REREGISTER_AGENT': {
      const { completedFrameworks: _completed, tasks = [], ...call } = message;
      return { ...call, tasks: tasks.map((task) => ({ ...task, statuses: task.statuses?.map(withoutText) ?? [] })) };
    }
    case 'COMPLETED_TASKS':
      return { ...message, tasks: message.tasks.map(({ labels: _labels, ...task }) => task) };
    default:
      return null;
  }
}

function withoutText({ message: _message, data: _data, ...status }: TaskStatus): TaskStatus {
  return status;
}

function withoutData({ data, ...status }: TaskStatus): TaskStatus {
  const note = `data of ${data?.length ?? 0} bytes was omitted: it exceeds the limit of the receiver`;
  const message = status.message === undefined ? note : `${status.message} (${note})`;
  return { ...status, message: shortMessage(message) };
}

/** The longest text or byte array in a value, for messages: `task.data has 45000000 bytes`. */
export function longestPart(value: unknown, path: string): string {
  let longest = { length: -1, text: '' };
  const look = (part: unknown, at: string): void => {
    if (typeof part === 'string' || part instanceof Uint8Array) {
      const unit = typeof part === 'string' ? 'characters' : 'bytes';
      if (part.length > longest.length) longest = { length: part.length, text: `${at} has ${part.length} ${unit}` };
    } else if (Array.isArray(part)) part.forEach((item, i) => look(item, `${at}[${i}]`));
    else if (typeof part === 'object' && part !== null) {
      for (const [name, inner] of Object.entries(part)) look(inner, `${at}.${name}`);
    }
  };
  look(value, path);
  return longest.text;
}
