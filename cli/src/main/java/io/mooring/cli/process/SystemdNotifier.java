package io.mooring.cli.process;

import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies systemd when the member serves and when it stops, for units with {@code Type=notify},
 * such as etcd's own. A state is a datagram to the Unix socket that the variable {@code
 * NOTIFY_SOCKET} names: a path, or an abstract name that begins with {@code @}. Netty sends it,
 * since the JDK has no Unix datagrams. Without the variable nothing is sent.
 */
final class SystemdNotifier {

  /** The member serves clients; systemd starts the units that wait for it. */
  static final String READY = "READY=1";

  /** The member stops because of a signal. */
  static final String STOPPING = "STOPPING=1";

  private static final Logger LOG = LoggerFactory.getLogger(SystemdNotifier.class);

  private final @Nullable String address;

  /**
   * Creates a notifier.
   *
   * @param address value of {@code NOTIFY_SOCKET}; null or empty when systemd expects no
   *     notification
   */
  SystemdNotifier(@Nullable String address) {
    this.address = address == null || address.isEmpty() ? null : address;
  }

  /** Sends a state. After a failure, which is logged, systemd waits for its timeout. Any thread. */
  void send(String state) {
    if (address == null) {
      return;
    }
    try {
      Epoll.ensureAvailability();
      send(state, address);
    } catch (IOException | UnsatisfiedLinkError e) {
      LOG.warn("cannot send {} to systemd at {}: {}", state, address, e.toString());
    }
  }

  private static void send(String state, String address) throws IOException {
    byte[] path = address.getBytes(StandardCharsets.UTF_8);
    if (path[0] == '@') {
      path[0] = 0; // an abstract name begins with a zero byte
    }
    byte[] text = state.getBytes(StandardCharsets.UTF_8);
    ByteBuffer datagram = ByteBuffer.allocateDirect(text.length).put(text).flip();
    Socket socket = Socket.newSocketDomainDgram();
    try {
      int sent = socket.sendToDomainSocket(datagram, 0, text.length, path);
      if (sent < 0) {
        throw new IOException("error " + -sent);
      }
    } finally {
      socket.close();
    }
  }
}
