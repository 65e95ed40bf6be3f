package io.mooring.bench;

import io.mooring.bench.load.Dataset;
import io.mooring.bench.load.KeySpace;
import io.mooring.bench.options.ClientOptions;
import io.mooring.bench.options.ClusterOptions;
import io.mooring.bench.options.CompactionOptions;
import io.mooring.bench.options.RunOptions;
import io.mooring.bench.options.StoreOptions;
import java.nio.file.Path;
import java.util.function.Function;

/**
 * What the loads on one set of servers share. A load takes a group of these options with {@link
 * Workload#uses}; a group that no load uses keeps its defaults.
 */
record Setup(
    RunOptions run,
    StoreOptions store,
    ClientOptions clients,
    ClusterOptions cluster,
    CompactionOptions compaction,
    Progress progress) {

  /** About how long a member takes to start. */
  static final int START_SECONDS = 4;

  private static final double LOADED_KEYS_PER_SECOND = 40_000;

  /** Returns a setup whose groups have their defaults. */
  static Setup of(RunOptions run, Function<Path, Dataset> backups, Progress progress) {
    ClientOptions clients = new ClientOptions();
    StoreOptions store = new StoreOptions(backups);
    return new Setup(
        run,
        store,
        clients,
        new ClusterOptions(run, clients),
        new CompactionOptions(run, store),
        progress);
  }

  KeySpace space() {
    return new KeySpace(
        store.data(), store.leases(clients.count()), clients.distribution(), store.isRegistry());
  }

  /** Returns about how long a target takes to load the keys and leases. */
  double fillSeconds() {
    KeySpace space = space();
    return ((double) space.count() * store.versions() + space.leases()) / LOADED_KEYS_PER_SECOND;
  }
}
