package io.mooring.cli.cluster;

import io.mooring.base.Check;
import io.mooring.cli.command.UsageException;
import io.mooring.cli.command.Values;
import io.mooring.cli.process.Program;
import io.mooring.config.ConfigException;
import io.mooring.config.Flag;
import io.mooring.config.FlagCatalogue;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The options of a new cluster, for {@code cluster start} and {@code demo}. A mixin of picocli. */
@CommandLine.Command(
    footer =
        "Flags after -- are passed to every member (see mooring help start). For a listener flag"
            + " such as --listen-dns, the first member uses the given port, and each additional"
            + " member uses the next one.")
final class ClusterOptions {

  private static final int DEFAULT_MEMBERS = 3;

  /** Number of members; 0 if not given. */
  private int members;

  /** One engine for all members, or one for each; empty if not given. */
  private List<String> engines = List.of();

  private @Nullable Integer portOffset;
  private List<String> flags = List.of();

  @Parameters(hidden = true)
  private List<String> arguments = new ArrayList<>();

  @Option(
      names = {"--members", "--nodes"},
      order = 1,
      paramLabel = "N",
      description =
          "Number of members, from 1 to "
              + LocalCluster.MAX_MEMBERS
              + " (default: "
              + DEFAULT_MEMBERS
              + ")")
  void members(String text) {
    members = (int) Values.number("members", text, 1, LocalCluster.MAX_MEMBERS);
  }

  @Option(
      names = "--storage-engine",
      order = 2,
      paramLabel = "ENGINE,...",
      description =
          "One engine for all members, or one per member: memory,lmdb,rocksdb starts three"
              + " members")
  void engines(String text) {
    Set<String> known = Program.engineNames();
    engines = List.of(text.split(",", -1));
    for (String engine : engines) {
      if (!known.contains(engine)) {
        throw UsageException.invalid(
            "storage-engine", engine, "must be one of " + String.join(", ", known));
      }
    }
  }

  @Option(
      names = "--port-offset",
      order = 3,
      paramLabel = "N",
      description =
          "Offset added to every port, from 0 to " + LocalCluster.MAX_PORT_OFFSET + " (default: 0)")
  void portOffset(String text) {
    portOffset = (int) Values.number("port-offset", text, 0, LocalCluster.MAX_PORT_OFFSET);
  }

  /** Keeps the words after {@code --}, and returns those before it. */
  List<String> takeServerFlags(List<String> words) {
    int end = words.indexOf("--");
    flags = end < 0 ? List.of() : words.subList(end + 1, words.size());
    return end < 0 ? words : words.subList(0, end);
  }

  /** Returns the cluster that the options describe, with defaults for what they leave open. */
  LocalCluster cluster(Path directory) {
    return cluster(directory, List.of(defaultEngine()));
  }

  /**
   * Returns the cluster that the options describe.
   *
   * @param defaultEngines the members take these in turn, unless the options name engines
   */
  LocalCluster cluster(Path directory, List<String> defaultEngines) {
    refuseExtra(arguments, 0);
    int size = givenSize() == 0 ? DEFAULT_MEMBERS : givenSize();
    List<String> inTurn = namesEngines() ? engines : defaultEngines;
    List<String> ofEachMember =
        IntStream.range(0, size).mapToObj(i -> inTurn.get(i % inTurn.size())).toList();
    return new LocalCluster(directory, ofEachMember, portOffset == null ? 0 : portOffset, flags);
  }

  boolean namesEngines() {
    return !engines.isEmpty();
  }

  /** Returns the engine that the options name for a member, or else the one that it has. */
  String engineOf(LocalMember member) {
    return namesEngines() ? engines.get((member.number() - 1) % engines.size()) : member.engine();
  }

  /** Whether there are flags after {@code --}, and other ones than a cluster has. */
  boolean changesFlagsOf(LocalCluster existing) {
    return !flags.isEmpty() && !flags.equals(existing.flags());
  }

  /** An extra word has exit code 1, as for the server; picocli's own refusal would have 2. */
  static void refuseExtra(List<String> arguments, int expected) {
    if (arguments.size() > expected) {
      throw UsageException.invalid(
          ConfigException.unexpectedArgument(arguments.get(expected), /* besideLogin= */ false));
    }
  }

  /** Returns the number of members that the options ask for; 0 if they leave it open. */
  private int givenSize() {
    if (engines.size() <= 1) {
      return members;
    }
    if (members != 0 && engines.size() != members) {
      throw UsageException.invalid(
          "storage-engine: " + engines.size() + " engines for " + members + " members");
    }
    return engines.size();
  }

  private static String defaultEngine() {
    Flag flag = FlagCatalogue.instance().find("storage-engine");
    return Check.present(flag, "no flag storage-engine").defaultValue();
  }

  /** Describes how a cluster differs in size or ports, which never change; null if it does not. */
  @Nullable String difference(LocalCluster existing) {
    if (givenSize() != 0 && givenSize() != existing.engines().size()) {
      return "of %s members (%s)"
          .formatted(existing.engines().size(), String.join(",", existing.engines()));
    }
    if (portOffset != null && portOffset != existing.portOffset()) {
      return "with --port-offset %s, not %s".formatted(existing.portOffset(), portOffset);
    }
    return null;
  }
}
