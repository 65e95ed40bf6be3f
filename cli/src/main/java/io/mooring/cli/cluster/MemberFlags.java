package io.mooring.cli.cluster;

import io.mooring.cli.command.UsageException;
import io.mooring.config.CommandLineParser;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Adapts the flags that the user gives to all members of a local cluster to one of them. Members on
 * one machine cannot share a port or a directory.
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

  /** The first member gets the given ports, and each further one the next. */
  private static final List<String> LISTENERS =
      List.of("listen-dns", "listen-metrics-urls", "listen-client-http-urls");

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
                + ": cannot be the same for all members; --port-offset moves their ports, and"
                + " mooring cluster --dir their data");
      }
    }
    List<String> overrides = new ArrayList<>();
    for (String name : LISTENERS) {
      String addresses = flags.get(name);
      if (addresses != null) {
        overrides.add("--" + name + "=" + addToPorts(addresses, member.number() - 1));
      }
    }
    String walDir = flags.getOrDefault("wal-dir", "");
    if (!walDir.isEmpty()) {
      overrides.add("--wal-dir=" + walDir + "/" + member.name());
    }
    return overrides;
  }

  private static String addToPorts(String addresses, int step) {
    return PORT.matcher(addresses)
        .replaceAll(port -> Integer.toString(Integer.parseInt(port.group()) + step));
  }
}
