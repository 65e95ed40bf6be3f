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
 * Collects the settings of a {@link MooringMember}. {@link #flag} takes every flag of the server by
 * its name; the other methods stand for the common ones, and name them. Of two values for a flag
 * the last counts; those of {@code engine-option} add up. Values are checked together, by {@link
 * #build} or a start.
 *
 * <p>The defaults are those of the server, except for the data directory, the URLs, the memory and
 * the threads. One thread at a time.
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
   * Sets any setting of the server. Those of its log output have no effect.
   *
   * @param name as on the command line, with or without the leading dashes, such as {@code
   *     quota-backend-bytes}
   * @param value as on the command line
   * @return this builder
   * @throws IllegalArgumentException if there is no such flag; the message names the most similar
   *     one
   */
  public MemberBuilder flag(String name, String value) {
    return set(Objects.requireNonNull(name, "name").replaceFirst("^--?", ""), value);
  }

  /**
   * Another name for {@link #flag}.
   *
   * @param flag the name of a flag without dashes
   * @param value as on the command line
   * @return this builder
   * @throws IllegalArgumentException if there is no such flag; the message names the most similar
   *     one
   */
  public MemberBuilder set(String flag, String value) {
    Objects.requireNonNull(value, checkName(flag));
    flags.merge(flag, value, (first, last) -> CommandLineParser.repeated(flag, first, last));
    return this;
  }

  /**
   * Sets the settings of a command line of the server.
   *
   * @param arguments such as {@code "--name=a", "--max-txn-ops", "256"}
   * @return this builder
   * @throws IllegalArgumentException for an unknown flag, or a word that belongs to none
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
   * Sets {@code config-file}. What is set on this builder wins over the file.
   *
   * @param file a configuration file of the server
   * @return this builder
   */
  public MemberBuilder configFile(Path file) {
    return set("config-file", file.toString());
  }

  /**
   * Sets {@code name}.
   *
   * @param name unique in the cluster; {@code default} by default
   * @return this builder
   */
  public MemberBuilder name(String name) {
    return set("name", name);
  }

  /**
   * Sets {@code data-dir}. Without it the member has a temporary directory, which it does not sync,
   * and deletes when it stops.
   *
   * @param directory created if it is absent; one member at a time can use it
   * @return this builder
   */
  public MemberBuilder dataDir(Path directory) {
    return set("data-dir", directory.toAbsolutePath().toString());
  }

  /**
   * Sets {@code storage-engine}. By default a data directory keeps its engine, and a new one gets
   * the first that is on the class path of {@code lmdb}, {@code memory} and any others. If the
   * directory holds another engine than this one, the start converts its store.
   *
   * @param name {@code memory}, {@code lmdb}, {@code rocksdb}, or that of another engine on the
   *     class path
   * @return this builder
   */
  public MemberBuilder engine(String name) {
    return set("storage-engine", name);
  }

  /**
   * Adds to {@code engine-option}.
   *
   * @param name an option of the member's engine, such as {@code cache-bytes}
   * @param value as on the command line
   * @return this builder
   */
  public MemberBuilder engineOption(String name, String value) {
    return set(
        "engine-option",
        Objects.requireNonNull(name, "name") + "=" + Objects.requireNonNull(value, name));
  }

  /**
   * Sets {@code listen-client-urls}, which the member also advertises unless {@code
   * advertise-client-urls} is set. The default is a free port of 127.0.0.1.
   *
   * @param urls one or more, such as {@code http://0.0.0.0:2379}; port 0 stands for a free port
   * @return this builder
   * @throws IllegalArgumentException if there is none
   */
  public MemberBuilder clientUrls(String... urls) {
    return setUrls("listen-client-urls", urls);
  }

  /**
   * Sets {@code listen-peer-urls}, which the member also advertises unless it has an entry in its
   * {@link #initialCluster} or {@code initial-advertise-peer-urls} is set. The default is that
   * entry, or else a free port of 127.0.0.1.
   *
   * @param urls one or more, such as {@code http://0.0.0.0:2380}; for a member that starts alone,
   *     port 0 stands for a free port
   * @return this builder
   * @throws IllegalArgumentException if there is none
   */
  public MemberBuilder peerUrls(String... urls) {
    return setUrls("listen-peer-urls", urls);
  }

  /**
   * Makes the first start found a cluster with others: sets {@code initial-cluster}, and {@code
   * initial-cluster-state} to {@code new}. Later starts take the members from the data directory.
   *
   * @param peerUrls the peer URL of each member by its name, this one included; equal for all of
   *     them
   * @return this builder
   * @throws IllegalArgumentException if there is no member, or a name or URL has a comma
   */
  public MemberBuilder initialCluster(Map<String, String> peerUrls) {
    return setCluster(peerUrls, "new");
  }

  /**
   * Makes the first start join a running cluster, to which this member has been added before: sets
   * {@code initial-cluster}, and {@code initial-cluster-state} to {@code existing}.
   *
   * @param peerUrls the peer URL of each member by its name, this one included
   * @return this builder
   * @throws IllegalArgumentException if there is no member, or a name or URL has a comma
   */
  public MemberBuilder joinCluster(Map<String, String> peerUrls) {
    return setCluster(peerUrls, "existing");
  }

  /**
   * Sets {@code cert-file} and {@code key-file}, for the client URLs with {@code https}; the
   * default URL becomes one. The files are reloaded when they change.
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
   * peer-client-cert-auth}: on peer URLs with {@code https}, the members prove to each other who
   * they are.
   *
   * @param certificate a PEM file with the certificate and its chain
   * @param key a PEM file with its private key
   * @param trustedCa a PEM file with the CAs of the other members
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
   * @param interval whole milliseconds, at most 10 s; 100 ms by default
   * @return this builder
   */
  public MemberBuilder heartbeatInterval(Duration interval) {
    return set("heartbeat-interval", Long.toString(interval.toMillis()));
  }

  /**
   * Sets {@code election-timeout}. It should be well above the longest pause of the program's
   * garbage collector.
   *
   * @param timeout whole milliseconds, from five heartbeat intervals to 50 s; 1 s by default
   * @return this builder
   */
  public MemberBuilder electionTimeout(Duration timeout) {
    return set("election-timeout", Long.toString(timeout.toMillis()));
  }

  /**
   * Sets {@code auto-compaction-retention}, and {@code auto-compaction-mode} to {@code periodic}.
   *
   * @param retention how long old revisions are kept; zero for ever
   * @return this builder
   * @throws IllegalArgumentException if it is negative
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
   * Sets the memory that the member regards as its heap. All its limits follow from it as those of
   * the server do from {@code -Xmx}: caches, queues, watchers, connections, and the quota of the
   * engine {@code memory}. Nothing is allocated in advance.
   *
   * @param bytes from 32 MiB to the size of the heap; by default 256 MiB, or the heap if that is
   *     smaller
   * @return this builder
   */
  public MemberBuilder memoryBudget(long bytes) {
    memoryBytes = bytes;
    return this;
  }

  /**
   * Sets the number of event loops that serve clients. The threads for large reads and for logins
   * follow it, as those of the server follow the number of processors.
   *
   * @param count from 1 to 1024; 1 by default
   * @return this builder
   */
  public MemberBuilder eventLoops(int count) {
    eventLoops = count;
    return this;
  }

  /**
   * Sets what happens after a fault that a running member cannot survive, such as a failing disk,
   * where the server would exit. The member logs the fault and closes itself; then the callback
   * runs once, on a thread of its own. It may block, start the member again, or end the process. A
   * fault during the start fails the start instead, and one during {@link MooringMember#close} is
   * thrown there.
   *
   * @param callback gets the reason; without one, {@link MooringMember#close} throws it
   * @return this builder
   */
  public MemberBuilder onFatal(Consumer<? super MemberException> callback) {
    onFatal = Objects.requireNonNull(callback, "callback");
    return this;
  }

  /**
   * Sets what happens when the cluster has removed a running member. The member closes itself; then
   * the callback runs once, on a thread of its own.
   *
   * @param callback by default nothing happens
   * @return this builder
   */
  public MemberBuilder onRemoved(Runnable callback) {
    onRemoved = Objects.requireNonNull(callback, "callback");
    return this;
  }

  /**
   * Checks the settings. Changes no file and opens no socket.
   *
   * @return the settings as they are now; later changes of this builder do not affect them
   * @throws IllegalArgumentException names the first setting that is invalid, and the rule
   */
  public MemberConfig build() {
    return new MemberConfig(
        copy(), EmbeddedMember.settings(flags), EmbeddedMember.resources(memoryBytes, eventLoops));
  }

  /**
   * Starts a member and waits until it serves, see {@link MooringMember#start}.
   *
   * @return the running member, which the caller must close
   * @throws IllegalArgumentException names the first setting that is invalid, and the rule
   * @throws MemberException if it cannot start
   */
  public MooringMember start() {
    return MooringMember.start(build());
  }

  /**
   * Starts a member without waiting for it, see {@link MooringMember#startAsync}.
   *
   * @return completes when the member serves
   * @throws IllegalArgumentException names the first setting that is invalid, and the rule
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
        .forEach(
            (name, url) -> {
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

  boolean handlesFaults() {
    return onFatal != null;
  }

  EmbeddedMember.Listener listener() {
    return new EmbeddedMember.Listener() {
      @Override
      public void failed(EmbeddedMember.Fault fault) {
        if (onFatal != null) {
          onFatal.accept(MemberException.of(fault));
        }
      }

      @Override
      public void removed() {
        onRemoved.run();
      }
    };
  }
}
