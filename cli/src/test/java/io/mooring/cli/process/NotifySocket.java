package io.mooring.cli.process;

import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Receives the notifications of a service in place of systemd. */
public final class NotifySocket implements AutoCloseable {

  private static final int MAX_BYTES = 4096;

  private final Socket socket;

  /** Binds the socket to an address as in {@code NOTIFY_SOCKET}. */
  public NotifySocket(String address) throws IOException {
    Epoll.ensureAvailability();
    socket = Socket.newSocketDomainDgram();
    socket.bind(new DomainSocketAddress(address.replaceFirst("^@", "\0")));
  }

  /** Returns the states that have arrived since the last call. Does not wait. */
  public List<String> received() throws IOException {
    List<String> states = new ArrayList<>();
    ByteBuffer datagram = ByteBuffer.allocateDirect(MAX_BYTES);
    while (socket.recvFromDomainSocket(datagram, 0, MAX_BYTES) != null) {
      byte[] bytes = new byte[MAX_BYTES];
      datagram.clear().get(bytes).clear();
      states.add(new String(bytes, StandardCharsets.UTF_8).replace("\0", ""));
      datagram.put(new byte[MAX_BYTES]);
    }
    return states;
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
