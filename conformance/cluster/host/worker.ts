/**
 * A process that runs the actors which the directory lists for it: a storage node or an instance.
 *
 * @module
 */
import type { ActorReport, Directory, Heartbeat, KnownProcess } from "../directory.ts";
import type { Endpoint, Service } from "../net/network.ts";
import { Host } from "./host.ts";

/** How often a process reports to the control plane. Unit: milliseconds. */
const REPORT_MS = 250;

/** The directory, and the control plane's logical time. */
export interface DirectoryUpdate {
  readonly time: number;
  /** Absent if the receiver has the latest. */
  readonly directory?: Directory;
}

/** A host that follows the directory, and reports to the control plane. */
export abstract class Worker extends Host {
  #member: KnownProcess | undefined;

  /** Starts the actors that the directory lists for this process, and stops the others. */
  protected abstract followDirectory(): void;

  protected abstract reportActors(): ActorReport[];

  /** Begins to listen and to report. */
  protected async join(
    member: Omit<KnownProcess, "endpoint">,
    service: Service = {},
  ): Promise<void> {
    const updateDirectory = (news: DirectoryUpdate) => {
      if (this.#read(news)) this.report();
    };
    const endpoint: Endpoint = await this.listen({ ...service, updateDirectory });
    this.#member = { ...member, endpoint };
    this.clock.every(REPORT_MS, () => this.report());
    this.report();
  }

  /** Reports at once. A report that is lost needs no repeat, because the next one follows. */
  protected report(): void {
    this.options.platform.detach(this.#report());
  }

  async #report(): Promise<void> {
    const { name, directory: { version } } = this;
    this.flush();
    const report: Heartbeat = { ...this.#member!, name, version, actors: this.reportActors() };
    const news = await this.network.call<DirectoryUpdate>(this.options.control, "report", report)
      .catch(
        () => undefined,
      );
    if (news === undefined) return;
    if (this.#read(news)) await this.#report();
  }

  /** Returns whether an update has a newer directory. */
  #read({ time, directory }: DirectoryUpdate): boolean {
    this.trace.observe(time);
    if (directory === undefined || directory.version <= this.directory.version) return false;
    this.directory = directory;
    this.followDirectory();
    return true;
  }
}
