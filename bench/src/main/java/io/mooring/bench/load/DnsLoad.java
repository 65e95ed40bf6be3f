package io.mooring.bench.load;

import io.mooring.loadclient.Waits;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SplittableRandom;

/** Queries one member's DNS server over UDP for the services of a set of {@link Instances}. */
public final class DnsLoad implements AutoCloseable {

  /** A datagram size that fits all SRV records of a service, and their addresses. */
  public static final int MAX_UDP_BYTES = 8_192;

  /** Number of queries in flight. */
  public static final int MAX_IN_FLIGHT = 32;

  private static final int TIMEOUT_MS = 1_000;

  /**
   * How long to busy-poll before blocking. Waking a local client would cost the server CPU time
   * that a remote client would not.
   */
  private static final long SPIN_NS = 500_000;

  private static final int HEADER_BYTES = 12;
  private static final int ADDRESS_RECORD_BYTES = 16;

  /** Header flags of an authoritative response that is not truncated and has no error. */
  private static final short EXPECTED_FLAGS = (short) 0x8400;

  /** The record type of a query. */
  public enum Type {
    A(1),
    SRV(33);

    private final int number;

    Type(int number) {
      this.number = number;
    }
  }

  /**
   * The result of a phase.
   *
   * @param perSecond the rate of responses that listed all instances of their service
   * @param failed the number of queries that got any other response, or none
   */
  public record Outcome(double perSecond, long failed) {}

  private final Instances instances;
  private final DatagramChannel channel = DatagramChannel.open();
  private final Selector selector = Selector.open();
  private final ByteBuffer query = ByteBuffer.allocateDirect(512);
  private final ByteBuffer response = ByteBuffer.allocateDirect(MAX_UDP_BYTES);
  private final SplittableRandom random = new SplittableRandom(1);

  /** The service most recently queried with each query ID. */
  private final int[] serviceByQueryId = new int[1 << 16];

  private char nextId;

  /** Opens a socket that sends only to this server. */
  public DnsLoad(InetSocketAddress server, Instances instances) throws IOException {
    this.instances = instances;
    channel.setOption(StandardSocketOptions.SO_RCVBUF, 1 << 20).connect(server);
    channel.configureBlocking(false).register(selector, SelectionKey.OP_READ);
  }

  /**
   * Returns the flags that make a member serve DNS at an address, without rate limiting or
   * truncation.
   */
  public static List<String> serverFlags(InetSocketAddress address) {
    return List.of(
        "--listen-dns=" + address.getAddress().getHostAddress() + ":" + address.getPort(),
        "--dns-rate-limit=0",
        "--dns-max-udp-bytes=" + MAX_UDP_BYTES);
  }

  /** Waits until both A and SRV queries return all instances of every service. */
  public void awaitAll(int seconds) throws IOException {
    for (int i = 0; i < instances.services(); i++) {
      int service = i;
      String failure = "DNS is missing instances of " + instances.nameOf(service);
      Waits.until(
          () ->
              queryReturnsAllInstances(service, Type.A)
                  && queryReturnsAllInstances(service, Type.SRV),
          0,
          seconds,
          failure);
    }
  }

  /** Sends one query, and returns whether the response lists all instances. */
  private boolean queryReturnsAllInstances(int service, Type type) throws IOException {
    send(service, type);
    return receive() && responseHasAllInstances();
  }

  /** Queries random services as fast as the server responds. */
  public Outcome run(Type type, double seconds) throws IOException {
    long startNs = System.nanoTime();
    long endNs = startNs + (long) (seconds * 1e9);
    long completeResponses = 0;
    long sent = 0;
    int inFlight = 0;
    do {
      for (; inFlight < MAX_IN_FLIGHT && System.nanoTime() - endNs < 0; inFlight++, sent++) {
        send(random.nextInt(instances.services()), type);
      }
      if (receive()) {
        inFlight--;
        completeResponses += responseHasAllInstances() ? 1 : 0;
      } else {
        inFlight = 0;
      }
    } while (inFlight > 0 || System.nanoTime() - endNs < 0);
    return new Outcome(
        completeResponses * 1e9 / (System.nanoTime() - startNs), sent - completeResponses);
  }

  /** Sends one query, and returns whether the response is complete and contains the address. */
  boolean hasAddress(int service, int address) throws IOException {
    if (!queryReturnsAllInstances(service, Type.A)) {
      return false;
    }
    int end = HEADER_BYTES;
    while (response.get(end) != 0) {
      end += 1 + response.get(end);
    }
    end += 5; // the name's terminating zero, the type and the class
    for (int i = 0; i < response.getShort(6); i++) {
      end += ADDRESS_RECORD_BYTES;
      if (response.getInt(end - Integer.BYTES) == address) {
        return true;
      }
    }
    return false;
  }

  private void send(int service, Type type) throws IOException {
    serviceByQueryId[nextId] = service;
    send(instances.nameOf(service), type);
  }

  private void send(String service, Type type) throws IOException {
    query.clear().putChar(nextId++).putShort((short) 0).putInt(1 << 16).putInt(1);
    for (String label : List.of(service, "service", "mooring", "")) {
      query.put((byte) label.length()).put(label.getBytes(StandardCharsets.US_ASCII));
    }
    query.putShort((short) type.number).putShort((short) 1);
    query.put((byte) 0).putShort((short) 41).putShort((short) MAX_UDP_BYTES); // EDNS
    channel.write(query.putInt(0).putShort((short) 0).flip());
  }

  /** Reads one response. Returns false on timeout. */
  private boolean receive() throws IOException {
    long sleepAtNs = System.nanoTime() + SPIN_NS;
    while (channel.read(response.clear()) == 0) {
      if (System.nanoTime() - sleepAtNs > 0 && selector.select(key -> {}, TIMEOUT_MS) == 0) {
        return false;
      }
    }
    return true;
  }

  private boolean responseHasAllInstances() {
    return response.getShort(2) == EXPECTED_FLAGS
        && response.getShort(6) == instances.sizeOf(serviceByQueryId[response.getChar(0)]);
  }

  @Override
  public void close() throws IOException {
    selector.close();
    channel.close();
  }
}
