package io.mooring;

import io.mooring.base.Resources;
import io.mooring.config.CommandLineParser;
import io.mooring.config.ConfigException;
import io.mooring.config.EmbeddedSettings;
import io.mooring.member.EmbeddedMember;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Configures a {@link MooringMember}. {@link #flag} sets any server flag by name. The other methods
 * are shortcuts for common flags, and their documentation says which. If a flag is set twice, the
 * last value wins, except that {@code engine-option} values accumulate. Values are validated
 * together, by {@link #build} or when the member is started.
 *
 * <p>The defaults are the same as the server's, except for the data directory, URLs, memory and
 * threads. Not thread-safe.
 */
public final class MemberBuilder {

  private static final long DEFAULT_MEMORY_BYTES = 256L << 20;

  private final Map<String, String> flags = new LinkedHashMap<>();
  private long memoryBytes = Math.min(DEFAULT_MEMORY_BYTES, Resources.PROCESS.heapBytes());
  private int eventLoops = 1;
  private @Nullable Consumer<? super MemberException> onFatal;
  private Runnable onRemoved = () -> {};

  MemberBuilder() {}

  /**
   * Sets any server flag. The logging flags have no effect.
   *
   * @param name the flag's name as on the command line, with or without the leading dashes, such as
   *     {@code quota-backend-bytes}
   * @param value the value as on the command line
   * @return this builder
   * @throws IllegalArgumentException if there is no such flag; the message suggests the closest
   *     match
   */
  public MemberBuilder flag(String name, String value) {
    return set(Objects.requireNonNull(name, "name").replaceFirst("^--?", ""), value);
  }

  /**
   * An alias for {@link #flag} that takes the name without leading dashes.
   *
   * @param flag the flag's name, without leading dashes
   * @param value the value as on the command line
   * @return this builder
   * @throws IllegalArgumentException if there is no such flag; the message suggests the closest
   *     match
   */
  public MemberBuilder set(String flag, String value) {
    Objects.requireNonNull(value, checkName(flag));
    flags.merge(flag, value, (first, last) -> CommandLineParser.mergeRepeated(flag, first, last));
    return this;
  }

  /**
   * Sets flags from a server command line.
   *
   * @param arguments the command line, such as {@code "--name=a", "--max-txn-ops", "256"}
   * @return this builder
   * @throws IllegalArgumentException if a flag is unknown, or an argument does not belong to any
   *     flag
   */
  public MemberBuilder flags(String... arguments) {
    CommandLineParser.Parsed parsed;
    try {
      parsed = CommandLineParser.parse(arguments);
    } catch (ConfigException e) {
      throw new IllegalArgumentException(e.getMessage());
    }
    if (parsed.action() != CommandLineParser.Action.START) {
      throw new IllegalArgumentException("--help and --version are not member settings");
    }
    parsed.flags().forEach(this::set);
    return this;
  }

  /**
   * Sets {@code config-file}. Values set on this builder take precedence over the file.
   *
   * @param file a server configuration file
   * @return this builder
   */
  public MemberBuilder configFile(Path file) {
    return set("config-file", file.toString());
  }

  /**
   * Sets {@code name}.
   *
   * @param name a name that is unique in the cluster; defaults to {@code default}
   * @return this builder
   */
  public MemberBuilder name(String name) {
    return set("name", name);
  }

  /**
   * Sets {@code data-dir}. If it is not set, the member uses a temporary directory, which is not
   * synced and is deleted at shutdown.
   *
   * @param directory the data directory, which is created if it does not exist. Only one member can
   *     use it at a time
   * @return this builder
   */
  public MemberBuilder dataDir(Path directory) {
    return set("data-dir", directory.toAbsolutePath().toString());
  }

  /**
   * Sets {@code storage-engine}. By default, an existing data directory keeps its engine, and a new
   * one uses the first engine on the class path, preferring {@code lmdb} and then {@code memory}.
   * If the directory was written by a different engine than the one set here, its store is
   * converted at startup.
   *
   * @param name {@code memory}, {@code lmdb}, {@code rocksdb}, or the name of another engine on the
   *     class path
   * @return this builder
   */
  public MemberBuilder engine(String name) {
    return set("storage-engine", name);
  }

  /**
   * Adds an {@code engine-option}.
   *
   * @param name an option of the member's engine, such as {@code cache-bytes}
   * @param value the value as on the command line
   * @return this builder
   */
  public MemberBuilder engineOption(String name, String value) {
    return set(
        "engine-option",
        Objects.requireNonNull(name, "name") + "=" + Objects.requireNonNull(value, name));
  }

  /**
   * Sets {@code listen-client-urls}. The member also advertises these URLs unless {@code
   * advertise-client-urls} is set. The default is a free port on 127.0.0.1.
   *
   * @param urls one or more URLs, such as {@code http://0.0.0.0:2379}; port 0 selects a free port
   * @return this builder
   * @throws IllegalArgumentException if no URL is given
   */
  public MemberBuilder clientUrls(String... urls) {
    return setUrls("listen-client-urls", urls);
  }

  /**
   * Sets {@code listen-peer-urls}. The member also advertises these URLs unless it has an entry in
   * {@link #initialCluster} or {@code initial-advertise-peer-urls} is set. The default is the URL
   * in that entry, or else a free port on 127.0.0.1.
   *
   * @param urls one or more URLs, such as {@code http://0.0.0.0:2380}; for a member that starts
   *     alone, port 0 selects a free port
   * @return this builder
   * @throws IllegalArgumentException if no URL is given
   */
  public MemberBuilder peerUrls(String... urls) {
    return setUrls("listen-peer-urls", urls);
  }

  /**
   * Makes the member bootstrap a new cluster with others on its first startup. Sets {@code
   * initial-cluster}, and sets {@code initial-cluster-state} to {@code new}. After a restart, the
   * membership comes from the data directory.
   *
   * @param peerUrls the peer URL of each initial member by name, including this one; must be the
   *     same on all of them
   * @return this builder
   * @throws IllegalArgumentException if the map is empty, a name or URL contains a comma, or a name
   *     contains {@code =}
   */
  public MemberBuilder initialCluster(Map<String, String> peerUrls) {
    return setCluster(peerUrls, "new");
  }

  /**
   * Makes the member join a running cluster on its first startup. It must already have been added
   * to that cluster. Sets {@code initial-cluster}, and sets {@code initial-cluster-state} to {@code
   * existing}.
   *
   * @param peerUrls the peer URL of each member by name, including this one
   * @return this builder
   * @throws IllegalArgumentException if the map is empty, a name or URL contains a comma, or a name
   *     contains {@code =}
   */
  public MemberBuilder joinCluster(Map<String, String> peerUrls) {
    return setCluster(peerUrls, "existing");
  }

  /**
   * Sets {@code cert-file} and {@code key-file}, which are used for {@code https} client URLs. The
   * default client URL then uses {@code https}. The files are reloaded when they change.
   *
   * @param certificate a PEM file with the certificate and its chain
   * @param key a PEM file with its private key
   * @return this builder
   */
  public MemberBuilder clientTls(Path certificate, Path key) {
    return set("cert-file", certificate.toString()).set("key-file", key.toString());
  }

  /**
   * Sets {@code peer-cert-file}, {@code peer-key-file}, {@code peer-trusted-ca-file} and {@code
   * peer-client-cert-auth}, so that members authenticate each other with mutual TLS on {@code
   * https} peer URLs.
   *
   * @param certificate a PEM file with the certificate and its chain
   * @param key a PEM file with its private key
   * @param trustedCa a PEM file with the other members' CAs
   * @return this builder
   */
  public MemberBuilder peerTls(Path certificate, Path key, Path trustedCa) {
    return set("peer-cert-file", certificate.toString())
        .set("peer-key-file", key.toString())
        .set("peer-trusted-ca-file", trustedCa.toString())
        .set("peer-client-cert-auth", "true");
  }

  /**
   * Sets {@code heartbeat-interval}.
   *
   * @param interval the interval in whole milliseconds, at most 10 s; defaults to 100 ms
   * @return this builder
   */
  public MemberBuilder heartbeatInterval(Duration interval) {
    return set("heartbeat-interval", Long.toString(interval.toMillis()));
  }

  /**
   * Sets {@code election-timeout}, which should be well above the application's longest garbage
   * collection pause.
   *
   * @param timeout the timeout in whole milliseconds, from five heartbeat intervals to 50 s;
   *     defaults to 1 s
   * @return this builder
   */
  public MemberBuilder electionTimeout(Duration timeout) {
    return set("election-timeout", Long.toString(timeout.toMillis()));
  }

  /**
   * Sets {@code auto-compaction-retention}, and sets {@code auto-compaction-mode} to {@code
   * periodic}.
   *
   * @param retention how long old revisions are kept; zero keeps them forever
   * @return this builder
   * @throws IllegalArgumentException if the retention is negative
   */
  public MemberBuilder autoCompaction(Duration retention) {
    if (retention.isNegative()) {
      throw new IllegalArgumentException(
          "auto-compaction-retention: " + retention + ": must not be negative");
    }
    return set("auto-compaction-mode", "periodic")
        .set("auto-compaction-retention", TimeUnit.NANOSECONDS.convert(retention) + "ns");
  }

  /**
   * Sets the amount of memory that the member treats as its heap. All of its limits are derived
   * from this, just as the server's are from {@code -Xmx}: caches, queues, watchers, connections,
   * and the {@code memory} engine's quota. Nothing is allocated up front.
   *
   * @param bytes from 32 MiB to the heap size; defaults to 256 MiB, or the heap size if that is
   *     smaller
   * @return this builder
   */
  public MemberBuilder memoryBudget(long bytes) {
    memoryBytes = bytes;
    return this;
  }

  /**
   * Sets the number of event loops that serve clients. This also sizes the thread pools for large
   * reads and authentication, which the server sizes by the number of processors.
   *
   * @param count from 1 to 1024; defaults to 1
   * @return this builder
   */
  public MemberBuilder eventLoops(int count) {
    eventLoops = count;
    return this;
  }

  /**
   * Sets the callback for a fatal error in a running member, such as a disk failure, on which the
   * server would exit. The member logs the error and closes itself, and then runs the callback once
   * on a dedicated thread. The callback may block, start the member again, or exit the process. An
   * error during startup fails the startup instead, and one during {@link MooringMember#close} is
   * thrown from that method.
   *
   * @param callback receives the error. If no callback is set, {@link MooringMember#close} throws
   *     the error
   * @return this builder
   */
  public MemberBuilder onFatal(Consumer<? super MemberException> callback) {
    onFatal = Objects.requireNonNull(callback, "callback");
    return this;
  }

  /**
   * Sets the callback for when a running member is removed from the cluster. The member closes
   * itself, and then runs the callback once on a dedicated thread.
   *
   * @param callback the action to run; the default does nothing
   * @return this builder
   */
  public MemberBuilder onRemoved(Runnable callback) {
    onRemoved = Objects.requireNonNull(callback, "callback");
    return this;
  }

  /**
   * Validates the settings, without modifying any file or opening any socket.
   *
   * @return the current settings, which later changes to this builder do not affect
   * @throws IllegalArgumentException if a setting is invalid; the message names the first such
   *     setting and the rule that it violates
   */
  public MemberConfig build() {
    return new MemberConfig(
        copy(), EmbeddedMember.settings(flags), EmbeddedMember.resources(memoryBytes, eventLoops));
  }

  /**
   * Starts a member and waits until it is ready to serve; see {@link MooringMember#start}.
   *
   * @return the running member, which the caller must close
   * @throws IllegalArgumentException if a setting is invalid; the message names the first such
   *     setting and the rule that it violates
   * @throws MemberException if the member cannot start
   */
  public MooringMember start() {
    return MooringMember.start(build());
  }

  /**
   * Starts a member without waiting for it; see {@link MooringMember#startAsync}.
   *
   * @return a future that completes when the member is ready to serve
   * @throws IllegalArgumentException if a setting is invalid; the message names the first such
   *     setting and the rule that it violates
   */
  public CompletableFuture<MooringMember> startAsync() {
    return MooringMember.startAsync(build());
  }

  private MemberBuilder setUrls(String flag, String... urls) {
    String list = String.join(",", List.of(urls));
    if (list.isBlank()) {
      throw new IllegalArgumentException(flag + ": at least one URL is required");
    }
    return set(flag, list);
  }

  private MemberBuilder setCluster(Map<String, String> peerUrls, String state) {
    if (peerUrls.isEmpty()) {
      throw new IllegalArgumentException("initial-cluster: at least one member is required");
    }
    StringJoiner list = new StringJoiner(",");
    new TreeMap<>(peerUrls)
        .forEach((name, url) -> {
          if (name.contains(",") || name.contains("=") || url.contains(",")) {
            throw new IllegalArgumentException(
                "initial-cluster: "
                    + name
                    + ": each member needs one URL and a name without ',' or '='");
          }
          list.add(name + "=" + url);
        });
    return set("initial-cluster", list.toString()).set("initial-cluster-state", state);
  }

  static String checkName(String flag) {
    try {
      EmbeddedSettings.checkName(Objects.requireNonNull(flag, "flag"));
      return flag;
    } catch (ConfigException e) {
      throw new IllegalArgumentException(e.getMessage());
    }
  }

  MemberBuilder copy() {
    MemberBuilder copy = new MemberBuilder();
    copy.flags.putAll(flags);
    copy.onFatal = onFatal;
    return copy.memoryBudget(memoryBytes).eventLoops(eventLoops).onRemoved(onRemoved);
  }

  boolean hasFatalErrorHandler() {
    return onFatal != null;
  }

  EmbeddedMember.Listener listener() {
    return new EmbeddedMember.Listener() {
      @Override
      public void onFatalError(EmbeddedMember.Fault fault) {
        if (onFatal != null) {
          onFatal.accept(MemberException.of(fault));
        }
      }

      @Override
      public void onRemoved() {
        onRemoved.run();
      }
    };
  }
}
