package io.mooring.bench.load;

import io.mooring.loadclient.Http1Connections;
import io.mooring.loadclient.HttpCall;
import io.mooring.loadclient.RegistryProtocol;
import java.io.IOException;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.LongFunction;
import java.util.stream.IntStream;

/**
 * Sends timed writes and lists to one server through the Eureka or Consul API, on 64 connections
 * with one request in flight each. Not thread-safe.
 */
public final class CompatibilityApiLoad implements AutoCloseable {

  public static final int CONNECTIONS = 64;
  public static final int KEYS = 1_000;
  public static final int VALUE_BYTES = 100;

  private static final int TTL_SECONDS = 3_600;
  private static final String PADDING = "v".repeat(VALUE_BYTES);

  private final int port;
  private final Http1Connections connections;
  private long putCount;

  public CompatibilityApiLoad(int port) throws IOException {
    this.port = port;
    this.connections = new Http1Connections(port);
  }

  /** Encodes registrations for consecutively numbered instances. */
  public List<byte[]> registrations(RegistryProtocol protocol, int first, int count) {
    return encode(first, count, number -> protocol.register(port, number, TTL_SECONDS));
  }

  /** Encodes the requests that undo {@link #registrations}. */
  public List<byte[]> deregistrations(RegistryProtocol protocol, int first, int count) {
    return encode(first, count, number -> protocol.deregister(port, number));
  }

  private static List<byte[]> encode(int first, int count, IntFunction<HttpCall> call) {
    return IntStream.range(first, first + count).mapToObj(call).map(HttpCall::encode).toList();
  }

  /** Sends the requests, and returns the seconds until the last response. */
  public double send(List<byte[]> requests) throws IOException {
    long startNs = System.nanoTime();
    for (byte[] request : requests) {
      connections.send(request, CONNECTIONS);
    }
    connections.awaitResponses();
    return secondsSince(startNs);
  }

  /**
   * Cycles through the batches, waiting for all responses to each before sending the next. Stops
   * only at the end of a cycle.
   */
  public void repeat(List<List<byte[]>> batches, ClientPool.PhaseListener until)
      throws IOException {
    long startNs = System.nanoTime();
    long count = 0;
    boolean lastRound = false;
    while (!lastRound) {
      for (List<byte[]> batch : batches) {
        for (byte[] request : batch) {
          connections.send(request, CONNECTIONS);
          lastRound |= until.mayStop(secondsSince(startNs), ++count);
        }
        connections.awaitResponses();
      }
    }
  }

  /**
   * Puts values into Consul's KV store. Each value is different, because putting the stored value
   * again writes nothing.
   *
   * @return the number of puts
   */
  public long put(ClientPool.PhaseListener until) throws IOException {
    return sendUntil(number -> nextPut(), until);
  }

  private byte[] nextPut() {
    String value = (putCount + PADDING).substring(0, VALUE_BYTES);
    return Http1Connections.request("PUT", "/v1/kv/bench/" + putCount++ % KEYS, value);
  }

  /** Cycles through {@code count} requests until stopped, and returns the responses per second. */
  public double measureRate(int count, IntFunction<HttpCall> call, ClientPool.PhaseListener until)
      throws IOException {
    List<byte[]> requests = encode(0, count, call);
    long startNs = System.nanoTime();
    return sendUntil(number -> requests.get((int) (number % count)), until) / secondsSince(startNs);
  }

  private long sendUntil(LongFunction<byte[]> request, ClientPool.PhaseListener until)
      throws IOException {
    long startNs = System.nanoTime();
    long sent = 0;
    do {
      connections.send(request.apply(sent++), CONNECTIONS);
    } while (!until.mayStop(secondsSince(startNs), sent));
    connections.awaitResponses();
    return sent;
  }

  private static double secondsSince(long startNs) {
    return (System.nanoTime() - startNs) / 1e9;
  }

  @Override
  public void close() throws IOException {
    connections.close();
  }
}
