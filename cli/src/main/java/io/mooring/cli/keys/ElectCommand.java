package io.mooring.cli.keys;

import io.mooring.base.StartupException;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.UsageException;
import io.mooring.client.Election;
import io.mooring.client.Hold;
import io.mooring.client.Session;
import io.mooring.client.Watcher;
import io.mooring.member.bootstrap.RemoteCluster;
import java.io.PrintStream;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code mooring elect} command. */
@CommandLine.Command(
    name = "elect",
    exitCodeOnInvalidInput = UsageException.ETCDCTL_BAD_ARGUMENTS,
    description = {
      "Campaign in a leader election, or observe one.",
      "",
      "With PROPOSAL, waits until it is elected, prints its key and the proposal, and leads until"
          + " interrupted. Exits with 1 if it loses the leadership."
    })
public final class ElectCommand extends HoldCommand {

  @Parameters(
      index = "0",
      paramLabel = "NAME",
      description = "Election name, such as /elections/cron")
  private String name = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "PROPOSAL",
      description = "Value to announce as the leader, such as an address")
  private @Nullable String proposal;

  @Option(
      names = {"-l", "--listen"},
      order = 1,
      description = "Print the key and proposal of each leader instead of campaigning")
  private boolean listen;

  @Option(
      names = "--ttl",
      order = 2,
      paramLabel = "DURATION",
      description = "How long it takes to replace a leader that has crashed (default: 60s)")
  private @Nullable String ttl;

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    if (listen == (proposal != null)) {
      throw new UsageException(
          "elect requires either PROPOSAL to campaign or --listen to observe",
          UsageException.ETCDCTL_BAD_ARGUMENTS);
    }
    Election election = cluster.client().election(checkName(name));
    invocation.host().onTerminationSignal(interrupted::complete);
    Duration sessionTtl = OptionValues.duration("ttl", ttl == null ? "60s" : ttl);
    if (proposal == null) {
      if (ttl != null) {
        invocation.noteIgnored("--ttl", "--listen does not campaign");
      }
      return observe(cluster, election, invocation.out());
    }
    String value = OptionValues.bytes("PROPOSAL", proposal).toString();
    Session session = await(cluster, cluster.client().openSession(sessionTtl));
    Hold hold = await(cluster, election.withSession(session).campaign(value));
    return holdUntilInterrupted(cluster, hold, "elect: the leadership was lost", invocation);
  }

  private int observe(RemoteCluster cluster, Election election, PrintStream out) {
    // This read fails fast on a wrong endpoint, whereas the watch would keep retrying.
    var _ = await(cluster, election.leader());
    CompletableFuture<Void> failed = new CompletableFuture<>();
    try (Watcher watcher =
        election.observe(
            leader -> {
              leader.ifPresent(it -> KeyPrinter.print(it, isJsonOutput(), out));
              if (out.checkError()) {
                failed.completeExceptionally(
                    new StartupException("elect: cannot write to standard output"));
              }
            },
            failed::completeExceptionally)) {
      cluster.await(CompletableFuture.anyOf(failed, interrupted));
    }
    return 0;
  }
}
