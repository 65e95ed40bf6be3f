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
 * Notifies systemd when the member is ready and when it is stopping, for units with {@code
 * Type=notify}, such as etcd's own. Each state is sent as a datagram to the Unix socket in {@code
 * NOTIFY_SOCKET}, which is a path or an abstract name that begins with {@code @}. This uses Netty
 * because the JDK does not support Unix datagram sockets. Nothing is sent if the variable is unset.
 */
final class SystemdNotifier {

  /** The member is serving clients, so systemd can start the units that depend on it. */
  static final String READY = "READY=1";

  /** The member is shutting down. */
  static final String STOPPING = "STOPPING=1";

  private static final Logger LOG = LoggerFactory.getLogger(SystemdNotifier.class);

  private final @Nullable String address;

  /**
   * Creates a notifier.
   *
   * @param address the value of {@code NOTIFY_SOCKET}, or null or empty if systemd expects no
   *     notifications
   */
  SystemdNotifier(@Nullable String address) {
    this.address = address == null || address.isEmpty() ? null : address;
  }

  /**
   * Sends a state. A failure is only logged; systemd then waits until its own timeout. May be
   * called on any thread.
   */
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
