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
 * Changes the replicated state from inside the leader. Such commands need no permission, so they
 * work whatever users and passwords a test has set, and no client is needed.
 */
final class Proposals {

  /** Well below what the leader's inbox takes. */
  private static final int BATCH = 256;

  private final Members members;
  private final MemberSlot leader;

  private Proposals(Members members, MemberSlot leader) {
    this.members = members;
    this.leader = leader;
  }

  /**
   * Makes a change, and waits until the majority has applied it.
   *
   * @param change is repeated from its beginning if the leader changes meanwhile
   */
  static void run(Members members, String what, Consumer<Proposals> change) {
    members.await(
        what,
        () -> {
          MemberSlot leader = members.awaitCurrentLeader();
          try {
            change.accept(new Proposals(members, leader));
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

  /** The leader's state, which includes every command that was proposed here. */
  View view() {
    return leader.view();
  }

  /**
   * Proposes commands in their order, and waits for their outcomes.
   *
   * @param harmless refusals that only say that somebody else was faster
   */
  void propose(List<Command.Builder> commands, WireError... harmless) {
    for (int from = 0; from < commands.size(); from += BATCH) {
      List<CompletableFuture<Outcome>> batch =
          commands.subList(from, Math.min(from + BATCH, commands.size())).stream()
              .map(command -> leader.member().propose(command.setByMember(true).build()))
              .toList();
      members.await("a write", () -> batch.stream().allMatch(CompletableFuture::isDone));
      for (CompletableFuture<Outcome> outcome : batch) {
        WireError refusal = outcome.join().refusal();
        if (refusal != null && !List.of(harmless).contains(refusal)) {
          throw new IllegalStateException("the cluster rejected a write: " + refusal.text());
        }
      }
    }
  }
}
