package io.mooring.it.client;

import static io.mooring.client.BlockingClient.await;
import static io.mooring.it.client.Waits.assertFails;
import static io.mooring.it.client.Waits.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.cli.Terminal;
import io.mooring.client.BlockingClient;
import io.mooring.client.Codec;
import io.mooring.client.Get;
import io.mooring.client.Hold;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.PrefixCache;
import io.mooring.client.Put;
import io.mooring.client.Session;
import io.mooring.client.Watch;
import io.mooring.client.WatchUpdate;
import io.mooring.it.ServerProcess;
import io.mooring.testing.TestNode;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A store that goes back to a copy of its data directory, and so keeps its cluster id. */
@Tag("gate")
class ClientRestoreIT {

  private final String url = ServerProcess.url(Tools.freePort());
  private final MooringClient client = connect(url);
  private final MooringClient writer = connect(url);

  @TempDir Path directory;
  private TestNode member;

  private static MooringClient connect(String url) {
    return MooringClient.builder()
        .endpoints(url)
        .discoverMembers(false)
        .timeout(Waits.LIMIT)
        .sessionTtl(Duration.ofMinutes(10))
        .build();
  }

  @BeforeEach
  void start() {
    serve("original");
  }

  @AfterEach
  void stop() {
    client.close();
    writer.close();
    member.close();
  }

  private void serve(String name) {
    member = TestNode.start(directory.resolve(name), "memory", "--listen-client-urls=" + url);
  }

  private void backUp() throws IOException {
    member.close();
    Path original = directory.resolve("original");
    try (Stream<Path> files = Files.walk(original)) {
      for (Path file : files.toList()) {
        Files.copy(file, directory.resolve("backup").resolve(original.relativize(file)));
      }
    }
    serve("original");
  }

  /** Replaces the store with the backup, which takes some writes before the client reaches it. */
  private void restore(Consumer<BlockingClient> writes) {
    member.close();
    try (TestNode hidden = TestNode.start(directory.resolve("backup"), "memory");
        MooringClient early = connect(ServerProcess.url(hidden.clientPort()))) {
      writes.accept(early.blocking());
    }
    serve("backup");
  }

  /** Takes the revision past any that a test has reached before, and returns it. */
  private static long advance(BlockingClient store) {
    IntStream.range(0, 20).forEach(i -> store.put("/elsewhere", ""));
    return store.put("/elsewhere", "").revision();
  }

  @Test
  void aWatchNoticesAStoreThatHasGoneBack() {
    Recorder plain = new Recorder();
    PrefixCache<String> cache = client.cache("/c/", Codec.STRING);
    await(client.watch(Watch.prefix("/c/"), plain).ready());
    await(writer.put("/c/a", "1"));
    plain.await(1);
    until(() -> cache.get("/c/a").isPresent());

    restore(store -> {});

    assertThat(assertFails(plain.end, Reason.COMPACTED))
        .hasMessageContaining("history has changed");
    until(() -> cache.snapshot().isEmpty());
  }

  @Test
  void aWatchNoticesAnotherValueAtTheSameRevision() {
    Recorder plain = new Recorder();
    await(client.watch(Watch.prefix("/c/"), plain).ready());
    await(writer.put("/c/a", "old"));
    plain.await(1);

    restore(store -> {
      store.put("/c/a", "new");
      store.put("/c/b", "new");
    });

    assertThat(plain.await(2)).containsExactly("/c/a=old");
    assertFails(plain.end, Reason.COMPACTED);
  }

  @Test
  void aCacheNoticesChangesBeforeItsRevision() throws IOException {
    await(writer.put("/c/a", "old"));
    await(writer.put("/c/b", "old"));
    backUp();
    await(writer.get("/any"));
    await(writer.put("/elsewhere", ""));
    PrefixCache<String> cache = client.cache("/c/", Codec.STRING);
    await(cache.ready());

    restore(store -> {
      store.put("/c/a", "new");
      advance(store);
    });

    until(() -> cache.snapshot().equals(Map.of("/c/a", "new", "/c/b", "old")));
  }

  @Test
  void aReleasedLockDoesNotComeBack() throws IOException {
    Hold hold = client.blocking().acquire(client.lock("/lock"));
    Session session = await(client.session());
    backUp();
    hold.close();

    restore(ClientRestoreIT::advance);

    await(client.get("/any"));
    assertThat(Waits.get(writer.lock("/lock").acquire()).isHeld()).isTrue();
    assertThat(session.state()).isEqualTo(Session.State.LOST);
  }

  @Test
  void aSessionWhoseKeyIsUndoneIsLostAndWritesGoOn() throws IOException {
    Session session = await(client.session());
    await(client.executeOnce(Put.of("/once", "")));
    backUp();
    await(client.executeOnce(Put.of("/owner", "").withLease(session.leaseId())));

    restore(ClientRestoreIT::advance);

    await(client.get("/any"));
    assertThat(Waits.get(session.ended())).isEqualTo(Session.State.LOST);
    await(client.executeOnce(Put.of("/once", "")));
    assertThat(await(client.get("/once")).orElseThrow().version()).isEqualTo(2);
  }

  /** The lost write's revision reads as compacted, and its key may just as well be deleted. */
  @Test
  void aSessionWhoseKeyIsLostInARecoveryIsLost() throws IOException {
    Session session = await(client.session());
    backUp();
    await(client.get("/any"));
    await(client.executeOnce(Put.of("/owner", "").withLease(session.leaseId())));

    new Terminal().output("recover --confirm default --data-dir " + directory.resolve("backup"));
    restore(store -> {});

    await(client.get("/any"));
    assertThat(Waits.get(session.ended())).isEqualTo(Session.State.LOST);
  }

  @Test
  void aCompactedStoreShowsItsAgeByAnOlderVersion() throws IOException {
    Session session = await(client.session());
    await(client.put("/k", "older"));
    backUp();
    await(client.get("/any"));
    await(client.put("/k", "newer"));

    restore(ClientRestoreIT::advance);
    await(writer.compact(await(writer.execute(Get.key("/k"))).revision()));

    await(client.get("/any"));
    assertThat(Waits.get(session.ended())).isEqualTo(Session.State.LOST);
  }

  @Test
  void aScanDoesNotGoOnInAnotherHistory() {
    IntStream.range(0, 130).forEach(i -> writer.blocking().put("/c/" + i, ""));
    Iterator<KeyValue> keys = client.blocking().scan(Get.prefix("/c/")).iterator();
    keys.next();

    restore(store -> {});

    assertThatThrownBy(() -> keys.forEachRemaining(key -> {}))
        .isInstanceOfSatisfying(
            MooringException.class, e -> assertThat(e.reason()).isEqualTo(Reason.COMPACTED));
  }

  @Test
  void aBackupThatLacksNothingChangesNothing() throws IOException {
    Recorder plain = new Recorder();
    Recorder listing = new Recorder();
    await(client.watch(Watch.prefix("/c/"), plain).ready());
    await(client.watch(Watch.prefix("/c/").withListing(), listing).ready());
    Hold hold = client.blocking().acquire(client.lock("/lock"));
    await(client.put("/c/a", "1"));
    await(client.put("/c/b", "1"));
    await(client.delete("/c/a"));
    backUp();

    restore(store -> store.put("/c/b", "2"));

    assertThat(plain.await(4)).containsExactly("/c/a=1", "/c/b=1", "-/c/a", "/c/b=2");
    assertThat(listing.await(4)).isEqualTo(plain.await(4));
    assertThat(listing.updates).filteredOn(WatchUpdate::isListing).hasSize(1);
    assertThat(hold.isHeld()).isTrue();
  }
}
