package io.mooring.bench.options;

import io.mooring.bench.client.Endpoint;
import io.mooring.bench.target.Machine;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of a whole run: its targets, the load generator, and the files that it writes. */
public final class RunOptions {

  @Option(
      names = "--engines",
      split = ",",
      description =
          "these engines only. One may come again with settings:"
              + " lmdb,rocksdb,rocksdb:compression=zstd [all]")
  private List<EngineChoice> engines = new ArrayList<>();

  @Option(
      names = "--engine-option",
      paramLabel = "ENGINE.NAME=VALUE",
      description = "a setting for all targets with that engine; may be repeated")
  private List<String> engineOptions = new ArrayList<>();

  @Option(
      names = "--against",
      description = "a real etcd beside them, from the PATH; or etcd=/path/of/etcd")
  private @Nullable Path etcd;

  @Option(
      names = "--production",
      description =
          "three members with TLS, a user with a role, the preset for a registry, and 100000 keys")
  private boolean production;

  @Option(
      names = "--peer-delay",
      description = "Network delay to add between members, in each direction, such as 2ms")
  private long peerDelayNs;

  @Option(
      names = "--like",
      description =
          "adds the mix that a running Mooring or etcd has served; only reads its metrics")
  private @Nullable Endpoint like;

  @Option(
      names = "--endpoints",
      split = ",",
      description = "measures running members; the keys they get are deleted at the end")
  private List<Endpoint> endpoints = new ArrayList<>();

  /** Two cores are best shared with one. */
  @Option(names = "--threads", description = "of the load generator [a quarter of the cores]")
  private int threads = Math.max(1, Runtime.getRuntime().availableProcessors() / 4);

  @Option(
      names = "--data-dir",
      description = "for the servers' data; choose the disk that you mean")
  private @Nullable Path dataDirectory;

  @Option(
      names = "--output",
      description = "the page, with its figures as JSON beside it [mooring-bench-TIME.html]")
  private @Nullable Path output;

  @Option(names = "--markdown", description = "the page as Markdown, too")
  private @Nullable Path markdown;

  /** Returns the engines that were named; empty if none was. */
  public List<EngineChoice> engines() {
    return engines;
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

  /** Returns the program of etcd to compare with, or null. */
  public @Nullable Path etcd() {
    return etcd;
  }

  /** Returns the server whose mix of operations is to be imitated, or null. */
  public @Nullable Endpoint like() {
    return like;
  }

  /** Returns the running members that are measured. */
  public List<Endpoint> endpoints() {
    return endpoints;
  }

  /** Returns the number of event loops of the load generator. */
  public int threads() {
    return threads;
  }

  /** Unless one is named, chooses a place on a disk: in memory every sync would be free. */
  public Path dataDirectory() {
    if (dataDirectory != null) {
      return dataDirectory;
    }
    Path temporary = Path.of(System.getProperty("java.io.tmpdir"));
    return Machine.isInMemory(temporary) ? Path.of("").toAbsolutePath() : temporary;
  }

  public @Nullable Path output() {
    return output;
  }

  public @Nullable Path markdown() {
    return markdown;
  }
}
