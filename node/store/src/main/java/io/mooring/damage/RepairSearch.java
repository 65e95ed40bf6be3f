package io.mooring.damage;

import io.mooring.api.internalpb.RepairRequest;
import io.mooring.api.internalpb.RepairRequest.Need;
import io.mooring.api.internalpb.RepairResponse;
import io.mooring.base.LogThrottle;
import io.mooring.base.StartupException;
import io.mooring.eventloop.Loop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeatedly asks the other members for the help that a corrupt member needs: a copy of the store,
 * or confirmation that they have a quorum. In each round, one member is asked to help, and the
 * others are only notified of the corruption. If that member cannot help, the next round asks the
 * next one. Confined to one event loop, unless a method says otherwise.
 */
public final class RepairSearch {

  private static final Logger LOG = LoggerFactory.getLogger(RepairSearch.class);

  /** RPCs to the other members. The futures complete on the event loop, within the timeout. */
  public interface RepairRpcs {
    /** Returns the IDs of the other members, as reported by any that respond. Never fails. */
    Future<List<Long>> fetchMemberIds(long timeoutNs);

    Future<RepairResponse> requestRepair(long memberId, RepairRequest request, long timeoutNs);
  }

  private final Loop loop;
  private final RepairRpcs rpcs;
  private final RepairRequest request;
  private final long intervalNs;
  private final Promise<Void> outcome;
  private final LogThrottle progressLogThrottle = new LogThrottle(TimeUnit.SECONDS.toNanos(10));

  private int helperIndex;
  private volatile String progress = "looking for the other members";

  /**
   * Creates a search.
   *
   * @param intervalNs the time between rounds, which is one election timeout
   */
  public RepairSearch(Loop loop, RepairRpcs rpcs, RepairRequest request, long intervalNs) {
    this.loop = loop;
    this.rpcs = rpcs;
    this.request = request;
    this.intervalNs = intervalNs;
    this.outcome = loop.promise();
  }

  /**
   * Starts the search. Any thread.
   *
   * @return completes once a quorum is confirmed or, if the request only reports that an operator
   *     is needed, after one round. A search for a store continues until {@link #stop}. Fails with
   *     a {@link StartupException} if the cluster has removed this member, or with a proof of
   *     corruption if the cluster's history conflicts with this member's
   */
  public Future<Void> start() {
    loop.execute(this::runRound);
    return outcome.future();
  }

  /** Stops the search. Any thread. */
  public void stop() {
    loop.execute(() -> outcome.tryFail("the search was stopped"));
  }

  /** Describes what the member is waiting for. Any thread. */
  public String progress() {
    return progress;
  }

  private void runRound() {
    if (outcome.future().isComplete()) {
      return;
    }
    rpcs.fetchMemberIds(timeoutNs())
        .compose(this::askAll)
        .onComplete(asked -> {
          if (request.getNeed() == Need.OPERATOR) {
            outcome.tryComplete();
          } else if (!outcome.future().isComplete()) {
            if (progressLogThrottle.tryAcquire(loop.nowNs())) {
              LOG.info("repair: {}", progress);
            }
            loop.timer(intervalNs, this::runRound);
          }
        });
  }

  private Future<?> askAll(List<Long> members) {
    if (members.isEmpty() || outcome.future().isComplete()) {
      progress = waitingMessage("no other member is responding");
      return Future.succeededFuture();
    }
    long helperId = members.get(Math.floorMod(helperIndex, members.size()));
    RepairRequest notice =
        request.getNeed() == Need.OPERATOR ? request : RepairRequest.getDefaultInstance();
    List<Future<RepairResponse>> responses = new ArrayList<>();
    for (long memberId : members) {
      responses.add(
          memberId == helperId
              ? askHelper(helperId)
              : rpcs.requestRepair(memberId, notice, timeoutNs()));
    }
    return Future.join(responses);
  }

  private Future<RepairResponse> askHelper(long helperId) {
    return rpcs.requestRepair(helperId, request, timeoutNs())
        .otherwise(
            RepairResponse.newBuilder().setFailureReason("it did not respond in time").build())
        .onSuccess(response -> onHelperResponse("member " + Long.toHexString(helperId), response));
  }

  private void onHelperResponse(String helper, RepairResponse response) {
    if (response.getRemoved()) {
      outcome.tryFail(
          new StartupException(
              "the member has been permanently removed from the cluster; empty its"
                  + " data directory"));
    } else if (response.getOtherHistory()) {
      outcome.tryFail(Corruption.contradictedAt(request.getCommitted().getIndex()).exception());
    } else if (!response.getFailureReason().isEmpty()) {
      helperIndex++;
      progress =
          waitingMessage(
              helper + " is not a usable source, because " + response.getFailureReason());
    } else if (request.getNeed() == Need.QUORUM) {
      outcome.tryComplete();
    } else {
      progress = "fetching the store of " + helper;
    }
  }

  private String waitingMessage(String reason) {
    String what =
        request.getNeed() == Need.QUORUM
            ? "the other members to elect a leader without this member"
            : "a healthy copy of the store";
    return "waiting for "
        + what
        + ": "
        + reason
        + ". If this persists, see docs/reference/damage.md";
  }

  private long timeoutNs() {
    return 3 * intervalNs;
  }
}
