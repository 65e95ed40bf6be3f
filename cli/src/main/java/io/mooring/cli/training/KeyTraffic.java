package io.mooring.cli.training;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.loadclient.GrpcConnector;
import io.mooring.loadclient.Pacer;
import io.mooring.loadclient.Waits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;

/** Reads, writes and watches plain keys. The methods may be called from any thread. */
final class KeyTraffic {

  enum Operation {
    PUT,
    COMPARE_AND_PUT,
    GET,
    RANGE,
    RENEW_ON_STREAM,
    RENEW_ONCE,
    GRANT_AND_REVOKE,
    PUT_AND_DELETE,
    COMPARE_AND_SWAP
  }

  private static final String PREFIX = "bench/";
  private static final String WATCHED_PREFIX = "bench-watch/";
  private static final int CONNECTIONS = 10;
  private static final int VALUE_BYTES = 256;
  private static final int RANGE_KEYS = 10;
  private static final int CONTENDED_KEYS = 16;
  private static final int KEYS_PER_TXN = 100;
  private static final int CONCURRENT_TXNS = 16;
  private static final int CONCURRENT_GRANTS = 256;
  private static final int CONCURRENT_WATCHED_PUTS = 64;
  private static final int TTL_SECONDS = 86_400;
  private static final int OVERLOAD_ATTEMPTS = 3;

  /** A prime larger than any key count, so that multiplying by it permutes the keys. */
  private static final long SCATTER_PRIME = 2_654_435_761L;

  private final Driver driver;
  private final List<Client> clients;
  private final int keys;
  private final int leases;
  private final SplittableRandom random = new SplittableRandom(1);
  private final byte[] value = new byte[VALUE_BYTES];

  /** Random, so that the leases of an earlier run on the same store don't conflict. */
  private final long firstLease = new SplittableRandom().nextLong(1, 1L << 62);

  /** Connects the clients, and waits for them. */
  KeyTraffic(Driver driver, GrpcConnector via, int keys, int leases) throws IOException {
    this.driver = driver;
    this.clients = driver.connect(via, CONNECTIONS);
    this.keys = keys;
    this.leases = leases;
  }

  /** Grants the leases, then puts the keys in scattered order, batched into transactions. */
  CompletableFuture<Integer> fill() {
    return driver
        .repeat(
            CONCURRENT_GRANTS,
            number -> number < leases,
            number -> clients.get(0).grant(firstLease + number, TTL_SECONDS))
        .thenCompose(granted ->
            driver.repeat(CONCURRENT_TXNS, txn -> txn * KEYS_PER_TXN < keys, this::putBatch));
  }

  private CompletableFuture<Void> putBatch(int number) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = number * KEYS_PER_TXN; i < Math.min(keys, (number + 1) * KEYS_PER_TXN); i++) {
      ByteString key = key(PREFIX, (int) (i * SCATTER_PRIME % keys));
      txn.addSuccess(RequestOp.newBuilder().setRequestPut(put(key)));
    }
    return clients.get(0).txn(txn.build());
  }

  /** Runs operations in a closed loop, choosing each in proportion to its weight. */
  CompletableFuture<Integer> run(
      Map<Operation, Integer> weights, int concurrency, IntPredicate shouldContinue) {
    List<Operation> choices = new ArrayList<>();
    for (Operation operation : Operation.values()) {
      choices.addAll(Collections.nCopies(weights.getOrDefault(operation, 0), operation));
    }
    return driver.repeat(
        concurrency,
        shouldContinue,
        number -> send(choices.get(random.nextInt(choices.size())), number));
  }

  private CompletableFuture<Void> send(Operation operation, int number) {
    Client client = clients.get(number % CONNECTIONS);
    return switch (operation) {
      case PUT -> client.put(put(anyKey(PREFIX)));
      case COMPARE_AND_PUT -> {
        Compare.Builder exists =
            Compare.newBuilder().setResult(Compare.CompareResult.GREATER).setVersion(0);
        yield putIf(client, anyKey(PREFIX), exists);
      }
      case GET -> client.get(anyKey(PREFIX));
      case RANGE -> {
        int first = random.nextInt(keys / RANGE_KEYS) * RANGE_KEYS;
        yield client.range(key(PREFIX, first), key(PREFIX, first + RANGE_KEYS));
      }
      case RENEW_ON_STREAM -> client.renewOnStream(firstLease + random.nextInt(leases));
      case RENEW_ONCE -> client.renewOnce(firstLease + random.nextInt(leases));
      case GRANT_AND_REVOKE -> {
        long lease = firstLease + leases + number;
        yield client.grant(lease, TTL_SECONDS).thenCompose(granted -> client.revoke(lease));
      }
      case PUT_AND_DELETE -> {
        ByteString key = key("bench-deleted/", number);
        yield client.put(put(key)).thenCompose(stored -> client.delete(key));
      }
      case COMPARE_AND_SWAP -> {
        ByteString key = key("bench-counter/", random.nextInt(CONTENDED_KEYS));
        Compare.Builder unchanged = Compare.newBuilder().setTarget(Compare.CompareTarget.MOD);
        yield client
            .modRevision(key)
            .thenCompose(revision -> putIf(client, key, unchanged.setModRevision(revision)));
      }
    };
  }

  private CompletableFuture<Void> putIf(Client client, ByteString key, Compare.Builder condition) {
    return client.txn(
        TxnRequest.newBuilder()
            .addCompare(condition.setKey(key))
            .addSuccess(RequestOp.newBuilder().setRequestPut(put(key)))
            .build());
  }

  /** Puts keys in a closed loop, under a prefix that each watcher watches on its own stream. */
  CompletableFuture<Integer> fanOut(int watchers, double seconds) {
    return driver
        .repeat(
            watchers,
            number -> number < watchers,
            number -> clients.get(1 + number % (CONNECTIONS - 1)).watch(List.of(WATCHED_PREFIX)))
        .thenCompose(watching ->
            driver.repeat(
                CONCURRENT_WATCHED_PUTS,
                Waits.during(seconds),
                number -> clients.get(0).put(put(anyKey(WATCHED_PREFIX)))));
  }

  /**
   * Sends puts with a short deadline for one second, however many are in flight, and blocks for
   * that second. Puts that are not sent in time are dropped, since they would prolong the overload.
   */
  void overload(int perSecond) throws IOException {
    IntPredicate inTime = Waits.during(1);
    driver.pace(
        Pacer.even(perSecond, System.nanoTime(), TimeUnit.SECONDS.toNanos(1)),
        () -> {
          if (inTime.test(0)) {
            Client client = clients.get(random.nextInt(CONNECTIONS));
            client.putImpatiently(put(anyKey(PREFIX)), OVERLOAD_ATTEMPTS);
          }
        });
    Waits.pause(1_000);
  }

  private PutRequest put(ByteString key) {
    random.nextBytes(value);
    return PutRequest.newBuilder().setKey(key).setValue(ByteString.copyFrom(value)).build();
  }

  private ByteString anyKey(String prefix) {
    return key(prefix, random.nextInt(keys));
  }

  /** Returns a key with ten digits, so that keys sort by their number. */
  private static ByteString key(String prefix, int number) {
    return ByteString.copyFromUtf8(prefix + (1_000_000_000 + number));
  }
}
