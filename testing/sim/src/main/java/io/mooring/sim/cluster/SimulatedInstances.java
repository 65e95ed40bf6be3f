package io.mooring.sim.cluster;

import com.google.protobuf.ByteString;
import io.mooring.api.storage.Snapshot;
import io.mooring.outage.DeferralPolicy.Kind;
import io.mooring.outage.GuardedPrefix;
import io.mooring.read.LeaseKeysReader.KeyClassifier;
import io.mooring.sim.KeySpace;
import io.mooring.sim.cluster.LeaseHistory.GrantedLease;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the instances of a service, in runs that enable the expiry guard. They renew their
 * leases regularly, and occasionally all lose connectivity for a while, so that deferred expiries
 * overlap with the run's other faults.
 */
final class SimulatedInstances {

  static final String SERVICE_PREFIX = "services/pay/";
  static final GuardedPrefix GUARDED_PREFIX =
      new GuardedPrefix(KeySpace.bytes("services/"), true, 30);

  /**
   * Key prefix of the instances whose heartbeats are relayed by a member. They get a grace period
   * after an outage.
   */
  static final String RELAYED_PREFIX = SERVICE_PREFIX + "relayed-";

  static final int INSTANCES = 8;
  static final int TTL_SECONDS = 3;
  static final long TTL_NS = TTL_SECONDS * Settings.SECOND;
  static final long RENEWAL_INTERVAL_NS = TTL_NS / 3;

  private final World world;
  private final SplittableRandom random;
  private final List<GrantedLease> instances = new ArrayList<>();
  private boolean stopped;

  SimulatedInstances(World world) {
    this.world = world;
    this.random = world.random.split();
  }

  /** Stands in for the catalog. */
  static final class Classifier implements KeyClassifier {
    @Override
    public Kind classify(Snapshot store, ByteString key) {
      if (key.startsWith(KeySpace.bytes(HeartbeatClients.PREFIX))) {
        return Kind.INSTANCE;
      }
      return key.startsWith(KeySpace.bytes(RELAYED_PREFIX)) ? Kind.RELAYED_LEASE : Kind.LEASE;
    }

    @Override
    public @Nullable String regionOf(ByteString key) {
      return SimulatedRegion.regionOf(key);
    }
  }

  void start() {
    if (world.settings.guard() != Settings.Guard.OFF) {
      world.transport.loop.timer(RENEWAL_INTERVAL_NS, this::renewAll);
    }
  }

  /** Revokes the leases. */
  void stop() {
    stopped = true;
    instances.forEach(GrantedLease::revokeWithRetries);
  }

  private void renewAll() {
    if (stopped) {
      return;
    }
    instances.removeIf(lease -> lease.endedNs() != null);
    instances.forEach(lease -> lease.renew(world.anyServer()));
    for (int i = instances.size(); i < INSTANCES; i++) {
      world.leases.grant(TTL_SECONDS, this::register);
    }
    boolean outage = random.nextInt(6) == 0;
    world.transport.loop.timer(
        outage ? TTL_NS + random.nextLong(TTL_NS) : RENEWAL_INTERVAL_NS, this::renewAll);
  }

  private void register(GrantedLease lease) {
    instances.add(lease);
    if (stopped) {
      lease.revokeWithRetries();
    } else {
      lease.attach((instances.size() % 2 == 0 ? SERVICE_PREFIX : RELAYED_PREFIX) + lease.id);
    }
  }
}
