package io.mooring.bench;

import io.mooring.bench.load.BackupData;
import io.mooring.bench.load.ClientPool;
import io.mooring.bench.load.Dataset;
import io.mooring.bench.load.KeySpace;
import io.mooring.bench.options.ClientOptions;
import io.mooring.bench.options.CompactionOptions;
import io.mooring.bench.options.HostApplication;
import io.mooring.bench.options.RunOptions;
import io.mooring.bench.options.StoreOptions;
import io.mooring.bench.options.TopologyOptions;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * The state and option groups shared by all workloads on one set of servers. A workload accepts a
 * group by calling {@link Workload#uses}; unused groups keep their defaults.
 *
 * @param isRegistry whether the keys have leases and watchers
 */
record WorkloadContext(
    HostApplication application,
    RunOptions run,
    StoreOptions store,
    ClientOptions clients,
    TopologyOptions cluster,
    CompactionOptions compaction,
    boolean isRegistry,
    ProgressDisplay progress) {

  private static final int START_SECONDS = 4;
  private static final double LOADED_KEYS_PER_SECOND = 40_000;

  /**
   * Returns a context with default options. All steps share {@code backups}, so each backup is read
   * once.
   */
  static WorkloadContext of(
      HostApplication application,
      RunOptions run,
      Map<Path, Dataset> backups,
      boolean isRegistry,
      ProgressDisplay progress) {
    ClientOptions clients = new ClientOptions();
    StoreOptions store =
        new StoreOptions(
            file -> backups.computeIfAbsent(file, it -> readBackup(it, application, run)));
    return new WorkloadContext(
        application,
        run,
        store,
        clients,
        new TopologyOptions(run, clients),
        new CompactionOptions(run, store),
        isRegistry,
        progress);
  }

  KeySpace keySpace() {
    return new KeySpace(
        store.data(), store.leases(clients.count()), clients.distribution(), isRegistry);
  }

  /** Estimates how long a target takes to start and to load the keys and leases. */
  double startSeconds() {
    double loaded = (double) keySpace().count() * store.versions() + keySpace().leases();
    return START_SECONDS + loaded / LOADED_KEYS_PER_SECOND;
  }

  ClientPool connect(GrpcConnector connector, List<Endpoint> members) throws IOException {
    return ClientPool.connect(connector, members, keySpace(), clients.count(), run.threads());
  }

  private static Dataset readBackup(Path file, HostApplication application, RunOptions run) {
    try {
      Dataset data =
          new BackupData(each -> application.readBackup(file, each), run.dataDirectory());
      if (data.count() == 0) {
        throw new IllegalArgumentException("--from: the backup " + file + " contains no keys");
      }
      return data;
    } catch (UncheckedIOException e) {
      throw new IllegalArgumentException(
          "--from: cannot copy the keys to %s: %s".formatted(run.dataDirectory(), e.getMessage()),
          e);
    } catch (IOException e) {
      throw new IllegalArgumentException("--from: %s: %s".formatted(file, e.getMessage()), e);
    }
  }
}
