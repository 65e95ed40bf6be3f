package io.mooring.member;

import io.mooring.api.storage.MvccEngine;
import io.mooring.config.NodeConfig;
import io.mooring.log.SegmentLog;
import io.mooring.member.bootstrap.AutoBootstrap;
import io.mooring.member.bootstrap.Bootstrap;
import io.mooring.member.bootstrap.ClusterProbe;
import io.mooring.member.bootstrap.CopyCheck;
import io.mooring.member.bootstrap.ForcedCluster;
import io.mooring.member.bootstrap.RestoreCheck;
import io.mooring.member.bootstrap.SrvDiscovery;
import io.mooring.member.bootstrap.TokenDiscovery;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.datadir.DirectoryFile;
import io.mooring.member.datadir.Identity;
import io.mooring.net.dial.SrvResolver;
import io.mooring.raft.InitialEntries;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Bootstraps a new cluster, joins one, or checks that a member's data may rejoin its own. */
final class MemberEnrollment implements Enrollment {

  private final Host host;
  private final SrvDiscovery dns = new SrvDiscovery(SrvResolver.SYSTEM);
  private final ClusterProbe probe;

  /** Replaces discovery and the probe if initial-cluster-state is auto or join. */
  private final AutoBootstrap autoBootstrap;

  /** On first startup, this includes the discovered members. */
  private NodeConfig config;

  MemberEnrollment(NodeConfig config, Host host, Loops loops, MemberTls tls) {
    this.config = config;
    this.host = host;
    this.probe = ClusterProbe.overPeerUrls(loops.caller(), tls.peers());
    this.autoBootstrap =
        new AutoBootstrap(
            config, loops.peer(), loops.files(), tls.peers(), tls.clients(), host.closing());
  }

  @Override
  public Bootstrap begin() {
    config = discover();
    return config.cluster().joinsAutomatically()
        ? autoBootstrap.begin()
        : Bootstrap.of(config, probe);
  }

  @Override
  public Result complete(
      Bootstrap bootstrap,
      @Nullable Identity owner,
      DataDirectory directory,
      SegmentLog log,
      MvccEngine engine)
      throws IOException {
    RestoreCheck.check(config, log, engine);
    if (owner == null) {
      if (bootstrap.bootstrapEntry() != null) {
        InitialEntries.bootstrap(log, bootstrap.bootstrapEntry());
      }
      return new Result(bootstrap, directory.directoryFile(), false);
    }
    DirectoryFile file = directory.directoryFile();
    boolean forced =
        ForcedCluster.applyAtStartup(config, directory, file.previousStart(), log, engine);
    CopyCheck.check(config, owner.memberId(), file, log, engine);
    boolean hasCommitted = engine.state().appliedIndex() != 0 || log.commitIndex() != 0;
    // Read the file again, because forcing a new cluster changes it.
    return new Result(hasCommitted ? bootstrap : rejoin(owner), directory.directoryFile(), forced);
  }

  private Bootstrap rejoin(Identity owner) {
    return config.cluster().joinsAutomatically()
        ? autoBootstrap.resume(owner)
        : Bootstrap.rejoin(discover(), probe, owner);
  }

  private NodeConfig discover() {
    return TokenDiscovery.resolve(dns.resolve(config), host.closing());
  }
}
