package io.mooring.sim.cluster;

import com.google.protobuf.ByteString;
import io.mooring.api.internalpb.PeerFrame;
import io.mooring.api.internalpb.RegionStatus;
import io.mooring.base.HealthWarnings;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Loop;
import io.mooring.outage.RegionTracker;
import io.mooring.raft.MemberLinks;
import io.mooring.raft.RegionView;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Runs a process's {@link RegionTracker}, and stands in for the pings of the peer transport. Like a
 * real process, it notices a cut only after a timeout.
 */
final class SimulatedRegion implements MemberLinks, RegionTracker.Storage {

  /** An instance's key is this prefix, the region that it states, a slash and an ID. */
  static final String INSTANCE_PREFIX = SimulatedInstances.SERVICE_PREFIX + "in-";

  private static final long PING_INTERVAL_NS = Settings.SECOND / 2;
  private static final long LINK_TIMEOUT_NS = 5 * PING_INTERVAL_NS;

  private final Incarnation incarnation;
  private final SimulatedMember member;
  private final World world;
  private final RegionTracker tracker;
  private final Map<Long, Long> pingedNs = new HashMap<>();

  SimulatedRegion(Incarnation incarnation, String region) {
    this.incarnation = incarnation;
    this.member = incarnation.member;
    this.world = incarnation.world;
    Loop loop = incarnation.peerLoop;
    RegionTracker.Self self =
        new RegionTracker.Self(member.id, member.toString(), region, PING_INTERVAL_NS);
    tracker =
        new RegionTracker(
            loop, Clock.of(loop), self, incarnation.raft, this, this, new HealthWarnings());
    tracker.start();
    loop.execute(this::pingRegularly);
  }

  /** Returns the region that an instance's key states, or null for any other key. */
  static @Nullable String regionOf(ByteString key) {
    String text = key.toStringUtf8();
    return text.startsWith(INSTANCE_PREFIX)
        ? text.substring(INSTANCE_PREFIX.length(), text.lastIndexOf('/'))
        : null;
  }

  private void pingRegularly() {
    ping();
    incarnation.peerLoop.timer(PING_INTERVAL_NS, this::pingRegularly);
  }

  /** Pings every process that this one can reach. Replicas don't connect to each other. */
  void ping() {
    PeerFrame.Builder builder = PeerFrame.newBuilder().setClientPortsClosed(!incarnation.serving);
    tracker.addToPing(builder);
    PeerFrame ping = builder.build();
    for (SimulatedMember other : member.isReplica() ? world.members() : world.servers()) {
      Incarnation process = other.incarnation();
      SimulatedRegion receiver = process == null ? null : process.region;
      if (receiver != null && other != member && !world.network.isCut(member.id, other.id)) {
        receiver.pingedNs.put(member.id, world.nowNs());
        receiver.tracker.onPing(member.id, ping);
      }
    }
  }

  @Override
  public RegionView regions() {
    return tracker.view();
  }

  @Override
  public long connectedNs(long id) {
    Long lastNs = pingedNs.get(id);
    return lastNs != null && world.nowNs() - lastNs < LINK_TIMEOUT_NS ? 0 : -1;
  }

  @Override
  public long matchIndex(long id) {
    return UNKNOWN;
  }

  @Override
  public List<RegionStatus> saved() {
    return member.savedRegions;
  }

  @Override
  public Future<?> save(Loop caller, List<RegionStatus> regions) {
    member.savedRegions = regions;
    return Future.succeededFuture();
  }
}
