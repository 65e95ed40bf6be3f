package io.mooring.testkit.internal.server;

import io.mooring.api.error.EtcdException;
import io.mooring.api.error.WireError;
import io.mooring.api.internalpb.Command;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;

/**
 * Changes the replicated state by proposing commands directly on the leader. These commands bypass
 * authorization, so they need no client and work regardless of the users and passwords that a test
 * has set.
 */
final class LeaderProposer {

  /** Well below the capacity of the leader's inbox. */
  private static final int BATCH_SIZE = 256;

  private final ClusterTopology members;
  private final MemberSlot leader;

  private LeaderProposer(ClusterTopology members, MemberSlot leader) {
    this.members = members;
    this.leader = leader;
  }

  /**
   * Makes a change, and waits until the majority has applied it.
   *
   * @param change retried from the beginning if the leader changes
   */
  static void run(ClusterTopology members, String what, Consumer<LeaderProposer> change) {
    members.await(
        what,
        () -> {
          MemberSlot leader = members.awaitCurrentLeader();
          try {
            change.accept(new LeaderProposer(members, leader));
          } catch (CompletionException e) {
            if (e.getCause() instanceof EtcdException) {
              return false;
            }
            throw e;
          }
          members.awaitApplied(leader.view().appliedIndex());
          return true;
        });
  }

  /** Returns the leader's state, which reflects every command proposed through this object. */
  View view() {
    return leader.view();
  }

  /**
   * Proposes commands in order, and waits for their outcomes.
   *
   * @param ignoredErrors errors to ignore, because they only mean that someone else made the change
   *     first
   */
  void propose(List<Command.Builder> commands, WireError... ignoredErrors) {
    for (int from = 0; from < commands.size(); from += BATCH_SIZE) {
      List<CompletableFuture<Outcome>> batch =
          commands.subList(from, Math.min(from + BATCH_SIZE, commands.size())).stream()
              .map(command -> leader.member().propose(command.setByMember(true).build()))
              .toList();
      members.await("a write", () -> batch.stream().allMatch(CompletableFuture::isDone));
      for (CompletableFuture<Outcome> outcome : batch) {
        WireError rejection = outcome.join().rejection();
        if (rejection != null && !List.of(ignoredErrors).contains(rejection)) {
          throw new IllegalStateException("the cluster rejected a write: " + rejection.text());
        }
      }
    }
  }
}
