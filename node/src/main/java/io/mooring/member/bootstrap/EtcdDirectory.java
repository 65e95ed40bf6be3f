package io.mooring.member.bootstrap;

import io.mooring.config.NodeConfig;
import io.mooring.member.datadir.DataDirectory;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects an etcd data directory. If a member started empty alongside etcd's data, its clients
 * would think that everything had been deleted.
 */
public final class EtcdDirectory {

  private static final Logger LOG = LoggerFactory.getLogger(EtcdDirectory.class);

  private static final String DEFAULT_SUFFIX = ".mooring";

  private EtcdDirectory() {}

  /**
   * Looks for etcd data where this member is about to store its own. Modifies nothing.
   *
   * @param firstStart whether the directory contains no Mooring member yet
   * @throws io.mooring.base.StartupException if a first startup finds etcd data; the message
   *     includes the command that converts it
   */
  public static void check(NodeConfig config, boolean firstStart) {
    Path root = config.dataDir().toAbsolutePath().normalize();
    if (firstStart) {
      rejectEtcdData(config);
    }
    if (containsEtcdData(root)) {
      LOG.warn("data-dir: {}: ignoring member/snap and member/wal, which contain etcd data", root);
    }
    Path etcdDefault = root.resolveSibling(config.name() + ".etcd");
    if (firstStart
        && root.endsWith(config.name() + DEFAULT_SUFFIX)
        && containsEtcdData(etcdDefault)) {
      LOG.warn(
          "data-dir: {} is empty, but {} contains etcd data; to see the command that converts it,"
              + " start with that directory as --data-dir",
          root,
          etcdDefault);
    }
  }

  /** Throws if the data directory contains etcd data, as {@link #check} does on first startup. */
  public static void rejectEtcdData(NodeConfig config) {
    Path root = config.dataDir().toAbsolutePath().normalize();
    if (containsEtcdData(root)) {
      throw DataDirectory.error(
          root,
          "contains etcd data. Stop etcd cleanly, then convert the data (using a copy of the same"
              + " db file for every member) with: "
              + conversionCommand(root, config));
    }
  }

  /** Installers create {@code snap} and {@code wal} in advance, so only files inside them count. */
  private static boolean containsEtcdData(Path root) {
    File[] log = root.resolve("member/wal").toFile().listFiles((in, name) -> name.endsWith(".wal"));
    return Files.exists(root.resolve("member/snap/db")) || (log != null && log.length > 0);
  }

  /**
   * Returns a shell command that converts the data, so that the member starts with the same
   * settings.
   */
  private static String conversionCommand(Path root, NodeConfig config) {
    Path kept = root.resolve("member.etcd");
    List<String> members = new ArrayList<>();
    for (Map.Entry<String, List<String>> member : members(config).entrySet()) {
      member.getValue().forEach(url -> members.add(member.getKey() + "=" + url));
    }
    return shell("mv", root.resolve("member").toString(), kept.toString())
        + " && "
        + shell(
            "mooring",
            "snapshot",
            "restore",
            kept.resolve("snap/db").toString(),
            "--skip-hash-check",
            "--data-dir=" + root,
            "--storage-engine=" + config.engine(),
            "--name=" + config.name(),
            "--initial-cluster=" + String.join(",", members),
            "--initial-advertise-peer-urls="
                + String.join(",", PeerUrls.sortedStrings(config.urls().advertisePeer())));
  }

  private static Map<String, List<String>> members(NodeConfig config) {
    Map<String, List<String>> members = new TreeMap<>();
    config
        .cluster()
        .members()
        .forEach((name, urls) -> members.put(name, PeerUrls.sortedStrings(urls)));
    return members;
  }

  private static String shell(String... words) {
    return List.of(words).stream().map(EtcdDirectory::quote).collect(Collectors.joining(" "));
  }

  private static String quote(String word) {
    return word.matches("[\\w@%+=:,./-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
