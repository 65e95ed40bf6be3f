package io.mooring.member;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.WireError;
import io.mooring.api.internalpb.Command;
import io.mooring.base.StartupException;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Outcome;
import io.mooring.raft.Proposals;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes a member's name and client URLs. Like etcd, it retries until it succeeds, because the
 * quorum may be lost again at any moment. Confined to one event loop.
 */
final class AttributePublisher {

  private static final Logger LOG = LoggerFactory.getLogger(RunningMember.class);

  /**
   * Delay between attempts. A member that is still catching up rejects the proposal immediately,
   * and needs its CPU to catch up.
   */
  private static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(200);

  private final Loop loop;
  private final Proposals raft;
  private final Command command;
  private final Promise<Void> published = Promise.promise();

  private AttributePublisher(Loop loop, Proposals raft, Command command) {
    this.loop = loop;
    this.raft = raft;
    this.command = command;
  }

  /**
   * Starts proposing. Thread-safe. The future fails if Raft stops or the state machine rejects the
   * command.
   */
  static Future<Void> propose(Loop loop, Proposals raft, Command command) {
    AttributePublisher publisher = new AttributePublisher(loop, raft, command);
    loop.execute(publisher::attempt);
    return publisher.published.future();
  }

  private void attempt() {
    raft.propose(loop, command, Long.MAX_VALUE).onComplete(this::onApplied, this::onFailed);
  }

  private void onApplied(Outcome outcome) {
    WireError rejection = outcome.rejection();
    if (rejection == null) {
      published.complete();
    } else {
      published.fail(
          new StartupException("failed to publish member attributes: " + rejection.text()));
    }
  }

  private void onFailed(Throwable cause) {
    if (!(cause instanceof EtcdException rejected) || rejected.error() == EtcdError.STOPPED) {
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
