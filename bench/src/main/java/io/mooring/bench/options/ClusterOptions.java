package io.mooring.bench.options;

import io.mooring.bench.target.Recipients;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The members of each target, and which of them get the requests. */
public final class ClusterOptions {

  @Mixin private final MemberOptions members = new MemberOptions();

  @Option(
      names = "--to",
      paramLabel = "MEMBERS",
      description =
          "Members to send requests to: leader, followers or all [all; leader with one client]")
  private @Nullable Recipients recipients;

  private final RunOptions run;
  private final ClientOptions clients;

  public ClusterOptions(RunOptions run, ClientOptions clients) {
    this.run = run;
    this.clients = clients;
  }

  public MemberOptions members() {
    return members;
  }

  /** Returns the members of each cluster; of a running one, those that were named. */
  public int size() {
    return Math.max(members.count(), run.endpoints().size());
  }

  /**
   * Returns the members that get the requests. A single client uses the leader unless told
   * otherwise: a write through a follower takes longer, so the outcome of an election would decide
   * which of two clusters seems faster.
   */
  public Recipients recipients() {
    if (recipients != null) {
      return recipients;
    }
    return clients.count() == 1 && members.count() > 1 ? Recipients.LEADER : Recipients.ALL;
  }

  /** Returns a sentence for a report, with a blank before it; empty for a single member. */
  public String describe() {
    return recipients().describe(size());
  }
}
