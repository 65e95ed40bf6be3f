package io.mooring.cli.cluster;

import io.mooring.base.Check;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.UsageException;
import io.mooring.cli.process.ProgramInfo;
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

/** A picocli mixin with the cluster options of {@code cluster start} and {@code demo}. */
@CommandLine.Command(
    footer =
        "Flags after -- are passed to every member (see mooring help start). For a listener flag"
            + " such as --listen-dns, the first member uses the given port, and each additional"
            + " member uses the next one.")
final class ClusterOptions {

  private static final int DEFAULT_MEMBERS = 3;

  /** The number of members, or 0 if unspecified. */
  private int members;

  /** Either one engine for all members, or one per member. Empty if unspecified. */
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
    members = (int) OptionValues.number("members", text, 1, LocalCluster.MAX_MEMBERS);
  }

  @Option(
      names = "--storage-engine",
      order = 2,
      paramLabel = "ENGINE,...",
      description =
          "One engine for all members, or one per member: memory,lmdb,rocksdb starts three"
              + " members")
  void engines(String text) {
    Set<String> available = ProgramInfo.engineNames();
    engines = List.of(text.split(",", -1));
    for (String engine : engines) {
      if (!available.contains(engine)) {
        throw UsageException.invalid(
            "storage-engine", engine, "must be one of " + String.join(", ", available));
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
    portOffset = (int) OptionValues.number("port-offset", text, 0, LocalCluster.MAX_PORT_OFFSET);
  }

  /** Stores the arguments after {@code --} as server flags, and returns those before it. */
  List<String> takeServerFlags(List<String> words) {
    int end = words.indexOf("--");
    flags = end < 0 ? List.of() : words.subList(end + 1, words.size());
    return end < 0 ? words : words.subList(0, end);
  }

  /** Returns the cluster that the options describe, using defaults for unspecified values. */
  LocalCluster cluster(Path directory) {
    return cluster(directory, List.of(defaultEngine()));
  }

  /**
   * Returns the cluster that the options describe.
   *
   * @param defaultEngines assigned to the members round-robin, unless the options specify engines
   */
  LocalCluster cluster(Path directory, List<String> defaultEngines) {
    rejectExtraArguments(arguments, 0);
    int size = specifiedSize() == 0 ? DEFAULT_MEMBERS : specifiedSize();
    List<String> rotation = specifiesEngines() ? engines : defaultEngines;
    List<String> memberEngines =
        IntStream.range(0, size).mapToObj(i -> rotation.get(i % rotation.size())).toList();
    return new LocalCluster(directory, memberEngines, portOffset == null ? 0 : portOffset, flags);
  }

  boolean specifiesPortOffset() {
    return portOffset != null;
  }

  boolean specifiesEngines() {
    return !engines.isEmpty();
  }

  /** Returns the engine that the options specify for a member, or else its current engine. */
  String engineOf(LocalMember member) {
    return specifiesEngines()
        ? engines.get((member.number() - 1) % engines.size())
        : member.engine();
  }

  /**
   * Returns whether flags were given after {@code --} and differ from the cluster's current flags.
   */
  boolean changesFlagsOf(LocalCluster existing) {
    return !flags.isEmpty() && !flags.equals(existing.flags());
  }

  /** Rejects extra arguments with exit code 1, as the server does. picocli would exit with 2. */
  static void rejectExtraArguments(List<String> arguments, int expected) {
    if (arguments.size() > expected) {
      throw UsageException.invalid(
          ConfigException.unexpectedArgument(
              arguments.get(expected), /* nextToCredentials= */ false));
    }
  }

  /** Returns the number of members that the options specify, or 0 if they don't. */
  private int specifiedSize() {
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
    return Check.present(flag, "the storage-engine flag is not defined").defaultValue();
  }

  /**
   * Describes how an existing cluster's size or ports, which cannot be changed, differ from the
   * options. Returns null if they match.
   */
  @Nullable String describeMismatch(LocalCluster existing) {
    if (specifiedSize() != 0 && specifiedSize() != existing.engines().size()) {
      return "of %s members (%s)"
          .formatted(existing.engines().size(), String.join(",", existing.engines()));
    }
    if (portOffset != null && portOffset != existing.portOffset()) {
      return "with --port-offset %s, not %s".formatted(existing.portOffset(), portOffset);
    }
    return null;
  }
}
