package io.mooring.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** A blocking client of one member that never retries, so that a test sees each fault. */
final class Jetcd implements AutoCloseable {

  static final Duration PATIENCE = Duration.ofSeconds(60);

  final Client client;

  Jetcd(ClusterMember member) {
    this(builder(member));
  }

  Jetcd(ClientBuilder builder) {
    client = builder.build();
  }

  static ClientBuilder builder(ClusterMember member) {
    return Client.builder().endpoints(member.clientUrl()).waitForReady(false).retryMaxAttempts(0);
  }

  static Jetcd loggedIn(ClusterMember member, String user, String password) {
    return new Jetcd(builder(member).user(bytes(user)).password(bytes(password)));
  }

  static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  static <T> T join(CompletableFuture<T> call) {
    return call.orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS).join();
  }

  static ConditionFactory await() {
    return Awaitility.await().atMost(PATIENCE).pollInterval(Duration.ofMillis(5));
  }

  /** Returns the revision of the put. */
  long put(String key, String value) {
    return join(putAsync(key, value));
  }

  CompletableFuture<Long> putAsync(String key, String value) {
    return client
        .getKVClient()
        .put(bytes(key), bytes(value))
        .thenApply(response -> response.getHeader().getRevision());
  }

  /** Puts a key on a new lease, and returns the id of the lease. */
  long putLeased(String key, Duration ttl) {
    long lease = join(client.getLeaseClient().grant(ttl.toSeconds())).getID();
    PutOption leased = PutOption.builder().withLeaseId(lease).build();
    join(client.getKVClient().put(bytes(key), bytes("leased"), leased));
    return lease;
  }

  /** Returns null for an absent key. */
  String get(String key) {
    return get(key, GetOption.DEFAULT);
  }

  /** Reads what this member has applied, without asking the leader. */
  String getLocal(String key) {
    return get(key, GetOption.builder().withSerializable(true).build());
  }

  String get(String key, GetOption option) {
    List<KeyValue> found = join(client.getKVClient().get(bytes(key), option)).getKvs();
    return found.isEmpty() ? null : found.get(0).getValue().toString(UTF_8);
  }

  @Override
  public void close() {
    client.close();
  }
}
