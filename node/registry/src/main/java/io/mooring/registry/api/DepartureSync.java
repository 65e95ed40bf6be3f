package io.mooring.registry.api;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.Change;
import io.mooring.catalogue.DepartureCodec;
import io.mooring.catalogue.DepartureLog;
import io.mooring.catalogue.store.Requester;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;
import io.mooring.machine.auth.Access.Privilege;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.registry.leader.MemberSurvey;
import io.mooring.service.call.CallContext;
import io.mooring.service.inquiry.PeerQueries;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the other members' {@link DepartureLog}s into this member's.
 *
 * <p>A member pulls in the background while its log has a {@link DepartureLog.Gap}, which follows a
 * restart or a Raft snapshot. It also pulls when a user asks for the departures, which corrects the
 * times of deletes that it applied late. Each pull resumes where the previous pull from that member
 * ended, and concurrent requests share one pull. No leader is needed.
 */
public final class DepartureSync {

  private static final Logger LOG = LoggerFactory.getLogger(DepartureSync.class);

  private static final String TOPIC = "departures";

  /** Keeps the encoding of a page from delaying other work on the peer event loop. */
  private static final long MAX_PAGE_BYTES = 128 << 10;

  /** Long enough for a page on a slow link. */
  private static final long PAGE_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(30);

  private static final long MAX_WAIT_NS = TimeUnit.SECONDS.toNanos(2);
  private static final long GAP_CHECK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  private final Loop loop;
  private final MemberSurvey.Cluster cluster;
  private final Catalogue catalogue;

  /** Completes on the event loop once the saved departures are in the log. */
  private final Promise<Void> restored;

  private volatile List<String> unresponsive = List.of();

  // Confined to the event loop.
  private final Map<Long, Peer> peers = new HashMap<>();
  private Future<?> gapRound = Future.succeededFuture();

  /** The start of the latest gap. This member has all earlier departures. */
  private byte[] firstPosition = new byte[0];

  public DepartureSync(Loop loop, MemberSurvey.Cluster cluster, Catalogue catalogue) {
    this.loop = loop;
    this.cluster = cluster;
    this.catalogue = catalogue;
    this.restored = loop.promise();
  }

  /** Starts filling gaps. Call once, from any thread, after {@link Catalogue#restoreDepartures}. */
  public void start() {
    loop.execute(() ->
        catalogue
            .current(loop)
            .onComplete(loaded -> {
              fillGap();
              restored.complete();
              Periodic.of(loop, GAP_CHECK_INTERVAL_NS, this::fillGap).start();
            }));
  }

  /** Serves this member's departures to the other members, whose queries arrive on the loop. */
  public void addTo(PeerQueries peerQueries) {
    peerQueries.register(
        TOPIC, Privilege.ROOT, (context, query) -> whenCurrent().map(view -> page(query)));
  }

  private Future<?> whenCurrent() {
    // A disabled catalog restores nothing, and has nothing to wait for.
    return catalogue
        .current(loop)
        .compose(view -> view.loaded() ? restored.future() : Future.succeededFuture());
  }

  private JsonObject page(JsonObject query) {
    DepartureLog log = catalogue.departureLog();
    List<Change> page = log.pageFrom(query.getBinary("from"), MAX_PAGE_BYTES);
    JsonArray departures = new JsonArray();
    page.forEach(departure -> departures.add(DepartureCodec.encode(departure)));
    boolean hasMore = !page.isEmpty() && !log.pageFrom(positionAfter(page), 1).isEmpty();
    return JsonObject.of("departures", departures, "more", hasMore);
  }

  private static byte[] positionAfter(List<Change> page) {
    return KeyRange.successor(DepartureLog.positionOf(page.getLast()));
  }

  /** Returns the members that did not respond, if that has left a gap open. Thread-safe. */
  List<String> unresponsive() {
    return unresponsive;
  }

  /**
   * Waits for this member's saved departures, and then copies new ones from all other members. May
   * be called from any thread.
   *
   * @param caller the event loop on which the future completes
   * @return the names of the members whose departures did not arrive within two seconds; their
   *     pulls continue in the background. Never fails
   */
  Future<List<String>> pull(Loop caller) {
    Promise<List<String>> missing = caller.promise();
    loop.execute(() -> whenCurrent().onComplete(current -> pullWithTimeout(missing)));
    return missing.future();
  }

