package io.mooring.member.bootstrap;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.FoundCluster;
import io.mooring.api.storage.MvccEngine;
import io.mooring.config.NodeConfig;
import io.mooring.log.LogReader;
import io.mooring.log.SegmentLog;
import io.mooring.machine.CommandCodec;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.datadir.DirectoryFile;
import io.mooring.member.datadir.Identity;
import io.mooring.member.datadir.KnownClusterFile;
import io.mooring.membership.ForceDecision;
import io.mooring.membership.ForceDecision.PreviousStart;
import io.mooring.peer.DirectoryGuard;
import io.mooring.raft.CommandEntry;
import io.mooring.raft.InitialEntries;
import io.mooring.raft.LogPreview;
import io.mooring.raft.core.Entry;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns a stopped member into a single-member cluster, for {@code mooring recover} and, if {@link
 * ForceDecision} allows it, for {@code force-new-cluster}. All methods block.
 */
public final class ForcedCluster {

  private static final Logger LOG = LoggerFactory.getLogger(ForcedCluster.class);

  private static final long BATCH_BYTES = 8L << 20;

  private ForcedCluster() {}

  /**
   * Handles force-new-cluster at startup. The caller then records that the flag was set. After a
   * crash in between, the next startup writes the forced entry again, which is harmless because no
   * member can have joined.
   *
   * @param stored what the data directory recorded about the previous startup
   * @return whether the flag took effect
   */
  public static boolean applyAtStartup(
      NodeConfig config,
      DataDirectory directory,
      PreviousStart stored,
      SegmentLog log,
      MvccEngine engine)
      throws IOException {
    if (!config.rules().forceNewCluster()) {
      return false;
    }
    long memberId = directory.format().identity().memberId();
    PreviousStart previous =
        stored == PreviousStart.UNKNOWN ? inferPreviousStart(log, memberId) : stored;
    if (ForceDecision.takesEffect(true, previous)) {
      LOG.warn(
          "forcing a new cluster with {} as its only member; force-new-cluster takes effect only"
              + " once, so remove it from the settings",
          Long.toHexString(memberId));
      LogPreview state = LogPreview.of(log, engine, log.last().index());
      force(
          directory,
          log,
          state.members().list(),
          PeerUrls.sortedStrings(config.urls().advertisePeer()),
          RevisionBump.byClock(Instant.now()).resumeAt(state.revision()));
      return true;
    }
    // Don't warn after a single-member restore, where scripts set the flag and it has nothing to
    // do.
    if (stored != PreviousStart.UNKNOWN
        || !LogPreview.of(log, engine, log.last().index()).isOnlyMember(memberId)) {
      LOG.warn(
          "ignoring force-new-cluster, which may be left over from an earlier recovery; remove it"
              + " from the settings. To turn this member into a single-member cluster, stop it and"
              + " run: mooring recover --data-dir {}",
          config.dataDir().toAbsolutePath().normalize());
    }
    return false;
  }

  /**
   * Writes the entry that removes all other members. First adds their peer URLs to those that this
   * member keeps contacting, so that they don't bootstrap another cluster on empty disks (R31).
   *
   * @param members the cluster's members as of the last log entry
   * @param peerUrls used only if this member has been removed from the cluster
   * @param revision the revision at which the store resumes
   */
  static void force(
      DataDirectory directory,
      SegmentLog log,
      List<Member> members,
      List<String> peerUrls,
      long revision)
      throws IOException {
    DirectoryFile ids = directory.directoryFile();
    directory.store(ids.withIds(DirectoryGuard.withRecovery(ids.ids(), new SecureRandom())));
    Identity identity = directory.format().identity();
    long memberId = identity.memberId();
    KnownClusterFile file = KnownClusterFile.FORMER_PEERS;
    Set<String> formerUrls = new TreeSet<>(file.read(directory.root()).getPeerUrlsList());
    members.stream()
        .filter(member -> member.getID() != memberId)
        .forEach(member -> formerUrls.addAll(member.getPeerURLsList()));
    directory.recordPeerUrls(file, List.copyOf(formerUrls));
    // A repair must not restore the removed members' state.
    directory.recordPeerUrls(KnownClusterFile.PEERS, List.of());
    Member self = Member.newBuilder().setID(memberId).addAllPeerURLs(peerUrls).build();
    FoundCluster forced =
        FoundCluster.newBuilder().addMembers(self).setForce(true).setRevision(revision).build();
    InitialEntries.forceNewCluster(
        log, memberId, Command.newBuilder().setFoundCluster(forced).build());
  }

  /**
   * Infers from the Raft log whether the previous startup had the flag, which earlier releases
   * didn't record. In those releases, each startup with the flag wrote a forced entry and then,
   * like every startup, published the member. A log without forced entries therefore proves that
   * the flag was absent, if it is complete or reaches back to a startup.
   */
  private static PreviousStart inferPreviousStart(SegmentLog log, long memberId) {
    boolean coversPreviousStartup = log.previous().index() == 0;
    try (LogReader reader = log.reader(log.previous().index() + 1)) {
      for (List<Entry> batch = reader.next(BATCH_BYTES);
          !batch.isEmpty();
          batch = reader.next(BATCH_BYTES)) {
        for (Entry entry : batch) {
          byte[] data = CommandEntry.command(entry);
          Command command = data == null ? Command.getDefaultInstance() : CommandCodec.decode(data);
          if (command.getFoundCluster().getForce()) {
            return PreviousStart.UNKNOWN;
          }
          coversPreviousStartup |= command.getPublishMember().getId() == memberId;
        }
      }
    }
    return coversPreviousStartup ? PreviousStart.WITHOUT_FLAG : PreviousStart.UNKNOWN;
  }
}
