package io.mooring.outage;

import io.mooring.api.internalpb.PeerFrame;
import io.mooring.api.internalpb.RegionReport;
import io.mooring.api.internalpb.RegionStatus;
import io.mooring.api.internalpb.ReplicaStatus;
import io.mooring.api.internalpb.ReplicaStatus.State;
import io.mooring.api.registry.Regions;
import io.mooring.base.HealthWarnings;
import io.mooring.base.Limits;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.CoalescingTask;
import io.mooring.eventloop.Loop;
import io.mooring.raft.Availability;
import io.mooring.raft.Consensus;
import io.mooring.raft.MemberLinks;
import io.mooring.raft.RegionView;
import io.mooring.raft.RegionView.Contact;
import io.mooring.raft.RegionView.Cut;
import io.mooring.raft.RegionView.Region;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks which regions exist and which are lost, from the pings between processes.
 *
 * <pre>
 *                          none of its processes is connected
 *           one serves     ─────────────────────────────────►       the limit passes
 *   unknown ─────────► connected                           lost ───────────────────► unknown
 *           ◄─────────     ◄─────────────────────────────────
 *     the last one shuts        one serves and has caught up
 *     down cleanly
 * </pre>
 *
 * <p>The leader makes these decisions, because renewals must reach it. It sends the result with
 * each ping, and every process copies and {@linkplain Storage stores} it. The next leader therefore
 * continues a cut instead of forgetting or restarting it, even if it has just joined or restarted.
 * None of this is replicated state (R35), so a recovered or restored cluster knows no regions.
 *
 * <p>A read replica without a region may still be in a remote site, so it is tracked like a region
 * of its own.
 *
 * <p>Confined to one loop unless a method says otherwise. No timer runs while nothing is tracked.
 */
public final class RegionTracker {

  private static final Logger LOG = LoggerFactory.getLogger(RegionTracker.class);

  /** Starts the name under which a replica without a region is tracked. No region's name does. */
  private static final String UNNAMED = "#";

  /** Bounds the entries that replicas in a crash loop leave behind. */
  private static final int MAX_UNNAMED = 4 * Limits.READ_REPLICAS;

  /** How often the age of a cut is saved. A restart extends the cut's limit by at most this. */
  private static final long SAVE_INTERVAL_NS = TimeUnit.MINUTES.toNanos(1);

  /** Keeps the regions across a restart. */
  public interface Storage {

    /** Returns what was last saved since the cluster's last recovery or restore. */
    List<RegionStatus> saved();

    /** Replaces the saved regions without blocking. Completes on {@code caller}. */
    Future<?> save(Loop caller, List<RegionStatus> regions);
  }

  /**
   * This process.
   *
   * @param region empty if it has none
   */
  public record Self(long id, String name, String region, long pingIntervalNs) {}

  /** What the leader has decided about a region. */
  private record Known(List<String> processes, @Nullable Cut cut) {

    boolean isLost() {
      return cut != null && cut.healedNs() == null;
    }
  }

  /** Another process's last ping. */
  private record Peer(RegionReport report, long pingedNs) {}

  /** What this process has heard from a region itself. Times are on the loop's clock. */
  private static final class Pings {
    long lastNs;
    long heardNs;

    /** Pings that arrive before this time don't advance {@link #heardNs}. */
    long settledNs;

    long lastSenderId;
    boolean stoppedCleanly;

    Pings(long nowNs) {
      lastNs = nowNs;
      heardNs = nowNs;
      settledNs = nowNs;
    }
  }

  private final Loop loop;
  private final Clock clock;
  private final Self self;
  private final Consensus consensus;
  private final MemberLinks links;
  private final Storage storage;
  private final HealthWarnings.HealthWarning warning;
  private final CoalescingTask nextUpdate;

  private final Map<String, Known> known = new TreeMap<>();
  private final Map<Long, Peer> peers = new HashMap<>();
  private final Map<String, Pings> pings = new HashMap<>();

  /** Whether each region was lost at the last successful save. */
  private Map<String, Boolean> saved;

  private long savedNs;
  private boolean saving;

  private volatile RegionView view = RegionView.NONE;
  private volatile boolean hasServed;
  private volatile boolean stopped;

