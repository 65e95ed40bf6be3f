package io.mooring.bench;

import io.mooring.bench.client.Connector;
import io.mooring.bench.client.Endpoint;
import io.mooring.bench.load.KeySpace;
import io.mooring.bench.load.Load;
import io.mooring.bench.options.ClientOptions;
import io.mooring.bench.options.ClusterOptions;
import io.mooring.bench.options.CompactionOptions;
import io.mooring.bench.options.Program;
import io.mooring.bench.options.RunOptions;
import io.mooring.bench.options.StoreOptions;
import java.io.IOException;
import java.util.List;

/**
 * What the loads on one set of servers share. A load takes a group of these options with {@link
 * Workload#uses}; a group that no load uses keeps its defaults.
 *
 * @param isRegistry whether the keys have leases and watchers
 */
record Setup(
    Program program,
    RunOptions run,
    StoreOptions store,
    ClientOptions clients,
    ClusterOptions cluster,
    CompactionOptions compaction,
    boolean isRegistry,
    Progress progress) {

  /** About how long a member takes to start. */
  static final int START_SECONDS = 4;

  private static final double LOADED_KEYS_PER_SECOND = 40_000;

  /** Returns a setup whose groups have their defaults. */
  static Setup of(
      Program program, RunOptions run, Backups backups, boolean isRegistry, Progress progress) {
    ClientOptions clients = new ClientOptions();
    StoreOptions store = new StoreOptions(backups);
    return new Setup(
        program,
        run,
        store,
        clients,
        new ClusterOptions(run, clients),
        new CompactionOptions(run, store),
        isRegistry,
        progress);
  }

  KeySpace space() {
    return new KeySpace(
        store.data(), store.leases(clients.count()), clients.distribution(), isRegistry);
  }

  /** Returns about how long a target takes to load the keys and leases. */
  double fillSeconds() {
    KeySpace space = space();
    return ((double) space.count() * store.versions() + space.leases()) / LOADED_KEYS_PER_SECOND;
  }

  Load connect(Connector connector, List<Endpoint> members) throws IOException {
    return Load.connect(connector, members, space(), clients.count(), run.threads());
  }
}
