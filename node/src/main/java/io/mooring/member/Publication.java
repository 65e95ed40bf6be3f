package io.mooring.member;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.WireError;
import io.mooring.api.internalpb.Command;
import io.mooring.base.StartException;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Outcome;
import io.mooring.raft.Proposals;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes a member's name and client URLs. Like etcd it repeats this until it succeeds: the quorum
 * may be lost again at any moment. Confined to its loop.
 */
final class Publication {

  private static final Logger LOG = LoggerFactory.getLogger(RunningMember.class);

  /** A member that still catches up refuses at once, and needs its processors for that. */
  private static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(200);

  private final Loop loop;
  private final Proposals raft;
  private final Command command;
  private final Promise<Void> published = Promise.promise();

  private Publication(Loop loop, Proposals raft, Command command) {
    this.loop = loop;
    this.raft = raft;
    this.command = command;
  }

  /** Begins, from any thread. Fails if Raft stops, or the state machine refuses the command. */
  static Future<Void> propose(Loop loop, Proposals raft, Command command) {
    Publication publication = new Publication(loop, raft, command);
    loop.execute(publication::attempt);
    return publication.published.future();
  }

  private void attempt() {
    raft.propose(loop, command, Long.MAX_VALUE).onComplete(this::applied, this::failed);
  }

  private void applied(Outcome outcome) {
    WireError refusal = outcome.refusal();
    if (refusal == null) {
      published.complete();
    } else {
      published.fail(new StartException("failed to publish member attributes: " + refusal.text()));
    }
  }

  private void failed(Throwable cause) {
    if (!(cause instanceof EtcdException refused) || refused.error() == EtcdError.STOPPED) {
      published.fail(cause);
      return;
    }
    LOG.warn("failed to publish this member's name and client URLs: {}", cause.getMessage());
    loop.timer(
        RETRY_NS,
        () -> {
          LOG.info("retrying to publish this member's name and client URLs");
          attempt();
        });
  }
}
