package io.mooring.admission;

import io.mooring.api.internalpb.Command;
import io.mooring.base.Budget.Priority;
import io.mooring.eventloop.Loop;
import io.mooring.machine.CommandFootprint;
import io.mooring.machine.Outcome;
import io.mooring.raft.ClientWrite;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A command in admission, and everything that it has taken: quota, transaction memory and disk
 * space. All of that is released together when the command ends, however it ends. Confined to its
 * loop.
 */
class Permit {

  final Loop loop;
  final Command command;
  final CommandFootprint footprint;
  final long deadlineNs;

  /** Null for a command issued by the member itself. */
  final @Nullable ClientWrite write;

  final Priority priority;

  /** Null until something is taken, which most commands never do. */
  private @Nullable List<Runnable> releases;

  Permit(
      Loop loop, Command command, long deadlineNs, @Nullable ClientWrite write, Priority priority) {
    this.loop = loop;
    this.command = command;
    this.footprint = CommandFootprint.of(command);
    this.deadlineNs = deadlineNs;
    this.write = write;
    this.priority = priority;
  }

  /**
   * Adds something that the command has just taken, and continues.
   *
   * @param rest the remaining steps, which include the proposal
   */
  final Future<Outcome> holding(Runnable release, Supplier<Future<Outcome>> rest) {
    if (releases != null) {
      releases.add(release);
      return rest.get();
    }
    List<Runnable> all = new ArrayList<>(2);
    all.add(release);
    releases = all;
    try {
      return rest.get().andThen(_ -> all.forEach(Runnable::run));
    } catch (RuntimeException | Error e) {
      all.forEach(Runnable::run);
      return Future.failedFuture(e);
    }
  }
}
