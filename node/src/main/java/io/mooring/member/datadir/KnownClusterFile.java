package io.mooring.member.datadir;

import io.mooring.api.internalpb.KnownCluster;
import io.mooring.peer.PeerAddresses;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/**
 * The files that say where the members of a cluster are. The first two keep a second cluster from
 * being founded beside it. Releases that do not know them leave them alone. All methods block.
 *
 * <pre>
 *   cluster=cdf818194e3a8c32
 *   peer-url=https://10.0.0.4:2380     any number of these
 * </pre>
 */
public enum KnownClusterFile {

  /** The cluster that a member has met while it had no data, and where its members were. */
  MET(DataFile.MET_CLUSTER),

  /** The members that a recovery of this one has removed. */
  FORMER_PEERS(DataFile.FORMER_PEERS),

  /** The other members. A repair cannot read them from the damaged store. */
  PEERS(DataFile.PEERS);

  private static final String CLUSTER = "cluster=";
  private static final String PEER_URL = "peer-url=";

  private final String file;

  KnownClusterFile(DataFile file) {
    this.file = file.path();
  }

  /**
   * Reads the file of a data directory. Without one, the id of the cluster is 0.
   *
   * @throws io.mooring.base.StartException if it cannot be read, or is damaged
   */
  public KnownCluster read(Path root) {
    if (!Files.exists(root.resolve(file))) {
      return KnownCluster.getDefaultInstance();
    }
    String text;
    try {
      text = new String(Files.readAllBytes(root.resolve(file)), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw DataDirectory.refuse(root, e);
    }
    List<String> lines = text.lines().toList();
    if (lines.isEmpty()
        || !lines.get(0).matches(CLUSTER + "[0-9a-f]{1,16}")
        || !lines.stream().skip(1).allMatch(line -> line.startsWith(PEER_URL))) {
      throw DataDirectory.refuse(root, file + " is corrupted; restore or delete it");
    }
    return KnownCluster.newBuilder()
        .setClusterId(Long.parseUnsignedLong(lines.get(0).substring(CLUSTER.length()), 16))
        .addAllPeerUrls(lines.stream().skip(1).map(it -> it.substring(PEER_URL.length())).toList())
        .build();
  }

  /** Writes the file atomically. It leaves out URLs that reach no member, which may be any text. */
  public void write(Path root, KnownCluster known, Syncs syncs) throws IOException {
    StringBuilder lines =
        new StringBuilder(String.format(Locale.ROOT, "%s%x\n", CLUSTER, known.getClusterId()));
    for (URI url : PeerAddresses.reachable(known.getPeerUrlsList())) {
      lines.append(PEER_URL).append(url).append('\n');
    }
    syncs.replace(root.resolve(file), lines.toString().getBytes(StandardCharsets.UTF_8));
  }

  void delete(Path root) throws IOException {
    Files.deleteIfExists(root.resolve(file));
  }
}
