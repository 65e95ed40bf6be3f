package io.mooring.cli;

import io.mooring.config.ConfigException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The arguments of {@code mooring cluster} and {@code mooring demo}.
 *
 * @param action what the command does, such as {@code start}; {@code demo} for the demo
 * @param number number of one member; 0 for all members
 * @param directory directory of the cluster
 * @param nodes number of members; 0 if not given
 * @param engines one engine for all members, or one for each; empty if not given
 * @param portOffset added to every port; null if not given
 * @param flags flags of the server, for every member
 */
record ClusterArguments(
    String action,
    int number,
    Path directory,
    int nodes,
    List<String> engines,
    @Nullable Integer portOffset,
    List<String> flags) {

  static final Path DIRECTORY = Path.of("default.cluster");
  static final int NODES = 3;
  private static final Set<String> NEEDS_NUMBER = Set.of("kill", "restart");
  private static final Set<String> FLAGS = Set.of("nodes", "storage-engine", "dir", "port-offset");

  /**
   * Parses the arguments after the action.
   *
   * @param knownEngines names of the storage engines
   * @throws ConfigException names an invalid argument
   */
  static ClusterArguments parse(String action, List<String> words, Set<String> knownEngines) {
    String command = action.equals("demo") ? action : "cluster";
    CommandWords given = CommandWords.parse(command, words, FLAGS, Set.of());
    Map<String, String> flags = given.flags();
    if (action.equals("demo") && flags.containsKey("dir")) {
      throw ConfigException.usage("demo keeps nothing, and takes no --dir");
    }
    String engines = flags.get("storage-engine");
    ClusterArguments read =
        new ClusterArguments(
            action,
            memberNumber(action, command, given.arguments()),
            flags.containsKey("dir") ? Path.of(flags.get("dir")) : DIRECTORY,
            given.number("nodes", 1, LocalCluster.MAX_MEMBERS, 0),
            engines == null ? List.of() : List.of(engines.split(",", -1)),
            flags.containsKey("port-offset")
                ? given.number("port-offset", 0, LocalCluster.MAX_PORT_OFFSET, 0)
                : null,
            given.rest());
    for (String engine : read.engines) {
      if (!knownEngines.contains(engine)) {
        throw ConfigException.rule(
            "storage-engine", engine, "must be one of " + String.join(", ", knownEngines));
      }
    }
    return read;
  }

  private static int memberNumber(String action, String command, List<String> arguments) {
    boolean needed = NEEDS_NUMBER.contains(action);
    if (arguments.size() > (needed ? 1 : 0)) {
      throw ConfigException.of(
          "unexpected argument %s (see mooring %s --help)"
              .formatted(arguments.get(arguments.size() - 1), command));
    }
    if (needed && arguments.isEmpty()) {
      throw ConfigException.usage("cluster " + action + " needs the number of a member");
    }
    return needed
        ? CommandWords.number("member", arguments.get(0), 1, LocalCluster.MAX_MEMBERS)
        : 0;
  }

  /** Returns the port offset of a new cluster. */
  int portOffsetOrDefault() {
    return portOffset == null ? 0 : portOffset;
  }

  /** Returns the engine of each member of a new cluster. */
  List<String> engineOfEachMember(String defaultEngine) {
    int size = nodes != 0 ? nodes : engines.size() > 1 ? engines.size() : NODES;
    if (engines.size() <= 1) {
      return Collections.nCopies(size, engines.isEmpty() ? defaultEngine : engines.get(0));
    }
    if (engines.size() != size) {
      throw ConfigException.of(
          "storage-engine: " + engines.size() + " engines for " + size + " members");
    }
    return engines;
  }
}
