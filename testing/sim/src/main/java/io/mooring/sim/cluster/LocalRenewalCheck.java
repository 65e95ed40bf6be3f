package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;

import com.google.protobuf.ByteString;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.TableCursor;
import io.mooring.machine.View;
import io.mooring.machine.lease.Lease;
import io.mooring.machine.lease.LeaseRows;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks the renewals of one lease that a process serves without asking the leader (L13, P20).
 * {@link LeaseHistory} checks P18 for all renewals, and the strict form of P20 for all others.
 */
final class LocalRenewalCheck {

  /** As documented in docs/internals/invariants.md, for an election timeout of one second. */
  private static final long WINDOW_NS = 900 * Settings.MS;

  private final World world;
  private final long leaseId;

  /** When each process last responded to a renewal, on its own clock. */
  private final Map<Incarnation, Long> renewedNs = new HashMap<>();

  /** The processes that have acknowledged a write that rules out local renewals. */
  private final Set<Incarnation> informed = new HashSet<>();

  /** When the first of them did. */
  private @Nullable Long acknowledgedNs;

  LocalRenewalCheck(World world, long leaseId) {
    this.world = world;
    this.leaseId = leaseId;
  }

  /** Records that a process has acknowledged a revocation, or a key that is no registration. */
  void onRuledOut(Incarnation process) {
    informed.add(process);
    acknowledgedNs = Objects.requireNonNullElse(acknowledgedNs, world.nowNs());
  }

  /** Records that a process has responded to a renewal. */
  void onRenewed(Incarnation process) {
    renewedNs.put(process, process.clientLoop.nowNs());
  }

  /** Checks a renewal that a process has just served itself. */
  void check(Incarnation process) {
    String what = process.member + " renews lease " + leaseId + " itself";
    that(!informed.contains(process), () -> "P20 " + what + " after revoking it or adding a lock");
    checkWithinWindow(what, "it ended", world.reference.leaseEndedNs(leaseId));
    checkWithinWindow(what, "it was revoked or gained a lock", acknowledgedNs);

    View view = process.raft.view();
    Lease lease = view.leases().get(leaseId);
    that(lease != null, () -> "L13 " + what + ", although it has applied its revocation");
    long ttlSeconds = Objects.requireNonNull(lease).ttlSeconds();
    that(
        ttlSeconds < world.minCheckpointTtlSeconds,
        () -> "L13 " + what + ", although its TTL is long enough for checkpoints");
    that(holdsOnlyRegistrations(view), () -> "L13 " + what + ", although it is no registration");
    Long previousNs = renewedNs.get(process);
    that(
        previousNs != null
            && process.clientLoop.nowNs() - previousNs < ttlSeconds * Settings.SECOND / 4 * 3,
        () -> "L13 " + what + " with less than a quarter of its TTL left");
  }

  private void checkWithinWindow(String what, String event, @Nullable Long eventNs) {
    if (eventNs != null) {
      world.count("stale local renewal");
      long staleNs = world.nowNs() - eventNs;
      long slowestWindowNs = WINDOW_NS * 1_000_000 / (1_000_000 - world.settings.driftPpm());
      that(
          staleNs <= slowestWindowNs,
          () -> "P20 %s %s ms after %s (L14)".formatted(what, staleNs / Settings.MS, event));
    }
  }

  private boolean holdsOnlyRegistrations(View view) {
    boolean hasKeys = false;
    try (Snapshot snapshot = view.engine().snapshot();
        TableCursor rows = LeaseRows.attachments(snapshot, leaseId, LeaseRows.emptyValue(), null)) {
      while (rows.next()) {
        String key = ByteString.copyFrom(LeaseRows.attachedKey(rows.key())).toStringUtf8();
        if (!isRegistration(key)) {
          return false;
        }
        hasKeys = true;
      }
    }
    return hasKeys;
  }

  /** Returns whether a key of this lease belongs to an instance, and is not named like a lock. */
  boolean isRegistration(String key) {
    return !key.endsWith("/" + Long.toHexString(leaseId))
        && (key.startsWith(HeartbeatClients.PREFIX)
            || key.startsWith(SimulatedInstances.RELAYED_PREFIX)
            || key.startsWith(SimulatedRegion.INSTANCE_PREFIX));
  }
}
