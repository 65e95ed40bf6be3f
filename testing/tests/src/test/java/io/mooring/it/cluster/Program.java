package io.mooring.it.cluster;

import io.mooring.it.Release;
import io.mooring.it.ServerProcess;
import io.mooring.testing.TestCluster;
import io.mooring.testing.Tools;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A server program that accepts etcd's flags.
 *
 * @param name the name in reports
 * @param command the command line without the flags that every member gets
 */
public record Program(String name, List<String> command) {

  /** For tests that need one leader throughout: a short stall then causes no election. */
  public static final String STEADY_LEADER =
      "--election-timeout=" + TestCluster.STEADY_ELECTION_TIMEOUT_MS;

  /** For tests that fill a store and then compact it themselves, as an operator of etcd does. */
  public static final String MANUAL_COMPACTION = "--auto-compaction-by-space=false";

  /** Returns real etcd. Skips the test if etcd is not installed. */
  public static Program etcd() {
    String path = Tools.need("etcd", "etcd-server").toString();
    return new Program("etcd", List.of(path, "--logger", "zap", "--log-level", "warn"));
  }

  /** Returns Mooring from its jar, with a storage engine and further flags. */
  public static Program mooring(String engine, String... flags) {
    List<String> command = new ArrayList<>(ServerProcess.javaCommand());
    command.addAll(List.of("--storage-engine", engine));
    command.addAll(List.of(flags));
    return new Program("mooring-" + engine, command);
  }

  /** Returns an earlier release, which keeps its temporary files in the given directory. */
  public static Program of(Release release, Path temporary, String engine, String... flags) {
    List<String> command = new ArrayList<>(release.command(temporary));
    command.add("--storage-engine=" + engine);
    command.addAll(List.of(flags));
    return new Program("previous-" + engine, command);
  }

  /** Returns Mooring with each of the three engines, for a cluster that mixes them. */
  public static List<Program> mixed(String... flags) {
    return Stream.of("lmdb", "rocksdb", "memory").map(engine -> mooring(engine, flags)).toList();
  }

  /** Returns this program with environment variables, each as {@code NAME=value}. */
  public Program withEnvironment(String... variables) {
    List<String> longer = new ArrayList<>();
    longer.add(Tools.need("env", "coreutils").toString());
    longer.addAll(List.of(variables));
    longer.addAll(command);
    return new Program(name, longer);
  }

  /** Returns this program with a lower limit on open files. */
  public Program withFileLimit(int files) {
    List<String> longer = new ArrayList<>();
    longer.add(Tools.need("prlimit", "util-linux").toString());
    longer.add("--nofile=" + files);
    longer.addAll(command);
    return new Program(name, longer);
  }

  /** Returns the URL that a member advertises for a port: HTTPS if it has {@code --certs-dir}. */
  String url(int port) {
    boolean hasCertificates = command.stream().anyMatch(flag -> flag.startsWith("--certs-dir"));
    return (hasCertificates ? "https" : "http") + "://127.0.0.1:" + port;
  }

  /** Returns Mooring with further flags for its JVM, which override earlier ones. */
  public Program withJvmFlags(String... flags) {
    List<String> longer = new ArrayList<>(command);
    longer.addAll(command.indexOf("-jar"), List.of(flags));
    return new Program(name, longer);
  }
}
