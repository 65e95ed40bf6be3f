package io.mooring.net.vertx;

import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.socket.nio.NioChannelOption;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.SocketOption;
import java.nio.channels.SocketChannel;
import java.util.Set;
import jdk.net.ExtendedSocketOptions;

/**
 * The TCP keepalive settings of every connection that a member accepts or dials. Probes keep a
 * quiet connection in the tables of NAT gateways and firewalls, and detect a peer that vanished
 * without closing it. The operating system's default of two hours is too long for either purpose.
 *
 * <p>{@code TCP_USER_TIMEOUT} is deliberately not set. It would detect a dead peer sooner while
 * data is unacknowledged, but would also disconnect a live client that pauses with a full receive
 * buffer.
 */
public final class TcpKeepalive {

  private static final int IDLE_SECONDS = 30;

  /**
   * Together with {@link #PROBE_COUNT}, this tolerates an outage of half an hour. If the member
   * closed a connection during an outage, a client that sends no probes of its own would never find
   * out, which is far worse than keeping a dead client's connection for that long.
   */
  private static final int INTERVAL_SECONDS = 15;

  /** Linux allows at most 127. */
  private static final int PROBE_COUNT = 120;

  private TcpKeepalive() {}

  /** A bootstrap's {@code option} or {@code childOption} method. */
  public interface Options {
    <T> void set(ChannelOption<T> option, T value);
  }

  /** Enables keepalive for channels of the epoll transport. */
  static void enableForEpoll(Options options) {
    options.set(ChannelOption.SO_KEEPALIVE, true);
    options.set(EpollChannelOption.TCP_KEEPIDLE, IDLE_SECONDS);
    options.set(EpollChannelOption.TCP_KEEPINTVL, INTERVAL_SECONDS);
    options.set(EpollChannelOption.TCP_KEEPCNT, PROBE_COUNT);
  }

  /**
   * Enables keepalive for channels of the NIO transport. If the system cannot set the timing, its
   * defaults apply instead.
   */
  public static void enableForNio(Options options) {
    options.set(ChannelOption.SO_KEEPALIVE, true);
    Nio.set(options, ExtendedSocketOptions.TCP_KEEPIDLE, IDLE_SECONDS);
    Nio.set(options, ExtendedSocketOptions.TCP_KEEPINTERVAL, INTERVAL_SECONDS);
    Nio.set(options, ExtendedSocketOptions.TCP_KEEPCOUNT, PROBE_COUNT);
  }

  /** Skips unsupported options, for which Netty would log a warning on every connection. */
  private static final class Nio {
    private static final Set<SocketOption<?>> SUPPORTED = supportedOptions();

    static void set(Options options, SocketOption<Integer> option, int value) {
      if (SUPPORTED.contains(option)) {
        options.set(NioChannelOption.of(option), value);
      }
    }

    private static Set<SocketOption<?>> supportedOptions() {
      try (SocketChannel unconnected = SocketChannel.open()) {
        return unconnected.supportedOptions();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
