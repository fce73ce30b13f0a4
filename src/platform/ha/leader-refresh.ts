/**
 * Reads the elected leader again after every change. There is one read at a time; changes during a read cause one more
 * read, however many there are. The leader elections of ZooKeeper and etcd share this.
 */
export class LeaderRefresh {
  private isReading = false;
  private isStale = false;
  private isStopped = false;

  /** `read` must handle its own errors. */
  constructor(private readonly read: () => Promise<void>) {}

  /** The leader may have changed. It is one function object, so that a ZooKeeper watch is not registered twice. */
  readonly trigger = (): void => {
    this.isStale = true;
    if (!this.isReading) void this.run();
  };

  stop(): void {
    this.isStopped = true;
  }

  private async run(): Promise<void> {
    this.isReading = true;
    while (this.isStale && !this.isStopped) {
      this.isStale = false;
      await this.read();
    }
    this.isReading = false;
  }
}
