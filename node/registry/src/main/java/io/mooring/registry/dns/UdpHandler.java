package io.mooring.registry.dns;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DatagramPacket;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Responds to UDP queries, subject to the {@link ResponseRateLimiter} for their source address. */
@SuppressWarnings("FutureReturnValueIgnored") // UDP is best effort
final class UdpHandler extends SimpleChannelInboundHandler<DatagramPacket> {

  private static final Logger LOG = LoggerFactory.getLogger(UdpHandler.class);

  private final Responder responder;
  private final ResponseRateLimiter rateLimiter;
  private final RandomGenerator random;
  private final DnsMeter meter;

  UdpHandler(
      Responder responder,
      ResponseRateLimiter rateLimiter,
      RandomGenerator random,
      DnsMeter meter) {
    this.responder = responder;
    this.rateLimiter = rateLimiter;
    this.random = random;
    this.meter = meter;
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, DatagramPacket packet) {
    InetSocketAddress client = packet.sender();
    Query query = Query.parse(packet.content());
    if (query == null || client.getPort() == 0) {
      meter.malformed.increment();
    } else if (!context.channel().isWritable()) {
      meter.overloaded.increment();
    } else if (rateLimiter.tryAcquire(client.getAddress(), System.nanoTime())) {
      send(context, responder.respondOverUdp(query), client);
    } else {
      meter.rateLimited.increment();
      // Redirect half of the excess queries to TCP, so that the real owner of a spoofed address can
      // still get through. The redirect is no larger than the query.
      if (random.nextBoolean()) {
        send(context, responder.redirectToTcp(query), client);
      }
    }
  }

  private static void send(
      ChannelHandlerContext context, ByteBuffer response, InetSocketAddress to) {
    ByteBuf bytes = context.alloc().ioBuffer(response.remaining()).writeBytes(response);
    context.write(new DatagramPacket(bytes, to), context.voidPromise());
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    context.flush();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    LOG.debug("a DNS datagram failed", cause);
  }
}
