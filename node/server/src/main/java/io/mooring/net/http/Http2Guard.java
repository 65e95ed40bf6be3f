package io.mooring.net.http;

import io.mooring.base.Limits;
import io.mooring.eventloop.ClientShares.Margin;
import io.mooring.net.http.ClientConnections.Reason;
import io.mooring.net.http2.ConnectionGuard;
import io.netty.channel.Channel;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.util.AsciiString;
import java.util.concurrent.TimeUnit;

/**
 * Closes an HTTP/2 connection whose client floods the server with frames that are not requests.
 * These frames are all legal, so only their rate distinguishes an attack from normal use; see
 * {@link Limits}. This class also counts open calls against the client's share of memory.
 *
 * <p>Netty's frame reader has its own protection against endless headers.
 *
 * <p>Without TLS, pings follow gRPC's rule: a client may send one every five seconds while it has
 * an open call, and otherwise one every two hours. Each data frame from the server allows one more
 * ping, because clients use pings to measure bandwidth. The third excess ping closes the connection
 * with {@code too_many_pings}, after which clients double their interval. With TLS, etcd serves
 * gRPC through Go's HTTP server, which has no such rule.
 */
final class Http2Guard implements ConnectionGuard {

  private static final long PERIOD_NS = TimeUnit.SECONDS.toNanos(Limits.ABUSE_PERIOD_SECONDS);

  private static final long TRIM_DELAY_MS = 250;
  private static final int TOLERATED_PINGS = 2;
  private static final long MIN_IDLE_PING_INTERVAL_NS = TimeUnit.HOURS.toNanos(2);

  /** gRPC's default, used when the setting is 0. */
  private static final long DEFAULT_MIN_PING_NS = TimeUnit.MINUTES.toNanos(5);

  private static final AsciiString LEASE_KEEPALIVE_PATH =
      AsciiString.cached("/etcdserverpb.Lease/LeaseKeepAlive");

  private final Channel channel;
  private final ClientConnections connections;
  private final boolean limitsPings;
  private final long minPingNs;
  private final RateLimit unansweredCancels = new RateLimit(Limits.UNANSWERED_CANCELS);
  private final RateLimit malformedCalls = new RateLimit(Limits.MALFORMED_CALLS);
  private final RateLimit controlFrames = new RateLimit(Limits.CONTROL_FRAMES);
  private final RateLimit flowControlFrames = new RateLimit(Limits.FLOW_CONTROL_FRAMES);

  /**
   * The number of calls for which this connection has reserved memory. It keeps some spare
   * reservations, so that a busy connection does not lock the client shares for every call.
   */
  private int reservedStreams;

  /** The number of open streams, and its peak since the pending {@link #trim} was scheduled. */
  private int streams;

  private int peakStreams;
  private boolean trimScheduled;

  private boolean pingReceived;

  private long lastPingNs;
  private int excessPings;

  Http2Guard(Channel channel, ClientConnections connections, boolean limitsPings) {
    this.channel = channel;
    this.connections = connections;
    this.limitsPings = limitsPings;
    long configuredNs = connections.settings().minPingNs();
    this.minPingNs = configuredNs > 0 ? configuredNs : DEFAULT_MIN_PING_NS;
    channel.closeFuture().addListener(closed -> releaseReservations(0));
  }

  /** Detects when an event occurs more often than allowed. */
  private static final class RateLimit {

    private final int limit;
    private int count;
    private long sinceNs = System.nanoTime();

    RateLimit(int limit) {
      this.limit = limit;
    }

    /** Counts an event, and returns whether it exceeds the limit for one period. */
    boolean recordAndCheckExceeded() {
      if (++count <= limit) {
        return false;
      }
      long nowNs = System.nanoTime();
      boolean tooFast = nowNs - sinceNs < PERIOD_NS;
      sinceNs = nowNs;
      count = 0;
      return tooFast;
    }
  }

  @Override
  public void count(Event event) throws Http2Exception {
    switch (event) {
      case UNANSWERED_CANCEL -> count(unansweredCancels, Reason.CANCELS, "too many calls canceled");
      case MALFORMED_STREAM -> count(malformedCalls, Reason.MALFORMED, "too many malformed calls");
      case CONTROL_FRAME -> count(controlFrames, Reason.CONTROL_FRAMES, "too many control frames");
      case FLOW_CONTROL_FRAME ->
          count(flowControlFrames, Reason.CONTROL_FRAMES, "too many control frames");
    }
  }

  private void count(RateLimit rate, Reason reason, String text) throws Http2Exception {
    if (rate.recordAndCheckExceeded()) {
      throw connectionError(reason, text);
    }
  }

  @Override
  public void onPing(boolean hasStream, boolean responded) throws Http2Exception {
    count(Event.FLOW_CONTROL_FRAME);
    if (!limitsPings) {
      return;
    }
    long nowNs = channel.eventLoop().ticker().nanoTime();
    if (responded) {
      excessPings = 0;
    } else if (pingReceived
        && nowNs - lastPingNs < (hasStream ? minPingNs : MIN_IDLE_PING_INTERVAL_NS)) {
      excessPings++;
    }
    pingReceived = true;
    lastPingNs = nowNs;
    if (excessPings > TOLERATED_PINGS) {
      throw connectionError(Reason.PINGS, "too_many_pings");
    }
  }

  @Override
  public void onBacklog() {
    connections.recordClose(Reason.BACKLOG, channel);
  }

  private Http2Exception connectionError(Reason reason, String text) {
    connections.recordClose(reason, channel);
    return Http2Exception.connectionError(Http2Error.ENHANCE_YOUR_CALM, text);
  }

  @Override
  public boolean admitStream(CharSequence path, int openStreams) {
    if (openStreams >= reservedStreams) {
      Margin margin = LEASE_KEEPALIVE_PATH.contentEquals(path) ? Margin.RENEWAL : Margin.CALL;
      // A closed channel has already released its memory, and would not do so again.
      if (!channel.isOpen() || !connections.tryAcquireStream(channel, margin)) {
        return false;
      }
      reservedStreams++;
    }
    streams = openStreams + 1;
    peakStreams = Math.max(peakStreams, streams);
    return true;
  }

  @Override
  public void onStreamClosed(int openStreams) {
    streams = openStreams;
    scheduleTrim();
  }

  private void scheduleTrim() {
    if (!trimScheduled && 2 * (streams + 1) < reservedStreams) {
      trimScheduled = true;
      peakStreams = streams;
      var _ = channel.eventLoop().schedule(this::trim, TRIM_DELAY_MS, TimeUnit.MILLISECONDS);
    }
  }

  /**
   * Releases only reservations that have been unused for a while, because calls complete in
   * batches.
   */
  private void trim() {
    trimScheduled = false;
    releaseReservations(peakStreams + 1);
    scheduleTrim();
  }

  private void releaseReservations(int kept) {
    if (reservedStreams > kept) {
      connections.releaseStreams(channel, reservedStreams - kept);
      reservedStreams = kept;
    }
  }
}
