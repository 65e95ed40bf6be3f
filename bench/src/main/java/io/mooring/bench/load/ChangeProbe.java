package io.mooring.bench.load;

import io.mooring.api.util.Threads;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector;
import io.mooring.loadclient.Waits;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import io.netty.util.NetUtil;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;

/**
 * Moves one instance at a time to a new address, and measures the time from sending the put until
 * DNS returns that address, and until the catalog's watch stream delivers it.
 */
public final class ChangeProbe implements AutoCloseable {

  /** The rate of changes, which drops if a change takes longer than its interval to propagate. */
  public static final int CHANGES_PER_SECOND = 100;

  private static final double POLL_MS = 0.1;
  private static final int TIMEOUT_SECONDS = 30;

  /** Propagation times, in microseconds. */
  public record Latencies(Histogram dns, Histogram stream) {}

  private record Line(String text, long arrivalNs) {}

  private final Instances instances;
  private final DnsLoad dns;
  private final EventLoop loop;
  private final ClientChannel channel;
  private final Socket stream = new Socket(Proxy.NO_PROXY);
  private final BlockingQueue<Line> lines = new LinkedBlockingQueue<>();
  private final SplittableRandom random = new SplittableRandom(1);
  private int changes;

  /** Connects, and waits until the watch stream has started. */
  public ChangeProbe(GrpcConnector connector, Endpoint server, Instances instances, DnsLoad dns)
      throws IOException {
    this.instances = instances;
    this.dns = dns;
    this.loop = connector.nextLoop();
    this.channel = new ClientChannel(connector, loop, List.of(server), 0);
    stream.connect(new InetSocketAddress(server.host(), server.port()));
    // HTTP/1.0 avoids chunked encoding.
    String request = "GET /catalogue/v1/watch HTTP/1.0\r\nHost: " + server.host() + "\r\n\r\n";
    stream.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
    Thread reader = Threads.daemon("catalogue-watch", this::readLines);
    reader.start();
    awaitLine("\"progress\"");
  }

  private void readLines() {
    try (BufferedReader in =
        new BufferedReader(
            new InputStreamReader(stream.getInputStream(), StandardCharsets.UTF_8))) {
      for (String text = in.readLine(); text != null; text = in.readLine()) {
        lines.add(new Line(text, System.nanoTime()));
      }
    } catch (IOException closed) {
      // awaitLine times out and reports the missing line.
    }
  }

  /** Makes {@code seconds} × {@link #CHANGES_PER_SECOND} changes, and returns their latencies. */
  public Latencies run(double seconds) throws IOException {
    Latencies latencies = new Latencies(new Histogram(3), new Histogram(3));
    for (int i = 0; i < seconds * CHANGES_PER_SECOND; i++) {
      int instance = random.nextInt(instances.count());
      int address = Instances.address(instances.count() + changes++);
      byte[] put = instances.put(instance, address).toByteArray();
      long sentNs = System.nanoTime();
      loop.execute(() -> {
        channel.callUntilSuccess("/etcdserverpb.KV/Put", Unpooled.wrappedBuffer(put), () -> {});
        channel.flush();
      });
      Waits.Condition isInDns = () -> dns.hasAddress(instance % instances.services(), address);
      Waits.until(isInDns, POLL_MS, TIMEOUT_SECONDS, "a change has not reached DNS");
      latencies.dns().recordValue((System.nanoTime() - sentNs) / 1_000);
      long arrivalNs = awaitLine('"' + NetUtil.intToIpAddress(address) + '"');
      latencies.stream().recordValue((arrivalNs - sentNs) / 1_000);
      LockSupport.parkNanos(sentNs + 1_000_000_000 / CHANGES_PER_SECOND - System.nanoTime());
    }
    return latencies;
  }

  /** Waits for the next line that contains {@code text}, and returns its arrival time. */
  private long awaitLine(String text) throws IOException {
    long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
    try {
      while (true) {
        Line line = lines.poll(deadlineNs - System.nanoTime(), TimeUnit.NANOSECONDS);
        if (line == null) {
          throw new IOException(
              "the watch stream has not delivered %s after %s s".formatted(text, TIMEOUT_SECONDS));
        }
        if (line.text().contains(text)) {
          return line.arrivalNs();
        }
      }
    } catch (InterruptedException e) {
      throw new IOException("interrupted", e);
    }
  }

  @Override
  public void close() throws IOException {
    loop.execute(channel::close);
    stream.close();
  }
}
