package io.mooring.it.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Finds the process that opened a local TCP connection. A proxy in front of a member must know
 * which other member connects, and all members connect from the same address. It works for any
 * protocol, on Linux, for processes of the same user.
 *
 * <pre>
 *   /proc/net/tcp   the ports of both ends              ->  inode
 *   /proc/PID/fd/N  -> socket:[inode]                   ->  the process
 * </pre>
 */
final class SocketOwner {

  private static final int LOCAL_ADDRESS = 1;
  private static final int REMOTE_ADDRESS = 2;
  private static final int INODE = 9;

  /** The kernel lists its sockets in parts, and may skip one while others come and go. */
  private static final int LISTINGS = 3;

  private SocketOwner() {}

  /**
   * Returns the index of the process that has opened a connection, or -1 if none of them has. It
   * takes both ports, since Linux gives one source port to connections with different targets.
   */
  static int find(int sourcePort, int targetPort, List<Long> pids) {
    String inode = "";
    for (int i = 0; i < LISTINGS && inode.isEmpty(); i++) {
      inode = inode(sourcePort, targetPort);
    }
    for (int i = 0; i < pids.size() && !inode.isEmpty(); i++) {
      if (owns(pids.get(i), "socket:[" + inode + "]")) {
        return i;
      }
    }
    return -1;
  }

  private static String inode(int sourcePort, int targetPort) {
    String source = String.format(Locale.ROOT, ":%04X", sourcePort);
    String target = String.format(Locale.ROOT, ":%04X", targetPort);
    try {
      for (String file : List.of("/proc/net/tcp", "/proc/net/tcp6")) {
        for (String line : Files.readAllLines(Path.of(file))) {
          String[] fields = line.strip().split(" +");
          if (fields.length > INODE
              && fields[LOCAL_ADDRESS].endsWith(source)
              && fields[REMOTE_ADDRESS].endsWith(target)
              && !fields[INODE].equals("0")) {
            return fields[INODE];
          }
        }
      }
      return "";
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  private static boolean owns(long pid, String socket) {
    try (Stream<Path> files = Files.list(Path.of("/proc/" + pid + "/fd"))) {
      return files.anyMatch(file -> socket.equals(target(file)));
    } catch (IOException e) {
      // The process has ended in the meantime.
      return false;
    }
  }

  private static String target(Path link) {
    try {
      return Files.readSymbolicLink(link).toString();
    } catch (IOException e) {
      // The socket was closed in the meantime.
      return "";
    }
  }
}
