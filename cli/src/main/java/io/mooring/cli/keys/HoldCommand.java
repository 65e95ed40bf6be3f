package io.mooring.cli.keys;

import io.mooring.base.StartupException;
import io.mooring.cli.command.ClientCommand;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.UsageException;
import io.mooring.client.Get;
import io.mooring.client.GetResult;
import io.mooring.client.Hold;
import io.mooring.member.bootstrap.RemoteCluster;
import java.util.concurrent.CompletableFuture;

/**
 * The steps that {@code lock} and {@code elect} share. Closing the client revokes the session, so
 * neither command leaves a key behind if it fails or is interrupted.
 */
abstract class HoldCommand extends ClientCommand {

  /** Completes with the name of the first termination signal. */
  final CompletableFuture<String> interrupted = new CompletableFuture<>();

  /** Validates the name of a lock or election. */
  static String checkName(String name) {
    if (name.isEmpty()) {
      throw UsageException.invalid("NAME is empty");
    }
    return OptionValues.bytes("NAME", name).toString();
  }

  /** Waits for a future, and fails if a signal arrives first. */
  final <T> T await(RemoteCluster cluster, CompletableFuture<T> future) {
    cluster.await(CompletableFuture.anyOf(future, interrupted));
    if (interrupted.isDone()) {
      throw interruptedBy(interrupted.join());
    }
    return cluster.await(future);
  }

  static StartupException interruptedBy(String signal) {
    return new StartupException("interrupted by SIG" + signal + " while waiting");
  }

  /** Reads the holder's key, and fails if it no longer exists. */
  final GetResult readHolderKey(RemoteCluster cluster, Hold hold) {
    return await(cluster, hold.execute(Get.key(hold.key())));
  }

  /**
   * Prints the holder's key, and releases the lock or leadership when a signal arrives.
   *
   * @param lostMessage the error message prefix if the lock or leadership is lost before a signal
   *     arrives
   */
  final int holdUntilInterrupted(
      RemoteCluster cluster, Hold hold, String lostMessage, Invocation invocation) {
    KeyPrinter.print(
        readHolderKey(cluster, hold).first().orElseThrow(), isJsonOutput(), invocation.out());
    cluster.await(CompletableFuture.anyOf(hold.ended(), interrupted));
    if (!hold.isHeld()) {
      throw new StartupException(
          lostMessage + ": its lease expired or was revoked, or its key was deleted");
    }
    hold.close();
    return 0;
  }
}
