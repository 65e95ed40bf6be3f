package io.mooring.cli.keys;

import io.mooring.api.os.ProcessTree;
import io.mooring.base.StartupException;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.UsageException;
import io.mooring.client.DistributedLock;
import io.mooring.client.Hold;
import io.mooring.client.Session;
import io.mooring.member.bootstrap.RemoteCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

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
      "Without COMMAND, prints the lock's key once the lock is acquired. With --no-wait or --wait,"
          + " exits with 75 if the lock is not acquired."
    })
public final class LockCommand extends HoldCommand {

  /** The exit code if another client holds the lock: EX_TEMPFAIL in sysexits.h. */
  private static final int BUSY = 75;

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

  @Option(names = "--no-wait", order = 2, description = "Exit with 75 if the lock is held")
  private boolean noWait;

  @Option(
      names = "--wait",
      order = 3,
      paramLabel = "DURATION",
      description = "Exit with 75 if the lock is still held after this time (default: no limit)")
  private @Nullable String wait;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    DistributedLock lock = cluster.client().lock(checkName(name));
    Duration sessionTtl = OptionValues.duration("ttl", ttl);
    Duration maxWait = maxWait();
    if (isJsonOutput() && !command.isEmpty()) {
      invocation.noteIgnored("--write-out json", "standard output belongs to COMMAND");
    }
    LockSupervisor supervisor = new LockSupervisor(invocation.err());
    try (LockedJob job = openJob(invocation, supervisor)) {
      Session session = await(cluster, cluster.client().openSession(sessionTtl));
      lock = lock.withSession(session);
      Hold hold =
          maxWait == null
              ? await(cluster, lock.acquire())
              : await(cluster, lock.tryAcquire(maxWait)).orElse(null);
      if (hold == null) {
        // Silent in a crontab, where any output is sent by mail.
        if (invocation.host().isStdinTerminal()) {
          invocation.printError("lock: another client holds the lock");
        }
        return BUSY;
      }
      if (command.isEmpty()) {
        return holdUntilInterrupted(cluster, hold, "lock: the lock was lost", invocation);
      }
      // Like etcdctl, we pass the store revision rather than the token in ETCD_LOCK_REV, so that
      // the value keeps increasing even if some holders use etcdctl.
      Map<String, String> variables =
          Map.of(
              "MOORING_LOCK_TOKEN",
              Long.toString(hold.token()),
              LockedJob.KEY_VARIABLE,
              hold.key(),
              "ETCD_LOCK_REV",
              Long.toString(readHolderKey(cluster, hold).revision()));
      int exitCode = supervisor.supervise(job, job.start(command, variables), session, hold);
      hold.close();
      return exitCode;
    }
  }

  /** Returns how long to wait for the lock, or null if there is no limit. */
  private @Nullable Duration maxWait() {
    if (wait == null) {
      return noWait ? Duration.ZERO : null;
    }
    if (noWait) {
      throw UsageException.invalid("--no-wait and --wait are mutually exclusive");
    }
    return OptionValues.duration("wait", wait);
  }

  private LockedJob openJob(Invocation invocation, LockSupervisor supervisor) {
    String directory = invocation.environment().get(LauncherJob.DIRECTORY_VARIABLE);
    List<String> words = spec.root().commandLine().getParseResult().originalArgs();
    boolean trailing = words.subList(words.size() - command.size(), words.size()).equals(command);
    if ((directory == null || !trailing)
        && command.stream().anyMatch(word -> word.contains("\ufffd"))) {
      throw UsageException.invalid("COMMAND is not valid text in this locale's encoding");
    }
    LockedJob.SignalListener listener =
        (signal, forward) -> {
          supervisor.onSignal(signal, forward);
          interrupted.complete(signal);
        };
    if (directory != null) {
      return LauncherJob.open(Path.of(directory), trailing ? command.size() : 0, listener);
    }
    // On a terminal, Ctrl-C reaches the command directly.
    boolean onTerminal = invocation.host().isStdinTerminal();
    invocation
        .host()
        .onTerminationSignal(
            signal -> listener.onSignal(signal, !(onTerminal && signal.equals("INT"))));
    return LockCommand::startChild;
  }

  /** Starts the command as a child of the JVM, which is the only way without the launcher. */
  private static CompletableFuture<LockedJob.Started> startChild(
      List<String> command, Map<String, String> variables) {
    ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
    builder.environment().putAll(variables);
    try {
      Process child = builder.start();
      String marker = LockedJob.KEY_VARIABLE + "=" + variables.get(LockedJob.KEY_VARIABLE);
      return CompletableFuture.completedFuture(
          new LockedJob.Started(
              new ProcessTree(child.toHandle(), marker),
              child.onExit().thenApply(Process::exitValue)));
    } catch (IOException e) {
      throw new StartupException("lock: " + e.getMessage());
    }
  }
}
