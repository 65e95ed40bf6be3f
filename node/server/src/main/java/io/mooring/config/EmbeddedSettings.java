package io.mooring.config;

import io.mooring.base.MemberUrl;
import io.mooring.net.tls.TlsProvider;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a member embedded in an application. The flags and validation are the same as for
 * the server, but environment variables are ignored and the defaults differ: an embedded member
 * uses well-known ports and a permanent data directory only if they are configured, and it
 * advertises its listen URLs. Immutable.
 */
public final class EmbeddedSettings {

  /** Flags that have no effect, because the application's logging backend controls logging. */
  private static final List<String> LOG_FLAGS =
      List.of(
          "log-level",
          "log-format",
          "log-outputs",
          "enable-log-rotation",
          "log-rotation-config-json");

  private final Set<String> engines;
  private final Map<String, String> flags;
  private final Settings settings;
  private final NodeConfig config;

  private EmbeddedSettings(Map<String, String> flags, Set<String> engines) {
    this.engines = engines;
    this.flags = flags;
    this.settings = Settings.resolve(flags, Map.of());
    this.config = NodeConfig.read(settings, engines);
  }

  /**
   * Reads and validates the settings without modifying any file or opening any socket.
   *
   * @param explicitFlags values by flag name; one of them may name a configuration file
   * @param engines the names of the available storage engines
   * @param storedEngine returns the engine that wrote a data directory, or null if there is none
   * @throws ConfigException if a setting is unknown or invalid; the message names the first such
   *     setting and the problem
   */
  public static EmbeddedSettings read(
      Map<String, String> explicitFlags,
      Set<String> engines,
      Function<Path, @Nullable String> storedEngine) {
    explicitFlags.keySet().forEach(EmbeddedSettings::checkName);
    Settings configured = Settings.resolve(explicitFlags, Map.of());
    Map<String, String> flags = new LinkedHashMap<>(explicitFlags);
    addClientUrls(configured, flags);
    addPeerUrls(configured, flags);
    Path dataDir = configured.get("data-dir").path(configured.get("data-dir").value());
    if (dataDir == null && configured.isSet("data-dir")) {
      // More likely an unset variable than an intent to lose the data at the next shutdown.
      throw configured
          .get("data-dir")
          .invalid("must not be empty; omit it to use a temporary directory");
    }
    if (dataDir == null && !configured.isSet("unsafe-no-fsync")) {
      flags.put("unsafe-no-fsync", "true");
    }
    if (!isGiven(configured, TlsProvider.FLAG)) {
      // The application may use any release of Netty's native TLS library.
      flags.put(TlsProvider.FLAG, "jdk");
    }
    if (engines.isEmpty()) {
      throw ConfigException.of(
          "storage-engine: no storage engine found on the class path; add"
              + " io.mooring:mooring-storage-memory, mooring-storage-lmdb or"
              + " mooring-storage-rocksdb");
    }
    if (!isGiven(configured, "storage-engine")) {
      String stored = dataDir == null ? null : storedEngine.apply(dataDir);
      flags.put("storage-engine", stored == null ? defaultEngine(configured, engines) : stored);
    }
    EmbeddedSettings read = new EmbeddedSettings(flags, engines);
    read.checkPeerPorts();
    return read;
  }

  /**
   * Checks that a flag with this name exists.
   *
   * @throws ConfigException if it does not; the message suggests the most similar flag
   */
  public static void checkName(String flag) {
    if (FlagCatalogue.instance().find(flag) == null) {
      String hint = Suggestions.flagHint(flag, FlagCatalogue.instance().names(), "");
      throw ConfigException.of("unknown setting " + ConfigException.quote(flag) + hint);
    }
  }

  private static boolean isGiven(Settings settings, String flag) {
    return settings.isSet(flag) && !settings.get(flag).value().isBlank();
  }

  private static String defaultEngine(Settings configured, Set<String> engines) {
    String serverDefault = configured.get("storage-engine").flag().defaultValue();
    return Stream.of(serverDefault, "memory")
        .filter(engines::contains)
        .findFirst()
        .orElse(Collections.min(engines));
  }

