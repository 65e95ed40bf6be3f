package io.mooring.cli.cluster;

import io.mooring.base.IoReason;
import io.mooring.base.ParseFailure;
import io.mooring.base.StartupException;
import io.mooring.config.CommandLineParser;
import java.io.IOException;
import java.io.Reader;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The definition of a cluster on this machine. It is saved as {@code cluster.properties} in the
 * cluster's directory, so later commands need only the directory.
 *
 * @param engines the engine of each member
 * @param portOffset added to every port
 * @param flags additional server flags, passed to every member
 */
public record LocalCluster(
    Path directory, List<String> engines, int portOffset, List<String> flags) {

  /** A seventh member would need ports above 65535. */
  static final int MAX_MEMBERS = 6;

  /** Keeps the sixth member's highest port, 62380 plus the offset, below 65536. */
  static final int MAX_PORT_OFFSET = 3_000;

  /** The default for {@code --dir}. */
  static final Path DEFAULT_DIRECTORY = Path.of("default.cluster");

  private static final String FILE = "cluster.properties";
  private static final String SEPARATOR = "\n";

  /** Returns all members, ordered by number. */
  List<LocalMember> members() {
    return IntStream.rangeClosed(1, engines.size()).mapToObj(this::member).toList();
  }

  /**
   * Returns a member by its 1-based number.
   *
   * @throws StartupException if there is no such member
   */
  LocalMember member(int number) {
    if (number > engines.size()) {
      throw new StartupException(
          "cluster: there is no member %s in this %s-member cluster"
              .formatted(number, engines.size()));
    }
    return new LocalMember(number, portOffset, engines.get(number - 1), directory);
  }

  /** Returns the client URLs of all members, separated by commas. */
  String endpoints() {
    return members().stream().map(LocalMember::clientUrl).collect(Collectors.joining(","));
  }

  /**
   * Returns the endpoints for a command that specifies none. If the default endpoint belongs to a
   * running cluster in the working directory, returns all of its members, so that commands still
   * work when the first member is down. A cluster on other ports is never used implicitly.
   */
  public static Optional<String> defaultEndpoints(Path workingDirectory) {
    Path directory = workingDirectory.resolve(DEFAULT_DIRECTORY);
    try {
      return Optional.of(directory)
          .filter(LocalCluster::exists)
          .map(LocalCluster::load)
          .filter(cluster -> cluster.portOffset == 0 && !cluster.runningMembers().isEmpty())
          .map(LocalCluster::endpoints);
    } catch (StartupException unreadable) {
      return Optional.empty(); // only mooring cluster needs the file, and it reports the error
    }
  }

  /** Returns the members whose processes are running. */
  List<LocalMember> runningMembers() {
    return members().stream().filter(member -> PidFile.findProcess(member) != null).toList();
  }

  /** Returns whether enough members are running to elect a leader. */
  boolean hasQuorum() {
    return runningMembers().size() > engines.size() / 2;
  }

  /** Returns a command line that connects to this cluster. */
  String clientCommand(String words) {
    boolean isDefault = portOffset == 0 && isInDefaultDirectory();
    return "mooring " + words + (isDefault ? "" : " --endpoints " + endpoints());
  }

  /** Returns a {@code mooring cluster} command line for this cluster. */
  String clusterCommand(String words) {
    return "mooring cluster " + words + (isInDefaultDirectory() ? "" : " --dir " + quotedPath());
  }

  private boolean isInDefaultDirectory() {
    return directory.equals(DEFAULT_DIRECTORY.toAbsolutePath().normalize());
  }

  private String quotedPath() {
    String path = directory.toString();
    return path.matches("[\\w./-]+") ? path : "'" + path.replace("'", "'\\''") + "'";
  }

  /**
   * Returns shell commands that make etcdctl use all members unless {@code --endpoints} is passed.
   * Setting {@code ETCDCTL_ENDPOINTS} would not work, because etcdctl rejects the flag while the
   * variable is set.
   */
  String etcdctlShellSetup() {
    return """
    export ETCDCTL_API=3; unset ETCDCTL_ENDPOINTS
    etcdctl() { case " $*" in *" --endpoints"*) ;; *) set -- --endpoints=%s "$@" ;; esac; \
    command etcdctl "$@"; }
    """
        .formatted(endpoints());
  }

  /**
   * Returns read replicas for this cluster. They continue the members' numbers, ports and engines.
   */
  List<LocalMember> readReplicas(int count) {
    return IntStream.range(0, count)
        .mapToObj(i ->
            new LocalMember(
                engines.size() + i + 1, portOffset, engines.get(i % engines.size()), directory))
        .toList();
  }

  /** Returns the arguments that start a member or one of the {@link #readReplicas}. */
  List<String> arguments(LocalMember member) {
    boolean isReplica = member.number() > engines.size();
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "start",
                "--name=" + member.name(),
                "--data-dir=" + member.dataDirectory(),
                "--storage-engine=" + member.engine(),
                "--listen-client-urls=" + member.clientUrl(),
                "--advertise-client-urls=" + member.clientUrl(),
                "--listen-peer-urls=" + member.peerUrl(),
                "--initial-advertise-peer-urls=" + member.peerUrl(),
                "--initial-cluster=" + initialCluster(),
                "--initial-cluster-token=mooring-cluster",
                "--initial-cluster-state=new"));
    arguments.addAll(flags);
    if (isReplica) {
      arguments.add("--read-replica");
    }
    if (engines.size() > 1 || isReplica) {
      arguments.addAll(MemberFlags.overrides(flags, member));
    }
    return arguments;
  }

  private String initialCluster() {
    return members().stream()
        .map(member -> member.name() + "=" + member.peerUrl())
        .collect(Collectors.joining(","));
  }

  /** Returns whether a directory contains a cluster. */
  static boolean exists(Path directory) {
    return Files.exists(directory.resolve(FILE));
  }

  /**
   * Loads the cluster definition from a directory.
   *
   * @throws StartupException if the directory contains no cluster
   */
  static LocalCluster load(Path directory) {
    if (!exists(directory)) {
      throw new StartupException(
          "cluster: no cluster in " + directory + "; create one with mooring cluster start");
    }
    Properties properties = new Properties();
    try (Reader in = Files.newBufferedReader(directory.resolve(FILE))) {
      properties.load(in);
      return new LocalCluster(
          directory,
          List.of(properties.getProperty("engines").split(",")),
          Integer.parseInt(properties.getProperty("port-offset")),
          properties.getProperty("flags").lines().toList());
    } catch (IOException | RuntimeException e) {
      throw new StartupException(
          "cluster: cannot read " + directory.resolve(FILE) + ": " + describeReadFailure(e));
    }
  }

  /** Describes why a file could not be read, without revealing its contents. */
  static String describeReadFailure(Exception failure) {
    return failure instanceof IOException io ? IoReason.of(io) : ParseFailure.describe(failure);
  }

  /** Returns a copy with different flags. */
  LocalCluster withFlags(List<String> newFlags) {
    return new LocalCluster(directory, engines, portOffset, newFlags);
  }

  /**
   * Returns a copy in which one member uses the given engine. The member converts its store at its
   * next startup.
   *
   * @throws StartupException if a {@code --storage-engine} flag for all members would override the
   *     change
   */
  LocalCluster withEngine(int number, String engine) {
    String sharedEngine =
        CommandLineParser.parse(flags.toArray(String[]::new)).flags().get("storage-engine");
    if (sharedEngine != null
        && !sharedEngine.equals(engine)
        && !member(number).engine().equals(engine)) {
      throw new StartupException(
          "cluster: all members have the flag --storage-engine %s; to replace the flags, run: %s"
              .formatted(sharedEngine, clusterCommand("start") + " -- FLAGS"));
    }
    List<String> changed = new ArrayList<>(engines);
    changed.set(number - 1, engine);
    return new LocalCluster(directory, List.copyOf(changed), portOffset, flags);
  }

  /** The file that {@link #save} writes. */
  Path file() {
    return directory.resolve(FILE);
  }

  /** Writes this definition to {@link #file}, creating the directory if necessary. */
  void save() {
    Properties properties = new Properties();
    properties.setProperty("engines", String.join(",", engines));
    properties.setProperty("port-offset", Integer.toString(portOffset));
    properties.setProperty("flags", String.join(SEPARATOR, flags));
    try {
      Files.createDirectories(directory);
      try (Writer out = Files.newBufferedWriter(file())) {
        properties.store(out, "Local cluster managed by mooring cluster");
      }
    } catch (IOException e) {
      throw new StartupException(
          "cluster: " + directory + ": cannot be written: " + e.getMessage());
    }
  }
}
