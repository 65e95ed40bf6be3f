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
 * Adapts the flags that the user gives to all members of a local cluster to one of them. Members on
 * one machine cannot share a port, a directory or a file that they write.
 */
final class MemberFlags {

  /** What tells the members apart. The cluster sets these itself. */
  private static final List<String> RESERVED =
      List.of(
          "name",
          "data-dir",
          "listen-client-urls",
          "listen-peer-urls",
          "initial-advertise-peer-urls");

  /** Begins the name of every flag that opens a port, also of a dialect's. */
  private static final String LISTENER_PREFIX = "listen-";

  /** The outputs of a log that are no files, and that all members can therefore use. */
  private static final Pattern STREAM =
      Pattern.compile("|default|stderr|stdout|systemd/journal|(file:/*)?/dev/[^/]+");

  /** A port in a list of addresses. With port 0 the system picks a free one. */
  private static final Pattern PORT = Pattern.compile("(?<=:)[1-9][0-9]{0,4}(?=/?\\s*(,|$))");

  private MemberFlags() {}

  /**
   * Returns the flags that replace given ones for a member of a cluster of several.
   *
   * @throws UsageException for a flag that several members cannot share
   */
  static List<String> overrides(List<String> given, LocalMember member) {
    Map<String, String> flags = CommandLineParser.parse(given.toArray(String[]::new)).flags();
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
        .forEach(
            (name, shared) -> {
              String own = ownValue(name, shared, member);
              if (!own.equals(shared)) {
                overrides.add("--" + name + "=" + own);
              }
            });
    return overrides;
  }

  private static String ownValue(String flag, String shared, LocalMember member) {
    if (flag.startsWith(LISTENER_PREFIX)) {
      return addToPorts(shared, member.number() - 1);
    }
    return switch (flag) {
      case "wal-dir" -> shared.isEmpty() ? shared : shared + "/" + member.name();
      case "audit-log" -> ownFile(shared, member);
      case "log-outputs" ->
          Stream.of(shared.split(",", -1))
              .map(output -> ownFile(output.strip(), member))
              .collect(Collectors.joining(","));
      default -> shared;
    };
  }

  /** Puts the member's name before that of a file: {@code logs/infra1-audit.log}. */
  private static String ownFile(String path, LocalMember member) {
    if (STREAM.matcher(path).matches()) {
      return path;
    }
    int nameStart = Math.max(path.lastIndexOf('/'), path.lastIndexOf(':')) + 1;
    return path.substring(0, nameStart) + member.name() + "-" + path.substring(nameStart);
  }

  private static String addToPorts(String addresses, int step) {
    return PORT.matcher(addresses)
        .replaceAll(port -> Integer.toString(Integer.parseInt(port.group()) + step));
  }
}
