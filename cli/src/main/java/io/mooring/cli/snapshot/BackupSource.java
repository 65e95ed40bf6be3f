package io.mooring.cli.snapshot;

import static io.mooring.client.BlockingClient.await;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.client.MemberStatus;
import io.mooring.client.MooringException;
import io.mooring.client.internal.Call;
import io.mooring.client.internal.Rpc;
import io.mooring.member.bootstrap.RemoteCluster;
import java.time.Duration;
import java.util.Objects;

/**
 * The member from which a backup is taken. Neither etcd nor the snapshot stream reports whether the
 * member was up to date, so a linearizable read is sent to the member first. If the read succeeds,
 * the member has caught up.
 *
 * @param revision a lower bound on the backup's revision
 * @param upToDate whether the member has every write that was acknowledged before it was chosen
 */
record BackupSource(String endpoint, long clusterId, long revision, boolean upToDate) {

  /** Long enough for an election. */
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(5);

  private static final RangeRequest ANY_READ =
      RangeRequest.newBuilder().setKey(ByteString.copyFrom(new byte[1])).setCountOnly(true).build();

  /**
   * Returns the first endpoint that is up to date, or else the one with the highest revision.
   *
   * @throws io.mooring.base.StartupException if no endpoint responds
   */
  static BackupSource choose(RemoteCluster cluster) {
    BackupSource best = null;
    MooringException failure = null;
    for (String endpoint : cluster.endpoints()) {
      try {
        BackupSource source = query(cluster, endpoint);
        if (source.upToDate) {
          return source;
        }
        if (best == null || source.revision > best.revision) {
          best = source;
        }
      } catch (MooringException e) {
        failure = e;
      }
    }
    if (best == null) {
      throw cluster.explain(Objects.requireNonNull(failure));
    }
    return best;
  }

  private static BackupSource query(RemoteCluster cluster, String endpoint) {
    MemberStatus status = await(cluster.client().cluster().status(endpoint));
    try {
      var read = Call.of(Rpc.RANGE, ANY_READ).at(endpoint).timeout(READ_TIMEOUT);
      long revision = await(cluster.transport().call(read)).getHeader().getRevision();
      return new BackupSource(endpoint, status.clusterId(), revision, true);
    } catch (MooringException noLeader) {
      return new BackupSource(endpoint, status.clusterId(), status.revision(), false);
    }
  }
}
