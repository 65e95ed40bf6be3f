package io.mooring.bench.options;

import io.mooring.bench.target.HostInfo;
import io.mooring.loadclient.Endpoint;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options for the whole run: its targets, the load generator and the output files. */
public final class RunOptions {

  @Option(
      names = "--engines",
      split = ",",
      description =
          "Storage engines to compare, optionally with settings, as in"
              + " lmdb,rocksdb,rocksdb:compression=zstd [all]")
  private List<EngineChoice> engines = new ArrayList<>();

  @Option(
      names = "--engine-option",
      paramLabel = "ENGINE.NAME=VALUE",
      description = "Engine setting for every target with that engine; can be repeated")
  private List<String> engineOptions = new ArrayList<>();

  @Option(
      names = "--against",
      description = "Also benchmark etcd: etcd to find it on the PATH, or etcd=/path/to/etcd")
  private @Nullable Path etcd;

  @Option(
      names = "--quick",
      description =
          "Get a rough comparison in about a minute, with 80000 keys, a 3s warm-up and three rounds"
              + " of 0.5s phases. Other options override these values")
  private boolean quick;

  @Option(
      names = "--production",
      description =
          "Use three members with TLS, authentication, the registry preset and 100000 keys")
  private boolean production;

  @Option(
      names = "--peer-delay",
      description = "Network delay to add between members, in each direction, such as 2ms")
  private long peerDelayNs;

  @Option(
      names = "--like",
      description =
          "Add a workload with the request mix of a running Mooring or etcd member. Only its"
              + " metrics are read")
  private @Nullable Endpoint like;

  @Option(
      names = "--endpoints",
      split = ",",
      description = "Benchmark a running cluster. The keys written are deleted at the end")
  private List<Endpoint> endpoints = new ArrayList<>();

  /**
   * The load generator shares the machine with the members, so one thread works best on two cores.
   */
  @Option(
      names = "--threads",
      description = "Number of load generator threads [a quarter of the cores]")
  private int threads = Math.max(1, Runtime.getRuntime().availableProcessors() / 4);

  @Option(
      names = "--data-dir",
      description =
          "Directory for the members' data, on the disk you want to measure [the temporary"
              + " directory]")
  private @Nullable Path dataDirectory;

  @Option(
      names = "--output",
      description =
          "HTML report to write; a JSON file is written next to it [mooring-bench-TIME.html]")
  private @Nullable Path output;

  @Option(names = "--markdown", description = "Also write the report as Markdown to this file")
  private @Nullable Path markdown;

  /** Returns the engines given with {@code --engines}; empty if there were none. */
  public List<EngineChoice> engines() {
    return engines;
  }

  public boolean isQuick() {
    return quick;
  }

  public boolean isProduction() {
    return production;
  }

  /** Returns the one-way delay between members; 0 for none. */
  public long peerDelayNs() {
    return peerDelayNs;
  }

  public List<String> engineOptions() {
    return engineOptions;
  }

  /** Returns the etcd executable to compare with, or null. */
  public @Nullable Path etcd() {
    return etcd;
  }

  /** Returns the server whose request mix should be imitated, or null. */
  public @Nullable Endpoint mixSource() {
    return like;
  }

  /** Returns the members of the external cluster to measure, if any. */
  public List<Endpoint> endpoints() {
    return endpoints;
  }

  /** Returns the number of event loops in the load generator. */
  public int threads() {
    return threads;
  }

  /**
   * Returns the directory for the members' data. The default is the temporary directory, or the
   * working directory if the former is a RAM disk, where fsync would be free.
   */
  public Path dataDirectory() {
    if (dataDirectory != null) {
      return dataDirectory;
    }
    Path temporary = Path.of(System.getProperty("java.io.tmpdir"));
    return HostInfo.isRamDisk(temporary) ? Path.of("").toAbsolutePath() : temporary;
  }

  public @Nullable Path output() {
    return output;
  }

  public @Nullable Path markdown() {
    return markdown;
  }
}
