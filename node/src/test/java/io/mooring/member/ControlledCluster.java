package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.member.control.ControlledMember;
import io.mooring.testing.RawClient;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A new cluster of {@link ControlledMember}s on the memory engine, in temporary directories. */
final class ControlledCluster implements AutoCloseable {

  final List<ControlledMember> members = new ArrayList<>();
  final Queue<Throwable> faults = new ConcurrentLinkedQueue<>();
  private final Map<ControlledMember, RawClient> clients = new HashMap<>();

  /** Starts the members, whose tags are their names: m0, m1 and so on. */
  ControlledCluster(int size, Map<String, String> more) throws Exception {
    List<String> peers = new ArrayList<>();
    for (int i = 0; i < size; i++) {
      peers.add(
          "m" + i + "=http://127.0.0.1:" + FreePorts.reserve(InetAddress.getLoopbackAddress()));
    }
    for (int i = 0; i < size; i++) {
      Map<String, String> flags = new HashMap<>(Map.of("storage-engine", "memory"));
      flags.put("name", "m" + i);
      flags.put("initial-cluster", String.join(",", peers));
      flags.putAll(more);
      members.add(new ControlledMember(flags, 64 << 20, 1, "m" + i, faults::add));
    }
    try {
      CompletableFuture.allOf(
              members.stream().map(ControlledMember::start).toArray(CompletableFuture<?>[]::new))
          .get(45, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      close();
      throw e;
    }
  }

  RawClient client(ControlledMember member) {
    return clients.computeIfAbsent(
        member, same -> new RawClient(member.clientUrls().get(0).getPort()));
  }

  ControlledMember leader() {
    return leaderOf(members);
  }

  /** Waits until one of these members leads. */
  static ControlledMember leaderOf(List<ControlledMember> some) {
    return await()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10))
        .until(
            () ->
                some.stream().filter(m -> m.isRunning() && m.leaderId() == m.memberId()).findAny(),
            Optional::isPresent)
        .orElseThrow();
  }

  List<ControlledMember> besides(ControlledMember one) {
    return members.stream().filter(member -> member != one).toList();
  }

  void advance(Duration time) {
    members.stream()
        .map(ControlledMember::prepareAdvance)
        .toList()
        .forEach(CompletableFuture::join);
    members.stream().map(member -> member.advance(time)).toList().forEach(CompletableFuture::join);
  }

  @Override
  public void close() {
    clients.values().forEach(RawClient::close);
    members.forEach(ControlledMember::kill);
    assertThat(faults).isEmpty();
  }
}
