package io.mooring.verify;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.MvccEngine;
import io.mooring.api.testing.Covers;
import io.mooring.apply.ApplyFixture;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Commands;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Covers("S22")
class ScrubberTest {

  private static final long MS = 1_000_000;

  @TempDir private Path directory;
  private final List<Throwable> fatals = new ArrayList<>();
  private ApplyFixture member;
  private Loop caller;
  private MvccEngine live;
  private Scrubber scrubber;
  private int passes;

  @BeforeEach
  void open() {
    member = new ApplyFixture(directory);
    IntStream.range(0, 3_000).forEach(i -> member.add(Commands.put("key" + i, "value")));
    member.run();
    live = member.engine;
    caller = member.scheduler.loop("caller");
    scrubber =
        new Scrubber(
            member.scheduler.loop("verify"),
            () -> live,
            member.pins,
            () -> 1 + member.scheduler.nowNs() / MS,
            (where, cause) -> fatals.add(cause));
  }

  @AfterEach
  void close() {
    member.engine.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aStoreIsVerifiedAtItsStartAndThenDaily(boolean verifiedByStart) {
    assertThat(scrubber.lastCompletedUnixMs()).isZero();
    scrubber.start(verifiedByStart, () -> passes++);
    member.scheduler.advance(Scrubber.INTERVAL_NS / 2);
    assertThat(passes).isEqualTo(verifiedByStart ? 0 : 1);
    assertThat(scrubber.lastCompletedUnixMs()).isPositive();
    member.scheduler.advance(Scrubber.INTERVAL_NS);
    assertThat(passes).isEqualTo(verifiedByStart ? 1 : 2);
    assertThat(scrubber.lastCompletedUnixMs()).isGreaterThan(Scrubber.INTERVAL_NS / MS);
    assertThat(member.pins.count()).isZero();
  }

  @Test
  void aRequestGetsAPassThatBeginsAfterIt() throws IOException {
    member.engine.sync();
    Future<Void> before = midPass();
    try (Stream<Path> files = Files.list(directory)) {
      Files.delete(files.findAny().orElseThrow());
    }
    Future<Void> after = scrubber.verifyNow(caller);
    member.scheduler.advance(MS);
    assertThat(before.succeeded()).isTrue();
    assertThat(after.cause()).hasMessageContaining("is missing");
    assertThat(fatals).containsExactly(after.cause());
  }

  @Test
  @Covers("S23")
  void damageOfAReplacedEngineIsNoProof() {
    MvccEngine damaged = LossyEngine.withoutVersions(member.engine, 2);
    live = damaged;
    Future<Void> pass = midPass();
    live = member.engine;
    scrubber.onReadFailed(damaged, StoreCorruption.exception("by a watch"));
    member.scheduler.advance(MS);
    assertThat(pass.succeeded()).isTrue();
    assertThat(fatals).isEmpty();
  }

  @Test
  @Covers("S23")
  void anotherFailureIsNoProofAndAStopEndsTheWait() {
    Future<Void> pass = midPass();
    member.engine.close();
    member.scheduler.advance(Scrubber.RETRY_NS / 2);
    assertThat(pass.isComplete()).isFalse();
    scrubber.stop();
    member.scheduler.advance(MS);
    assertThat(pass.failed()).isTrue();
    assertThat(fatals).isEmpty();
    assertThat(member.pins.count()).isZero();
  }

  private Future<Void> midPass() {
    Future<Void> pass = scrubber.verifyNow(caller);
    member.scheduler.runUntil(() -> member.pins.count() > 0, 1_000);
    return pass;
  }
}
