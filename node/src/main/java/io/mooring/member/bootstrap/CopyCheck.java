package io.mooring.member.bootstrap;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Snapshot;
import io.mooring.config.NodeConfig;
import io.mooring.log.SegmentLog;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.datadir.DirectoryFile;
import io.mooring.membership.CopyDecision;
import io.mooring.membership.CopyDecision.Location;
import io.mooring.raft.LogPreview;
import org.jspecify.annotations.Nullable;

/** Prevents a copied data directory from starting, as decided by {@link CopyDecision}. */
public final class CopyCheck {

  private CopyCheck() {}

  /** Returns the configured name and advertised peer URLs. */
  public static Location location(NodeConfig config) {
    return new Location(config.name(), PeerUrls.sortedStrings(config.urls().advertisePeer()));
  }

  /**
   * Checks a restarting member before it connects to its peers. Blocks.
   *
   * @throws io.mooring.base.StartupException if the directory is a copy; the message says how to
   *     proceed
   */
  public static void check(
      NodeConfig config, long memberId, DirectoryFile file, SegmentLog log, MvccEngine engine) {
    Location current = location(config);
    String movedFrom = config.rules().movedFrom();
    // The engine's member table may be stale, but it lets most startups avoid reading the Raft log.
    Location previous =
        file.location() != null ? file.location() : locationInStore(engine, memberId);
    if (previous != null
        && !CopyDecision.isCopy(previous, file.rejectedAsCopy(), current, movedFrom)) {
      return;
    }
    LogPreview state = LogPreview.of(log, engine, log.commitIndex());
    previous =
        file.location() != null
            ? file.location()
            : locationInMemberTable(state.members(), memberId);
    if (previous == null
        || state.isOnlyMember(memberId)
        || !CopyDecision.isCopy(previous, file.rejectedAsCopy(), current, movedFrom)) {
      return;
    }
    String finding =
        file.rejectedAsCopy()
            ? "another member rejected it as a copy of member " + previous.name()
            : "belongs to member %s, but was started as %s"
                .formatted(describe(previous), describe(current));
    throw DataDirectory.error(config.dataDir(), finding + "; " + remedy(previous.name()));
  }

  /**
   * Returns the advice for an operator whose directory appears to be a copy of the named member's.
   */
  public static String remedy(String name) {
    return ("a copied data directory must not vote in place of the original. To add this machine as"
            + " a new member, empty its data directory. If the member was moved here and its"
            + " old directory will never be used again, start it once with --moved-from %s")
        .formatted(name);
  }

  private static @Nullable Location locationInStore(MvccEngine engine, long memberId) {
    try (Snapshot snapshot = engine.snapshot()) {
      return locationInMemberTable(MemberTable.restore(snapshot), memberId);
    }
  }

  /** The fallback for a directory from an earlier release, which didn't record its location. */
  private static @Nullable Location locationInMemberTable(MemberTable members, long memberId) {
    Member member = members.get(memberId);
    return member == null || member.getName().isEmpty()
        ? null
        : new Location(member.getName(), member.getPeerURLsList());
  }

  private static String describe(Location location) {
    return location.name() + " at " + String.join(",", location.peerUrls());
  }
}