  /** Continues from the saved regions. May be called on any thread. */
  public RegionTracker(
      Loop loop,
      Clock clock,
      Self self,
      Consensus consensus,
      MemberLinks links,
      Storage storage,
      HealthWarnings warnings) {
    this.loop = loop;
    this.clock = clock;
    this.self = self;
    this.consensus = consensus;
    this.links = links;
    this.storage = storage;
    this.warning = warnings.declare("region-lost", "A region is lost");
    this.nextUpdate = CoalescingTask.after(loop, self.pingIntervalNs, this::update);
    adopt(storage.saved());
    saved = lostByName();
    savedNs = clock.nowNs();
    publish();
  }

  /** Starts tracking this process's own region, and the saved ones. Thread-safe. */
  public void start() {
    if (!self.region.isEmpty() || !isEmpty(view)) {
      loop.execute(this::update);
    }
  }

  /**
   * Stops tracking, so that closing the links doesn't look like a cut. Unless the client ports have
   * already closed, the others will see a crash. Thread-safe.
   */
  public void stop() {
    stopped = true;
  }

  /** Thread-safe. */
  public RegionView view() {
    return view;
  }

  private static boolean isEmpty(RegionView view) {
    return view.regions().isEmpty() && view.replicasWithoutRegion().isEmpty();
  }

  // Pings.

  /** Completes a ping that already says whether the client ports are closed. Thread-safe. */
  public void addToPing(PeerFrame.Builder ping) {
    if (!self.region.isEmpty()) {
      State state = hasServed && !stopped ? State.STOPPED : State.STARTING;
      if (!ping.getClientPortsClosed()) {
        hasServed = true;
        state = State.SERVING;
      }
      ping.getRegionsBuilder()
          .setRegion(self.region)
          .setName(self.name)
          .setState(state)
          .setStale(Availability.leaderlessForReadsNs(consensus) > 0);
    }
    if (isLeader()) {
      ping.getRegionsBuilder().setFromLeader(true).addAllKnown(encode(view));
    }
  }

  /** Thread-safe. */
  public void onPing(long senderId, PeerFrame ping) {
    RegionReport report = ping.getRegions();
    boolean hasNews =
        !report.getRegion().isEmpty() || report.getKnownCount() > 0 || ping.getReplicasCount() > 0;
    if (hasNews || !isEmpty(view)) {
      loop.execute(() -> handlePing(senderId, ping));
    }
  }

  private void handlePing(long senderId, PeerFrame ping) {
    RegionReport report = reportOf(senderId, ping);
    if (report == null) {
      peers.remove(senderId);
    } else {
      record(senderId, report);
    }
    if (ping.getRegions().getFromLeader() && senderId == consensus.status().leaderId()) {
      adopt(ping.getRegions().getKnownList());
    }
    update();
  }

  /** Returns the sender's description of itself, or null for a member without a region. */
  private static @Nullable RegionReport reportOf(long senderId, PeerFrame ping) {
    if (Regions.isValidName(ping.getRegions().getRegion())) {
      return ping.getRegions();
    }
    for (ReplicaStatus replica : ping.getReplicasList()) {
      if (replica.getId() == senderId) {
        // Unlike its ID, a replica's name and URLs survive a restart.
        int identity = Objects.hash(replica.getName(), List.copyOf(replica.getClientUrlsList()));
        return RegionReport.newBuilder()
            .setRegion(UNNAMED + Integer.toHexString(identity))
            .setState(replica.getState())
            .setStale(replica.getStaleNs() > 0)
            .build();
      }
    }
    return null;
  }

  private void record(long senderId, RegionReport report) {
    long nowNs = loop.nowNs();
    Peer previous = peers.put(senderId, new Peer(report, nowNs));
    boolean wasStopped = previous != null && previous.report.getState() == State.STOPPED;
    if (report.getState() == State.SERVING) {
      Pings region = pings.computeIfAbsent(report.getRegion(), name -> new Pings(nowNs));
      // After a cut too short to count, the first ping may overtake the renewals that it delayed.
      long gapNs = nowNs - region.lastNs;
      if (gapNs > 2 * self.pingIntervalNs && region.heardNs == region.lastNs) {
        region.settledNs = nowNs + Math.min(gapNs, FailureRatio.RECONNECT_NS);
      }
      region.heardNs = nowNs - region.settledNs >= 0 ? nowNs : region.heardNs;
      region.lastNs = nowNs;
      region.lastSenderId = senderId;
      region.stoppedCleanly = false;
    } else if (report.getState() == State.STOPPED && !wasStopped) {
      pings.computeIfAbsent(report.getRegion(), name -> new Pings(nowNs)).stoppedCleanly =
          serving(report.getRegion()).isEmpty();
    }
  }

