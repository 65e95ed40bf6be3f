package io.mooring.member.datadir;

import io.mooring.api.internalpb.KnownCluster;
import io.mooring.peer.PeerAddresses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The files that list the peer URLs of a cluster's members. {@link #MET} and {@link #FORMER_PEERS}
 * prevent a second cluster from being bootstrapped alongside the existing one. Older releases
 * ignore these files. All methods block.
 *
 * <pre>
 *   cluster=cdf818194e3a8c32
 *   peer-url=https://10.0.0.4:2380     any number of these
 * </pre>
 */
public enum KnownClusterFile {

  /** The ID and peer URLs of the cluster that this member saw while it had no data. */
  MET(DataFile.MET_CLUSTER),

  /** The members that were removed from the cluster when this member was recovered. */
  FORMER_PEERS(DataFile.FORMER_PEERS),

  /** The other members, recorded here because a repair cannot read them from the corrupt store. */
  PEERS(DataFile.PEERS);

  private static final String CLUSTER = "cluster";
  private static final String PEER_URL = "peer-url";

  private final String file;

  KnownClusterFile(DataFile file) {
    this.file = file.path();
  }

  /**
   * Reads a data directory's file. If there is none, the returned cluster ID is 0.
   *
   * @throws io.mooring.base.StartupException if the file is unreadable or corrupt
   */
  public KnownCluster read(Path root) {
    if (!Files.exists(root.resolve(file))) {
      return KnownCluster.getDefaultInstance();
    }
    List<StateFile.Line> lines;
    try {
      lines = StateFile.read(root.resolve(file)).lines();
    } catch (IOException e) {
      throw DataDirectory.error(root, e);
    }
    if (lines.isEmpty()
        || !lines.get(0).key().equals(CLUSTER)
        || !lines.get(0).value().matches("[0-9a-f]{1,16}")
        || !lines.stream().skip(1).allMatch(line -> line.key().equals(PEER_URL))) {
      throw DataDirectory.error(root, file + " is corrupted; restore or delete it");
    }
    return KnownCluster.newBuilder()
        .setClusterId(Long.parseUnsignedLong(lines.get(0).value(), 16))
        .addAllPeerUrls(lines.stream().skip(1).map(StateFile.Line::value).toList())
        .build();
  }

  /** Writes the file atomically. Omits unusable URLs, which may contain arbitrary text. */
  public void write(Path root, KnownCluster known, Syncs syncs) throws IOException {
    StateFile lines = new StateFile().add(CLUSTER, Long.toHexString(known.getClusterId()));
    PeerAddresses.parseReachable(known.getPeerUrlsList()).forEach(url -> lines.add(PEER_URL, url));
    syncs.replace(root.resolve(file), lines.bytes());
  }

  void delete(Path root) throws IOException {
    Files.deleteIfExists(root.resolve(file));
  }
}
