package io.mooring.bench.load;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector;
import io.mooring.loadclient.HttpCall;
import io.mooring.loadclient.TimedClient;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.vertx.core.http.HttpMethod;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import org.HdrHistogram.Histogram;

/**
 * The client, test data and latency samples that {@link ApiScenarios} work with. Not thread-safe.
 */
public final class ApiSession implements AutoCloseable {

  static final int TXN_OPERATIONS = 100;
  static final int LEASE_KEYS = 1_000;
  static final ByteString LARGE_KEY = ByteString.copyFromUtf8("large");
  static final int LARGE_BYTES = 1 << 20;

  private static final long TTL_SECONDS = 86_400;

  /**
   * A prime larger than any key count, so that its multiples modulo that count visit each key once.
   */
  private static final long SCATTER_PRIME = 2_654_435_761L;

  /**
   * The data that {@link #load} wrote.
   *
   * @param oldRevision the last revision before the even-numbered keys were overwritten
   * @param lease a lease with {@link #LEASE_KEYS} keys attached
   */
  public record Store(GeneratedData data, long oldRevision, long lease) {
    int overwrittenCount() {
      return (data.count() + 1) / 2;
    }
  }

  final TimedClient client;
  final Store store;
  final ByteString largeValue = largeValue();
  private final HttpCalls http;
  private final int port;
  private final SplittableRandom random = new SplittableRandom(1);
  private final Map<String, Histogram> samplesNs = new LinkedHashMap<>();

  /** Connects to a server that has been {@linkplain #load loaded}. */
  public ApiSession(GrpcConnector connector, Endpoint server, HttpCalls http, Store store)
      throws IOException {
    this.client = new TimedClient(connector, server);
    this.store = store;
    this.http = http;
    this.port = server.port();
  }

  /** Writes all keys to an empty server in scattered order, and overwrites every second one. */
  public static Store load(GrpcConnector connector, Endpoint server, GeneratedData data)
      throws IOException {
    try (TimedClient client = new TimedClient(connector, server)) {
      long lease = grant(client);
      client.call(path("KV/Put"), put(LARGE_KEY, largeValue()).build());
      putAll(client, LEASE_KEYS, i -> put(key("leased/", i), ByteString.EMPTY).setLease(lease));
      SplittableRandom random = new SplittableRandom(0);
      int keys = data.count();
      IntFunction<PutRequest.Builder> record = i -> put(key(i), value(data, i, random));
      long oldRevision = putAll(client, keys, i -> record.apply((int) (i * SCATTER_PRIME % keys)));
      Store store = new Store(data, oldRevision, lease);
      int half = store.overwrittenCount();
      putAll(client, half, i -> record.apply(2 * (int) (i * SCATTER_PRIME % half)));
      return store;
    }
  }

  /** Puts keys in transactions, and returns the last revision. */
  static long putAll(TimedClient client, int count, IntFunction<PutRequest.Builder> puts)
      throws IOException {
    long revision = 0;
    for (int first = 0; first < count; first += TXN_OPERATIONS) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int i = first; i < Math.min(count, first + TXN_OPERATIONS); i++) {
        txn.addSuccess(RequestOp.newBuilder().setRequestPut(puts.apply(i)));
      }
      ByteString response = client.call(path("KV/Txn"), txn.build());
      revision = TxnResponse.parseFrom(response).getHeader().getRevision();
    }
    return revision;
  }

  static long grant(TimedClient client) throws IOException {
    LeaseGrantRequest request = LeaseGrantRequest.newBuilder().setTTL(TTL_SECONDS).build();
    return LeaseGrantResponse.parseFrom(client.call(path("Lease/LeaseGrant"), request)).getID();
  }

  /** Compacts all history, and waits until it is physically removed. */
  public void compact() throws IOException {
    ByteString response = call("KV/Put", put(key("compacted/", 0), ByteString.EMPTY));
    long revision = PutResponse.parseFrom(response).getHeader().getRevision();
    call("KV/Compact", CompactionRequest.newBuilder().setRevision(revision).setPhysical(true));
  }

  /** Returns the path of a method. Its package may be omitted if that is {@code etcdserverpb}. */
  static String path(String method) {
    return (method.contains(".") ? "/" : "/etcdserverpb.") + method;
  }

  /** Makes a call that is not timed. */
  ByteString call(String method, Message.Builder request) throws IOException {
    return client.call(path(method), request.build());
  }

  /**
   * Makes a call and records its latency.
   *
   * @param step distinguishes the calls of a scenario; empty if it times only one
   */
  ByteString time(String step, String method, Message.Builder request) throws IOException {
    ByteString response = call(method, request);
    record(step);
    return response;
  }

  /** Records the time from the client's last request to the response that it read last. */
  void record(String step) {
    record(step, client.latencyNs());
  }

  private void record(String step, long latencyNs) {
    String suffix = step.isEmpty() ? "" : ": " + step;
    samplesNs.computeIfAbsent(suffix, it -> new Histogram(3)).recordValue(latencyNs);
  }

  /** Gets a page over HTTP/1.1 and records its latency. */
  void timePage(String page) throws IOException {
    long startNs = System.nanoTime();
    http.run(() -> http.sendExpectingSuccess(new HttpCall(HttpMethod.GET, port, page, "")));
    record("", System.nanoTime() - startNs);
  }

  public void clearSamples() {
    samplesNs.clear();
  }

  /** Returns a latency percentile for each step, keyed by the suffix of the step's title. */
  public Map<String, Double> percentilesUs(double percentile) {
    Map<String, Double> all = new LinkedHashMap<>();
    samplesNs.forEach((step, ns) -> all.put(step, ns.getValueAtPercentile(percentile) / 1e3));
    return all;
  }

  /** Returns the index of the first key in a random range of {@code length} keys. */
  int randomStart(int length) {
    return random.nextInt(store.data().count() - length + 1);
  }

  /** Returns a put of a new value for one of the loaded keys. */
  PutRequest.Builder updateRequest(int index) {
    return put(key(index), value(store.data(), index, random));
  }

  static PutRequest.Builder put(ByteString key, ByteString value) {
    return PutRequest.newBuilder().setKey(key).setValue(value);
  }

  /** Returns the test data's key at this index. */
  static ByteString key(int index) {
    ByteBuf key = Unpooled.buffer(GeneratedData.KEY_BYTES);
    GeneratedData.writeNumberedKey(key, index);
    return ByteString.copyFrom(key.nioBuffer());
  }

  /** Returns a key outside the test data. */
  static ByteString key(String prefix, int index) {
    return ByteString.copyFromUtf8(prefix).concat(key(index));
  }

  private static ByteString value(GeneratedData data, int index, SplittableRandom random) {
    ByteBuf value = Unpooled.buffer(data.valueBytes(index));
    data.writeValue(value, index, random.nextLong());
    return ByteString.copyFrom(value.nioBuffer());
  }

  private static ByteString largeValue() {
    byte[] value = new byte[LARGE_BYTES];
    new SplittableRandom(0).nextBytes(value);
    return ByteString.copyFrom(value);
  }

  @Override
  public void close() {
    client.close();
  }
}