  /** Returns the reports of the other processes in a region that are connected and serving. */
  private List<RegionReport> serving(String region) {
    return peers.entrySet().stream()
        .filter(peer -> peer.getValue().report.getRegion().equals(region))
        .filter(peer -> links.connectedNs(peer.getKey()) >= 0)
        .map(peer -> peer.getValue().report)
        .filter(report -> report.getState() == State.SERVING)
        .toList();
  }

  // Decisions.

  private boolean isLeader() {
    return consensus.status().leaderId() == self.id;
  }

  private void update() {
    if (stopped) {
      return;
    }
    // Disconnected processes linger, so that those that are cut off together stay listed together.
    peers
        .entrySet()
        .removeIf(peer ->
            links.connectedNs(peer.getKey()) < 0
                && loop.nowNs() - peer.getValue().pingedNs > FailureRatio.RECONNECT_NS);
    if (isLeader()) {
      decide();
    }
    pings.keySet().removeIf(name -> !known.containsKey(name) && processesOf(name).isEmpty());
    publish();
    updateWarning();
    saveIfChanged();
    if (!known.isEmpty() || !peers.isEmpty() || !self.region.isEmpty()) {
      nextUpdate.schedule();
    }
  }

  private void decide() {
    List<String> names = new ArrayList<>(known.keySet());
    names.addAll(pings.keySet());
    if (!self.region.isEmpty()) {
      names.add(self.region);
    }
    names.stream().distinct().forEach(name -> known.compute(name, this::nextState));
    known.entrySet().stream()
        .filter(entry -> entry.getKey().startsWith(UNNAMED) && entry.getValue().isLost())
        .sorted(Comparator.comparingLong(entry -> ageNs(entry.getValue().cut)))
        .skip(MAX_UNNAMED)
        .map(Map.Entry::getKey)
        .toList()
        .forEach(known::remove);
  }

  /** Implements the diagram in the class comment, in which null means unknown. */
  private @Nullable Known nextState(String name, @Nullable Known before) {
    boolean isOwn = name.equals(self.region);
    List<RegionReport> serving = serving(name);
    Cut cut = before == null ? null : before.cut;
    if (before != null && before.isLost()) {
      if (isOwn || serving.stream().anyMatch(report -> !report.getStale())) {
        return new Known(processesOf(name), healed(name, Objects.requireNonNull(cut)));
      }
      return ageNs(cut) >= DeferralPolicy.MAX_REGION_DEFERRAL_NS || stoppedCleanly(name)
          ? forget(name)
          : before;
    }
    if (isOwn || !serving.isEmpty()) {
      boolean isRecent = ageNs(cut) < 2 * DeferralPolicy.MAX_REGION_DEFERRAL_NS;
      return new Known(processesOf(name), isRecent ? cut : null);
    }
    if (before == null || stoppedCleanly(name) || lastProcessWasRemoved(name)) {
      return null;
    }
    return new Known(before.processes, new Cut(clock.nowNs(), null));
  }

  private long ageNs(@Nullable Cut cut) {
    return cut == null ? 0 : clock.nowNs() - cut.beganNs();
  }

  private Cut healed(String name, Cut cut) {
    if (!name.startsWith(UNNAMED)) {
      LOG.info("region {} is back after {} s", name, TimeUnit.NANOSECONDS.toSeconds(ageNs(cut)));
    }
    return new Cut(cut.beganNs(), clock.nowNs());
  }

  private static @Nullable Known forget(String name) {
    if (!name.startsWith(UNNAMED)) {
      LOG.warn("forgetting the lost region {}; its instances can now expire", name);
    }
    return null;
  }

  private boolean stoppedCleanly(String region) {
    Pings heard = pings.get(region);
    return heard != null && heard.stoppedCleanly;
  }

  /** A removed member cannot announce its shutdown, because the others no longer listen to it. */
  private boolean lastProcessWasRemoved(String region) {
    Pings heard = pings.get(region);
    return heard != null && consensus.view().members().wasRemoved(heard.lastSenderId);
  }

