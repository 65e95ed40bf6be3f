package io.mooring.client.spring;

import static io.mooring.client.BlockingClient.await;

import io.mooring.client.MemberStatus;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Detects that startup is waiting for a read replica that has no leader. A region must be able to
 * start applications while it is partitioned from the members, so startup then continues with the
 * replica's last known data. Members without a leader still fail it.
 */
final class PartitionedReplica {
  private PartitionedReplica() {}

  /**
   * Waits until a call is done, or until it is overdue and the client is connected to a partitioned
   * replica. The delay gives the client time to fail over to an endpoint that has a leader.
   *
   * @param call a call of this client that needs a leader, and has a timeout
   * @return true if the call is waiting for a partitioned replica; false if it is done
   */
  static boolean blocks(
      CompletableFuture<?> call, MooringClient client, MooringProperties properties) {
    long delayMs =
        Math.min(properties.failoverTimeout().toMillis(), properties.timeout().toMillis() / 2);
    CompletableFuture<Boolean> done = call.handle((result, failure) -> true);
    while (!await(done.copy().completeOnTimeout(false, delayMs, TimeUnit.MILLISECONDS))) {
      CompletableFuture<MemberStatus> status = client.cluster().status();
      CompletableFuture<Boolean> partitioned = isPartitioned(status);
      await(CompletableFuture.anyOf(done, partitioned));
      status.cancel(false);
      if (!call.isDone() && partitioned.join()) {
        return true;
      }
    }
    return false;
  }

  /**
   * Like {@link Diagnosis#of}, but first asks for the server's status if Mooring seems unavailable,
   * because a call to a partitioned replica times out just like one to a wrong endpoint.
   */
  static CompletableFuture<String> diagnose(
      MooringException error, MooringClient client, MooringProperties properties, String access) {
    String diagnosis = Diagnosis.of(error, properties, access);
    if (!Diagnosis.isUnavailable(error, properties)) {
      return CompletableFuture.completedFuture(diagnosis);
    }
    return isPartitioned(client.cluster().status())
        .thenApply(partitioned ->
            partitioned ? "the read replica is reachable, but has no leader" : diagnosis);
  }

  private static CompletableFuture<Boolean> isPartitioned(CompletableFuture<MemberStatus> status) {
    return status.handle(
        (found, failure) -> failure == null && found.isReadReplica() && found.leaderId() == 0);
  }
}
