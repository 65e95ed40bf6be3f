package io.mooring.cli.cluster;

import io.mooring.cli.command.UsageException;
import io.mooring.config.CommandLineParser;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Adapts a local cluster's shared flags to an individual member. Members on the same machine cannot
 * share a port, a directory or an output file.
 */
final class MemberFlags {

  /** The flags that distinguish one member from another, which only the cluster may set. */
  private static final List<String> RESERVED =
      List.of(
          "name",
          "data-dir",
          "listen-client-urls",
          "listen-peer-urls",
          "initial-advertise-peer-urls");

  /** The prefix of every flag that opens a port, including those of the compatibility APIs. */
  private static final String LISTENER_PREFIX = "listen-";

  /** Matches log outputs that are not regular files, which all members can therefore share. */
  private static final Pattern SHAREABLE_OUTPUT =
      Pattern.compile("|default|stderr|stdout|systemd/journal|(file:/*)?/dev/[^/]+");

  /** Matches a port in a list of addresses, except port 0, for which the OS picks a free port. */
  private static final Pattern PORT = Pattern.compile("(?<=:)[1-9][0-9]{0,4}(?=/?\\s*(,|$))");

  private MemberFlags() {}

  /**
   * Returns the flags that override the shared ones for one member of a multi-member cluster.
   *
   * @throws UsageException if a flag cannot be shared between members
   */
  static List<String> overrides(List<String> sharedFlags, LocalMember member) {
    Map<String, String> flags = CommandLineParser.parse(sharedFlags.toArray(String[]::new)).flags();
    for (String name : RESERVED) {
      if (flags.containsKey(name)) {
        throw UsageException.invalid(
            name
                + ": cannot be the same for all members; use --port-offset to change their"
                + " ports, and mooring cluster --dir to move their data");
      }
    }
    List<String> overrides = new ArrayList<>();
    new TreeMap<>(flags)
        .forEach((name, shared) -> {
          String adapted = memberValue(name, shared, member);
          if (!adapted.equals(shared)) {
            overrides.add("--" + name + "=" + adapted);
          }
        });
    return overrides;
  }

  private static String memberValue(String flag, String shared, LocalMember member) {
    if (flag.startsWith(LISTENER_PREFIX)) {
      return addToPorts(shared, member.number() - 1);
    }
    return switch (flag) {
      case "wal-dir" -> shared.isEmpty() ? shared : shared + "/" + member.name();
      case "audit-log" -> memberFile(shared, member);
      case "log-outputs" ->
          Stream.of(shared.split(",", -1))
              .map(output -> memberFile(output.strip(), member))
              .collect(Collectors.joining(","));
      default -> shared;
    };
  }

  /** Prefixes a file name with the member's name, as in {@code logs/infra1-audit.log}. */
  private static String memberFile(String path, LocalMember member) {
    if (SHAREABLE_OUTPUT.matcher(path).matches()) {
      return path;
    }
    int nameStart = Math.max(path.lastIndexOf('/'), path.lastIndexOf(':')) + 1;
    return path.substring(0, nameStart) + member.name() + "-" + path.substring(nameStart);
  }

  private static String addToPorts(String addresses, int offset) {
    return PORT.matcher(addresses)
        .replaceAll(port -> Integer.toString(Integer.parseInt(port.group()) + offset));
  }
}
