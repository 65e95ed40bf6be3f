package io.mooring.cli.keys;

import io.mooring.base.StartupException;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.UsageException;
import io.mooring.client.DistributedLock;
import io.mooring.client.Hold;
import io.mooring.client.Session;
import io.mooring.member.bootstrap.RemoteCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code mooring lock} command. */
@CommandLine.Command(
    name = "lock",
    exitCodeOnInvalidInput = UsageException.ETCDCTL_BAD_ARGUMENTS,
    description = {
      "Acquire a lock, and hold it while a command runs or until interrupted.",
      "",
      "  mooring lock /locks/backup -- ./backup.sh --full",
      "",
      "COMMAND receives the fencing token in MOORING_LOCK_TOKEN, and etcdctl's ETCD_LOCK_KEY and"
          + " ETCD_LOCK_REV. Signals are forwarded to it, and its exit code is returned. If the"
          + " lock is lost, or is about to expire, COMMAND and its child processes are stopped and"
          + " the exit code is 1.",
      "",
      "Without COMMAND, prints the lock's key once the lock is acquired."
    })
public final class LockCommand extends HoldCommand {

  @Parameters(index = "0", paramLabel = "NAME", description = "Lock name, such as /locks/backup")
  private String name = "";

  @Parameters(
      index = "1..*",
      paramLabel = "COMMAND",
      description = "Program to run and its arguments; put -- before it if it has options")
  private List<String> command = new ArrayList<>();

  @Option(
      names = "--ttl",
      order = 1,
      paramLabel = "DURATION",
      description = "How long the lock outlives a holder that stops renewing it (default: 10s)")
  private String ttl = "10";

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    DistributedLock lock = cluster.client().lock(checkName(name));
    Duration sessionTtl = OptionValues.duration("ttl", ttl);
    if (command.stream().anyMatch(word -> word.contains("\ufffd"))) {
      throw UsageException.invalid("COMMAND is not valid text in this locale's encoding");
    }
    if (isJsonOutput() && !command.isEmpty()) {
      invocation.noteIgnored("--write-out json", "standard output belongs to COMMAND");
    }
    LockSupervisor supervisor = new LockSupervisor(invocation.host().isStdinTerminal());
    invocation
        .host()
        .onTerminationSignal(
            signal -> {
              supervisor.forward(signal);
              interrupted.complete(signal);
            });
    Session session = await(cluster, cluster.client().openSession(sessionTtl));
    Hold hold = await(cluster, lock.withSession(session).acquire());
    if (command.isEmpty()) {
      return holdUntilInterrupted(cluster, hold, "lock: the lock was lost", invocation);
    }
    int exitCode =
        supervisor.supervise(start(hold, readHolderKey(cluster, hold).revision()), session, hold);
    hold.close();
    return exitCode;
  }

  /**
   * Starts the command.
   *
   * @param revision the store revision after the lock was acquired. Like etcdctl, we pass this
   *     rather than the token in {@code ETCD_LOCK_REV}, so the value keeps increasing even if some
   *     holders use etcdctl.
   */
  private Process start(Hold hold, long revision) {
    ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
    Map<String, String> environment = builder.environment();
    restoreLocale(environment);
    environment.put("MOORING_LOCK_TOKEN", Long.toString(hold.token()));
    environment.put("ETCD_LOCK_KEY", hold.key());
    environment.put("ETCD_LOCK_REV", Long.toString(revision));
    try {
      return builder.start();
    } catch (IOException e) {
      throw new StartupException("lock: " + e.getMessage());
    }
  }

  /** Undoes the launcher's switch to a UTF-8 locale, which would change how tools treat bytes. */
  private static void restoreLocale(Map<String, String> environment) {
    String assignment = System.getProperty("mooring.callerLocale", "");
    int equals = assignment.indexOf('=');
    if (equals > 0) {
      String value = assignment.substring(equals + 1);
      environment.compute(
          assignment.substring(0, equals), (name, old) -> value.isEmpty() ? null : value);
    }
  }
}