  private List<String> processesOf(String region) {
    List<String> names =
        new ArrayList<>(region.equals(self.region) ? List.of(self.name) : List.of());
    for (Peer peer : peers.values()) {
      if (peer.report.getRegion().equals(region) && peer.report.getState() != State.STOPPED) {
        names.add(peer.report.getName());
      }
    }
    return names.stream().distinct().sorted().toList();
  }

  // Publishing, copying and saving the decisions.

  private void publish() {
    Map<Boolean, List<Region>> byUnnamed =
        known.entrySet().stream()
            .map(entry -> toRegion(entry.getKey(), entry.getValue()))
            .collect(Collectors.partitioningBy(region -> region.name().startsWith(UNNAMED)));
    Map<Long, String> regionByProcess = new HashMap<>();
    peers.forEach((id, peer) -> regionByProcess.put(id, peer.report.getRegion()));
    regionByProcess.put(self.id, self.region);
    regionByProcess.values().removeIf(region -> !Regions.isValidName(region));
    view =
        new RegionView(
            List.copyOf(byUnnamed.getOrDefault(false, List.of())),
            List.copyOf(byUnnamed.getOrDefault(true, List.of())),
            Map.copyOf(regionByProcess),
            consensus.status().leaderId() != 0);
  }

  private Region toRegion(String name, Known region) {
    Pings heard = pings.get(name);
    long neverNs = loop.nowNs() - DeferralPolicy.MAX_REGION_DEFERRAL_NS;
    Contact contact = new Contact(heard == null ? neverNs : heard.heardNs, self.pingIntervalNs);
    return new Region(
        name, region.processes, region.cut, name.equals(self.region) ? null : contact);
  }

  private void updateWarning() {
    // A restart is usually over before the warning is raised.
    List<String> lost =
        view.regions().stream()
            .filter(region -> region.isLost() && ageNs(region.cut()) >= FailureRatio.RECONNECT_NS)
            .map(Region::name)
            .toList();
    if (lost.isEmpty() || !view.isCurrent()) {
      warning.clear();
    } else {
      warning.raise(
          ("No member or read replica in %s is connected to the leader. The instances there stay"
                  + " listed for up to %s minutes. Restore the network, or restart those"
                  + " processes.")
              .formatted(String.join(" or ", lost), Limits.LOST_REGION_SECONDS / 60));
    }
  }

  /** Times are sent and stored as ages, because processes share no clock. */
  private List<RegionStatus> encode(RegionView current) {
    long nowNs = clock.nowNs();
    List<RegionStatus> encoded = new ArrayList<>();
    for (List<Region> regions : List.of(current.regions(), current.replicasWithoutRegion())) {
      for (Region region : regions) {
        RegionStatus.Builder status =
            RegionStatus.newBuilder().setName(region.name()).addAllProcesses(region.processes());
        Cut cut = region.cut();
        if (cut != null) {
          status.setLostAgeNs(nowNs - cut.beganNs());
          if (cut.healedNs() != null) {
            status.setReturnedAgeNs(nowNs - cut.healedNs());
          }
        }
        encoded.add(status.build());
      }
    }
    return encoded;
  }

  private void adopt(List<RegionStatus> regions) {
    long nowNs = clock.nowNs();
    known.clear();
    for (RegionStatus region : regions) {
      Long healedNs = region.hasReturnedAgeNs() ? nowNs - region.getReturnedAgeNs() : null;
      Cut cut = region.hasLostAgeNs() ? new Cut(nowNs - region.getLostAgeNs(), healedNs) : null;
      known.put(region.getName(), new Known(List.copyOf(region.getProcessesList()), cut));
    }
  }

  private Map<String, Boolean> lostByName() {
    return known.entrySet().stream()
        .collect(Collectors.toMap(Map.Entry::getKey, entry -> entry.getValue().isLost()));
  }

  /** A failed save is retried by the next update. */
  private void saveIfChanged() {
    Map<String, Boolean> current = lostByName();
    long nowNs = clock.nowNs();
    boolean hasAged = current.containsValue(true) && nowNs - savedNs >= SAVE_INTERVAL_NS;
    if (!saving && (hasAged || !current.equals(saved))) {
      saving = true;
      storage
          .save(loop, encode(view))
          .onComplete(done -> {
            saving = false;
            if (done.succeeded()) {
              saved = current;
              savedNs = nowNs;
            }
          });
    }
  }
}
