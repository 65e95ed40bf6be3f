package io.mooring.bench.options;

import io.mooring.bench.target.Recipients;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Options for each target's cluster size, and for which members receive the requests. */
public final class TopologyOptions {

  @Mixin private final MemberOptions members = new MemberOptions();

  @Option(
      names = "--to",
      paramLabel = "MEMBERS",
      description =
          "Members to send requests to: leader, followers or all [all; leader with one client]")
  private @Nullable Recipients recipients;

  private final RunOptions run;
  private final ClientOptions clients;

  public TopologyOptions(RunOptions run, ClientOptions clients) {
    this.run = run;
    this.clients = clients;
  }

  public MemberOptions members() {
    return members;
  }

  /**
   * Returns the number of members per cluster. For an external cluster, this is the number of
   * {@code --endpoints}.
   */
  public int size() {
    return Math.max(members.count(), run.endpoints().size());
  }

  /**
   * Returns the members that receive the requests. A single client uses the leader by default: a
   * write through a follower takes longer, so the outcome of an election would otherwise decide
   * which of two clusters appears faster.
   */
  public Recipients recipients() {
    if (recipients != null) {
      return recipients;
    }
    return clients.count() == 1 && members.count() > 1 ? Recipients.LEADER : Recipients.ALL;
  }

  /** Returns a sentence for the report, with a leading space; empty for a single member. */
  public String describe() {
    return recipients().describe(size());
  }
}
