/** The part of two packages that the examples use. scripts/lib/example-project.mjs installs the packages. */
declare module 'express' {
  export interface Request {
    readonly params: Readonly<Record<string, string>>;
    readonly body: Buffer;
    get(header: string): string | undefined;
  }
  export interface Response {
    on(event: 'close', listener: () => void): this;
    status(code: number): this;
    send(body: string | Buffer): this;
  }
  export type Handler = (request: Request, response: Response) => Promise<void>;
  export interface Application {
    get(path: string, handler: Handler): void;
    post(path: string, ...handlers: Handler[]): void;
    listen(
      port: number,
      host: string,
      listens: () => void,
    ): {
      address(): { readonly port: number };
      close(closed: () => void): void;
    };
  }
  const express: { (): Application; raw(options: object): Handler };
  export default express;
}

declare module 'bullmq' {
  interface Job {
    readonly data: { readonly tenant: string; readonly photo: string };
    waitUntilFinished(events: QueueEvents): Promise<string>;
  }
  export class Queue {
    constructor(queue: string, options: object);
    setMaxListeners(most: number): this;
    add(name: string, data: object, options?: object): Promise<Job>;
    close(): Promise<void>;
  }
  export class QueueEvents {
    constructor(queue: string, options: object);
    waitUntilReady(): Promise<unknown>;
    close(): Promise<void>;
  }
  export class Worker {
    constructor(queue: string, run: (job: Job) => Promise<unknown>, options: object);
    close(): Promise<void>;
  }
}
