package io.mooring.net.dial;

import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.CorruptedFrameException;
import io.netty.handler.codec.dns.DefaultDnsQuestion;
import io.netty.handler.codec.dns.DefaultDnsRecordDecoder;
import io.netty.handler.codec.dns.DnsQuestion;
import io.netty.handler.codec.dns.DnsRawRecord;
import io.netty.handler.codec.dns.DnsRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import io.netty.resolver.dns.DnsErrorCauseException;
import io.netty.resolver.dns.DnsNameResolver;
import io.netty.resolver.dns.DnsNameResolverBuilder;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/**
 * Looks up SRV records, for which the JDK has no API. It uses Netty's resolver, which honors all
 * servers, search domains and {@code ndots} in {@code resolv.conf}. The Vert.x DNS client queries
 * only the first server, and only for the literal name.
 */
public final class SrvResolver {

  /** Uses the operating system's settings. */
  public static final SrvResolver SYSTEM = new SrvResolver(UnaryOperator.identity());

  /** The size of the priority and weight fields, which precede the port and host in a record. */
  private static final int SKIPPED_BYTES = 4;

  private final UnaryOperator<DnsNameResolverBuilder> settings;

  /** Creates a resolver that overrides the operating system's settings. */
  public SrvResolver(UnaryOperator<DnsNameResolverBuilder> settings) {
    this.settings = settings;
  }

  /**
   * Returns a service's unresolved hosts and ports, or an empty list if it is not in DNS. Blocks.
   *
   * @throws IOException if no server responds, or the response is an error or malformed
   */
  public List<InetSocketAddress> resolve(String service) throws IOException {
    EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    DnsNameResolverBuilder builder =
        new DnsNameResolverBuilder(loop.next())
            .datagramChannelType(NioDatagramChannel.class)
            .socketChannelType(NioSocketChannel.class) // for responses too large for UDP
            .optResourceEnabled(false);
    try (DnsNameResolver resolver = settings.apply(builder).build()) {
      Future<List<DnsRecord>> answer =
          resolver.resolveAll(question(service)).awaitUninterruptibly();
      return answer.isSuccess() ? targets(answer.getNow()) : emptyIfNotFound(answer.cause());
    } catch (IllegalArgumentException | IndexOutOfBoundsException | CorruptedFrameException e) {
      throw new IOException("malformed DNS name or record: " + e.getMessage(), e);
    } finally {
      loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }
  }

  /** Netty's default question appends a dot to the name, which disables the search domains. */
  private static DnsQuestion question(String service) {
    return new DefaultDnsQuestion(service, DnsRecordType.SRV) {
      @Override
      public String name() {
        return service;
      }
    };
  }

  private static List<InetSocketAddress> targets(List<DnsRecord> records) {
    try {
      List<InetSocketAddress> targets = new ArrayList<>();
      for (DnsRecord record : records) {
        ByteBuf data = ((DnsRawRecord) record).content().skipBytes(SKIPPED_BYTES);
        int port = data.readUnsignedShort();
        String host = DefaultDnsRecordDecoder.decodeName(data).replaceFirst("\\.$", "");
        if (!host.isEmpty()) { // the target "." means that the service does not exist
          targets.add(InetSocketAddress.createUnresolved(host, port));
        }
      }
      return targets;
    } finally {
      records.forEach(ReferenceCountUtil::release);
    }
  }

  private static List<InetSocketAddress> emptyIfNotFound(Throwable failure) throws IOException {
    Throwable root = failure;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    boolean notFound =
        root instanceof DnsErrorCauseException error
            ? error.getCode().equals(DnsResponseCode.NXDOMAIN)
            : root instanceof UnknownHostException;
    if (notFound) {
      return List.of();
    }
    throw new IOException(root.getMessage(), failure);
  }
}
