package io.mooring.registry.api;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.Change;
import io.mooring.catalogue.DepartureCodec;
import io.mooring.catalogue.DepartureLog;
import io.mooring.catalogue.store.Requester;
import io.mooring.eventloop.Loop;
import io.mooring.machine.auth.Access.Privilege;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.registry.leader.MemberSurvey;
import io.mooring.service.inquiry.PeerQueries;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the other members' {@link DepartureLog}s into this member's.
 *
 * <p>A member pulls once before it opens its client ports, so departures survive a rolling restart.
 * It also pulls before it serves each list of changes, which fills any gap that a Raft snapshot has
 * left and corrects the times of deletes that it applied late. Each pull resumes where the previous
 * pull from that member ended, and concurrent requests share one pull. No leader is needed.
 */
public final class DepartureSync {

  private static final Logger LOG = LoggerFactory.getLogger(DepartureSync.class);

  private static final String TOPIC = "departures";

  /** Keeps the encoding of a page from delaying other work on the peer event loop. */
  private static final long MAX_PAGE_BYTES = 128 << 10;

  private final Loop loop;
  private final MemberSurvey.Cluster cluster;
  private final Catalogue catalogue;

  /** Confined to the event loop. */
  private final Map<Long, Peer> peers = new HashMap<>();

  public DepartureSync(Loop loop, MemberSurvey.Cluster cluster, Catalogue catalogue) {
    this.loop = loop;
    this.cluster = cluster;
    this.catalogue = catalogue;
  }

  /** Serves this member's departures to the other members. */
  public void addTo(PeerQueries peerQueries) {
    peerQueries.register(
        TOPIC,
        Privilege.ROOT,
        (context, query) -> catalogue.current(context.loop()).map(view -> page(query)));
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
    return KeyRange.successor(DepartureLog.positionOf(page.get(page.size() - 1)));
  }

  /**
   * Copies new departures from all other members. May be called from any thread.
   *
   * @param caller the event loop on which the future completes
   * @return the names of the members that did not respond; never fails
   */
  public Future<List<String>> pull(Loop caller) {
    return pull(caller, Peer::pull);
  }

  /**
   * Like {@link #pull(Loop)}, but waits only for the members that have not responded since the
   * catalog last reloaded. This member has applied every delete since that reload itself, so a
   * member that has responded once need not delay the caller again.
   */
  Future<List<String>> pullMissed(Loop caller) {
    return pull(caller, Peer::pullMissed);
  }

  private Future<List<String>> pull(Loop caller, Function<Peer, Future<Void>> pull) {
    Promise<List<String>> unresponsive = caller.promise();
    loop.execute(() -> pullAll(pull).onComplete(unresponsive));
    return unresponsive.future();
  }

  private Future<List<String>> pullAll(Function<Peer, Future<Void>> pull) {
    // A member has no name until it has started for the first time.
    List<Member> others =
        cluster.consensus().view().members().list().stream()
            .filter(member -> member.getID() != cluster.memberId() && !member.getName().isEmpty())
            .toList();
    peers.keySet().retainAll(others.stream().map(Member::getID).toList());
    List<Future<String>> failures =
        others.stream()
            .map(
                member ->
                    pull.apply(peers.computeIfAbsent(member.getID(), Peer::new))
                        .map("")
                        .otherwise(member.getName()))
            .toList();
    return Future.all(failures)
        .map(
            done -> failures.stream().map(Future::result).filter(name -> !name.isEmpty()).toList());
  }

  private final class Peer {
    private final long memberId;
    private byte[] nextPosition = new byte[0];
    private Future<Void> currentPull = Future.succeededFuture();

    /** The catalog's reload count when the last successful pull started. */
    private long reloadCountAtLastPull = -1;

    Peer(long memberId) {
      this.memberId = memberId;
    }

    Future<Void> pull() {
      if (cluster.links().connectedNs(memberId) < 0) {
        return Future.failedFuture("not connected");
      }
      if (currentPull.isComplete()) {
        long reloads = catalogue.reloads();
        currentPull =
            fetchRemainingPages()
                .onSuccess(done -> reloadCountAtLastPull = reloads)
                .onFailure(cause -> LOG.debug("failed to copy a member's departures", cause));
      }
      return currentPull;
    }

    Future<Void> pullMissed() {
      Future<Void> pulled = pull();
      return reloadCountAtLastPull == catalogue.reloads() ? Future.succeededFuture() : pulled;
    }

    private Future<Void> fetchRemainingPages() {
      JsonObject query = new JsonObject().put("from", nextPosition);
      return cluster
          .peerQueries()
          .get()
          .query(Requester.member(loop).context(), memberId, TOPIC, query)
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
