package io.mooring.testing;

import java.io.BufferedReader;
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
public final class SocketOwner {

  private static final int INODE = 9;

  /** The kernel lists its sockets in parts, and may skip one while others come and go. */
  private static final int LISTINGS = 3;

  private SocketOwner() {}

  /**
   * Returns the index of the process that has opened a connection, or -1 if none of them has. It
   * takes both ports, since Linux gives one source port to connections with different targets.
   */
  public static int find(int sourcePort, int targetPort, List<Long> pids) {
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

  /**
   * Returns the inode, which is 0 for a closed socket, or nothing if no socket has these ports.
   * Another test may hold thousands of sockets, and a member dials again if this takes a second, so
   * only the line with both ports is parsed.
   */
  private static String inode(int sourcePort, int targetPort) {
    String source = String.format(Locale.ROOT, ":%04X ", sourcePort);
    String target = String.format(Locale.ROOT, ":%04X ", targetPort);
    for (String file : List.of("/proc/net/tcp6", "/proc/net/tcp")) {
      try (BufferedReader sockets = Files.newBufferedReader(Path.of(file))) {
        for (String line = sockets.readLine(); line != null; line = sockets.readLine()) {
          int at = line.indexOf(source);
          if (at >= 0 && line.indexOf(target, at) > at) {
            return line.strip().split(" +")[INODE];
          }
        }
      } catch (IOException e) {
        throw new IllegalStateException(e);
      }
    }
    return "";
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