  private void pullWithTimeout(Promise<List<String>> missing) {
    Map<Member, Future<Void>> pulls = pullAll(restored.future());
    Runnable finish = () -> missing.tryComplete(unfinished(pulls));
    Loop.Timer timeout = loop.timer(MAX_WAIT_NS, finish);
    Future.join(List.copyOf(pulls.values()))
        .onComplete(done -> {
          timeout.cancel();
          finish.run();
        });
  }

  /** Pulls from all members if there is a gap. One member's departures are enough to close it. */
  private void fillGap() {
    DepartureLog.Gap gap = catalogue.departureLog().gap();
    if (gap == null || !gapRound.isComplete()) {
      return;
    }
    firstPosition = gap.start();
    // The catalog must first reload, which ends the gap. An earlier pull may not cover all of it.
    List<Future<?>> earlier = new ArrayList<>(List.of(catalogue.current(loop)));
    peers.values().forEach(peer -> earlier.add(peer.currentPull));
    Map<Member, Future<Void>> pulls = pullAll(Future.join(earlier).otherwiseEmpty());
    gapRound =
        Future.join(List.copyOf(pulls.values()))
            .andThen(done -> {
              boolean copied =
                  pulls.isEmpty() || pulls.values().stream().anyMatch(Future::succeeded);
              unresponsive = copied ? List.of() : unfinished(pulls);
              if (copied) {
                catalogue.departureLog().closeGap(gap);
              }
            });
  }

  /** Pulls from each other member once {@code ready} completes. */
  private Map<Member, Future<Void>> pullAll(Future<?> ready) {
    // A member has no name until it has started for the first time.
    List<Member> others =
        cluster.consensus().view().members().list().stream()
            .filter(member -> member.getID() != cluster.memberId() && !member.getName().isEmpty())
            .toList();
    peers.keySet().retainAll(others.stream().map(Member::getID).toList());
    Map<Member, Future<Void>> pulls = new LinkedHashMap<>();
    for (Member member : others) {
      Peer peer = peers.computeIfAbsent(member.getID(), Peer::new);
      pulls.put(member, ready.compose(done -> peer.pull()));
    }
    return pulls;
  }

  private static List<String> unfinished(Map<Member, Future<Void>> pulls) {
    return pulls.entrySet().stream()
        .filter(pull -> !pull.getValue().succeeded())
        .map(pull -> pull.getKey().getName())
        .toList();
  }

  private final class Peer {
    private final long memberId;
    private byte[] nextPosition = new byte[0];
    private Future<Void> currentPull = Future.succeededFuture();

    Peer(long memberId) {
      this.memberId = memberId;
    }

    Future<Void> pull() {
      if (cluster.links().connectedNs(memberId) < 0) {
        return Future.failedFuture("not connected");
      }
      if (currentPull.isComplete()) {
        if (Arrays.compareUnsigned(nextPosition, firstPosition) < 0) {
          nextPosition = firstPosition;
        }
        currentPull =
            fetchRemainingPages()
                .onFailure(cause -> LOG.debug("failed to copy a member's departures", cause));
      }
      return currentPull;
    }

    private Future<Void> fetchRemainingPages() {
      CallContext context = Requester.member(loop).withTimeout(PAGE_TIMEOUT_NS).context();
      JsonObject query = new JsonObject().put("from", nextPosition);
      return cluster
          .peerQueries()
          .get()
          .query(context, memberId, TOPIC, query)
          .compose(this::onPage);
    }

    private Future<Void> onPage(JsonObject page) {
      List<Change> departures =
          page.getJsonArray("departures").stream()
              .map(json -> DepartureCodec.decode((JsonObject) json))
              .toList();
      if (!departures.isEmpty()) {
        catalogue.addDepartures(departures);
        nextPosition = positionAfter(departures);
      }
      return page.getBoolean("more") ? fetchRemainingPages() : Future.succeededFuture();
    }
  }
}