  private static void addClientUrls(Settings configured, Map<String, String> flags) {
    boolean hasListenUrls = isGiven(configured, "listen-client-urls");
    if (!hasListenUrls) {
      flags.put("listen-client-urls", ephemeralLoopbackUrl(configured, ""));
    }
    if (!isGiven(configured, "advertise-client-urls")) {
      flags.put(
          "advertise-client-urls",
          hasListenUrls
              ? reachableUrls(configured.get("listen-client-urls"))
              : ephemeralLoopbackUrl(configured, ""));
    }
  }

  /**
   * Derives the missing peer URL flags. Any one of the three flags that specify this member's peer
   * URLs is sufficient.
   */
  private static void addPeerUrls(Settings configured, Map<String, String> flags) {
    boolean hasListenUrls = isGiven(configured, "listen-peer-urls");
    String advertised = String.join(",", configured.get("initial-advertise-peer-urls").list());
    if (!isGiven(configured, "initial-advertise-peer-urls")) {
      advertised = peerUrlsFromInitialCluster(configured);
      if (advertised.isEmpty()) {
        advertised =
            hasListenUrls
                ? reachableUrls(configured.get("listen-peer-urls"))
                : ephemeralLoopbackUrl(configured, "peer-");
      }
      flags.put("initial-advertise-peer-urls", advertised);
    }
    if (!hasListenUrls) {
      flags.put("listen-peer-urls", advertised);
    }
  }

  /**
   * Returns the default URL, which uses TLS if the flags with the given prefix provide a
   * certificate.
   */
  private static String ephemeralLoopbackUrl(Settings configured, String prefix) {
    boolean secure =
        isGiven(configured, prefix + "cert-file") || configured.get(prefix + "auto-tls").isTrue();
    return (secure ? "https" : "http") + "://127.0.0.1:0";
  }

  private static String peerUrlsFromInitialCluster(Settings configured) {
    String prefix = configured.get("name").text() + "=";
    return !isGiven(configured, "initial-cluster")
        ? ""
        : configured.get("initial-cluster").list().stream()
            .filter(entry -> entry.startsWith(prefix))
            .map(entry -> entry.substring(prefix.length()))
            .collect(Collectors.joining(","));
  }

  private static String reachableUrls(Setting listen) {
    return listen.list().stream()
        .map(text -> DefaultHost.replaceWildcard(UrlSettings.parseUrl(listen, text)).toString())
        .collect(Collectors.joining(","));
  }

  /**
   * Rejects peer port 0 in a multi-member cluster, because the other members must know the port in
   * advance.
   */
  private void checkPeerPorts() {
    boolean multiMember = config.cluster().joinsExisting() || config.cluster().members().size() > 1;
    List<URI> configured = config.cluster().members().getOrDefault(config.name(), List.of());
    if (multiMember && configured.stream().anyMatch(url -> MemberUrl.port(url) == 0)) {
      throw ConfigException.of(
          "initial-cluster: a cluster member requires a fixed peer port, because the other members"
              + " must know it in advance; only a single-member cluster can use port 0");
    }
  }

  /** Returns a copy of these settings with the given flags replaced. */
  public EmbeddedSettings with(Map<String, String> replaced) {
    Map<String, String> all = new LinkedHashMap<>(flags);
    all.putAll(replaced);
    return new EmbeddedSettings(all, engines);
  }

  public NodeConfig config() {
    return config;
  }

  /**
   * Returns whether a data directory was specified. If not, the one in {@link #config} must not be
   * used.
   */
  public boolean hasDataDir() {
    return settings.isSet("data-dir");
  }

  /**
   * Returns the value of a flag, or its default.
   *
   * @throws ConfigException if there is no such flag
   */
  public String value(String flag) {
    checkName(flag);
    return settings.get(flag).value();
  }

  /** Returns server log messages about settings that have no effect. */
  public List<String> notes() {
    List<String> notes = new ArrayList<>(settings.notes());
    LOG_FLAGS.stream()
        .filter(settings::isSet)
        .forEach(flag ->
            notes.add(flag + " has no effect: the embedding application configures logging"));
    return notes;
  }
}
