package io.mooring.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.internalpb.DirectoryIds;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Which members inherit the marker of a recovery (R38). */
class DirectoryGuardTest implements DirectoryGuard.Listener {

  private static final long SURVIVOR = 1;
  private static final long OTHER = 2;

  private final DirectoryIds recovered =
      DirectoryGuard.withRecovery(
          DirectoryIds.newBuilder().setOwn(10).putServed(SURVIVOR, 10).build(),
          new SplittableRandom(1));

  private final DirectoryGuard guard =
      new DirectoryGuard(OTHER, DirectoryIds.newBuilder().setOwn(20).build(), this);

  @Test
  void newMemberJoinsTheRecoveredHistory() {
    guard.mergeOrDetectConflict(SURVIVOR, recovered, List.of(SURVIVOR));

    assertThat(DirectoryGuard.isSameHistory(recovered, guard.ids())).isTrue();
  }

  @Test
  void memberFromBeforeTheRecoveryKeepsItsOwnHistory() {
    guard.markServed();

    guard.mergeOrDetectConflict(SURVIVOR, recovered, List.of(SURVIVOR, OTHER));

    assertThat(DirectoryGuard.isSameHistory(recovered, guard.ids())).isFalse();
  }

  @Override
  public void onBindingsChanged(DirectoryIds ids) {}

  @Override
  public void onDataLost(long reporterId) {
    throw new AssertionError();
  }

  @Override
  public void onHistoryMismatch(List<Long> voterIds) {
    throw new AssertionError();
  }
}
