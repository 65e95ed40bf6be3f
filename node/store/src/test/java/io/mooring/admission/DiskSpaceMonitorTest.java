package io.mooring.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.admission.DiskSpaceMonitor.Disk;
import io.mooring.api.storage.EngineStats;
import io.mooring.base.Limits;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DiskSpaceMonitorTest extends AdmissionFixture implements DiskSpaceMonitor.Storage {

  private static final long MIB = 1L << 20;
  private static final long GIB = 1L << 30;

  private Disk engineDisk = new Disk(100 * GIB, 200 * GIB);
  private Disk logDisk = engineDisk;
  private long growthBytes;
  private long fileBytes;
  private long scatteredBytes;
  private long maxFileBytes = Long.MAX_VALUE;
  private boolean logLacksSpace;
  private boolean replacingState;
  private boolean learner;
  private long engineIndex;
  private final List<Long> released = new ArrayList<>();
  private DiskSpaceMonitor space;

  @BeforeEach
  void begin() {
    open(heapEngine(), ClusterCapacity.UNLIMITED);
    space = new DiskSpaceMonitor(loop, this, capacity, Limits.REQUEST_BYTES);
    space.start();
  }

  private boolean isFullWith(long freeBytes, long totalBytes) {
    engineDisk = new Disk(freeBytes, totalBytes);
    logDisk = engineDisk;
    scheduler.advance(2 * DiskSpaceMonitor.CHECK_INTERVAL_NS);
    return space.isFull();
  }

  @Test
  void aDiskIsFullBelowTheFloorUntilThereIsMoreThanThat() {
    assertThat(isFullWith(128 * MIB, 200 * GIB)).isFalse();
    assertThat(isFullWith(127 * MIB, 200 * GIB)).isTrue();
    assertThat(isFullWith(150 * MIB, 200 * GIB)).as("too little for the end").isTrue();
    assertThat(isFullWith(160 * MIB, 200 * GIB)).isFalse();
    assertThat(space.freeBytes()).isEqualTo(160 * MIB);
  }

  @Test
  void theSpareSpaceEndsWhereTheDiskIsFull() {
    assertThat(space.spareBytes()).as("before a check").isEqualTo(100 * GIB - 128 * MIB);
    growthBytes = 64 * MIB;
    assertThat(isFullWith(200 * MIB, GIB)).isFalse();
    assertThat(space.spareBytes()).isEqualTo(8 * MIB);
    assertThat(isFullWith(190 * MIB, GIB)).isTrue();
    assertThat(space.spareBytes()).isZero();
  }

  @Test
  void theDiskLimitsTheStoreUnlessTheMemberIsALearner() {
    assertThat(isFullWith(428 * MIB, 200 * GIB)).isFalse();
    assertThat(capacity.storeLimit(0).bytes()).isEqualTo(100 * MIB);
    growthBytes = -300 * MIB;
    assertThat(isFullWith(428 * MIB, 200 * GIB)).isFalse();
    assertThat(capacity.storeLimit(0).bytes()).as("with free pages").isEqualTo(200 * MIB);
    learner = true;
    assertThat(isFullWith(428 * MIB, 200 * GIB)).isFalse();
    assertThat(capacity.storeLimit(0).bytes()).isEqualTo(ClusterCapacity.UNLIMITED);
  }

  @Test
  void aDiskThatOtherFilesHaveFilledCostsNoHistory() {
    growthBytes = 64 * MIB;
    assertThat(isFullWith(170 * MIB, 200 * GIB)).isTrue();
    assertThat(capacity.ownCapacity().getDiskLimitBytes()).as("a smaller store would fit").isOne();
    assertThat(isFullWith(10 * MIB, 200 * GIB)).isTrue();
    assertThat(capacity.ownCapacity().getDiskLimitBytes()).isEqualTo(ClusterCapacity.UNLIMITED);
  }

  @Test
  void aSmallDiskHasALowerFloor() {
    assertThat(isFullWith(70 * MIB, 512 * MIB)).isFalse();
    assertThat(isFullWith(60 * MIB, 512 * MIB)).isTrue();
  }

  @Test
  void whatTheEngineHasNotWrittenYetNeedsSpace() {
    growthBytes = 64 * MIB;
    assertThat(isFullWith(200 * MIB, GIB)).isFalse();
    assertThat(isFullWith(190 * MIB, GIB)).isTrue();
  }

  /** The file of LMDB never becomes smaller. */
  @Test
  void freePagesOfTheEngineAreSpaceButNotForTheLog() {
    assertThat(isFullWith(100 * MIB, GIB)).isTrue();
    growthBytes = -300 * MIB;
    assertThat(isFullWith(100 * MIB, GIB)).isFalse();
    assertThat(isFullWith(31 * MIB, GIB)).isTrue();
  }

  private boolean isFullBesideALogDiskWith(long freeBytes) {
    engineDisk = new Disk(freeBytes, GIB);
    logDisk = new Disk(100 * GIB, 200 * GIB);
    scheduler.advance(2 * DiskSpaceMonitor.CHECK_INTERVAL_NS);
    return space.isFull();
  }

  @Test
  void scatteredPagesAreAtMostHalfOfTheSpace() {
    growthBytes = -300 * MIB;
    scatteredBytes = 300 * MIB;
    assertThat(isFullBesideALogDiskWith(64 * MIB)).isFalse();
    assertThat(isFullBesideALogDiskWith(63 * MIB)).isTrue();
    assertThat(capacity.availableDiskBytes()).as("for deletes").isEqualTo((126 - 56) * MIB);
    growthBytes = -317 * MIB;
    assertThat(isFullBesideALogDiskWith(63 * MIB)).as("adjacent pages were freed").isFalse();
  }

  @Test
  void noFreePagesReplaceTheLastOfTheEnginesDisk() {
    growthBytes = -300 * MIB;
    assertThat(isFullBesideALogDiskWith(32 * MIB)).isFalse();
    assertThat(isFullBesideALogDiskWith(31 * MIB)).isTrue();
  }

  @Test
  void theLargestSizeOfTheEngineIsLikeTheEndOfADisk() {
    maxFileBytes = GIB;
    fileBytes = 890 * MIB;
    assertThat(isFullWith(100 * GIB, 200 * GIB)).isFalse();
    assertThat(space.spareBytes()).isEqualTo(6 * MIB);
    fileBytes = 900 * MIB;
    assertThat(isFullWith(100 * GIB, 200 * GIB)).isTrue();
    assertThat(capacity.availableDiskBytes()).as("for deletes").isEqualTo((124 - 56) * MIB);
    assertThat(space.freeBytes()).as("the metric of the disk").isEqualTo(100 * GIB);
    growthBytes = -36 * MIB;
    assertThat(isFullWith(100 * GIB, 200 * GIB)).as("after deletes").isFalse();
  }

  @Test
  void theDiskOfTheLogHasSpaceForTheLargestRequests() {
    DiskSpaceMonitor forLarge =
        new DiskSpaceMonitor(loop, this, capacity, Limits.REQUEST_BYTES + 50 * MIB);
    logDisk = new Disk(132 * MIB, GIB);
    forLarge.tick();
    assertThat(forLarge.isFull()).isFalse();
    logDisk = new Disk(131 * MIB, GIB);
    forLarge.tick();
    assertThat(forLarge.isFull()).isTrue();
  }

  @Test
  void onASmallDiskAFileThatHasGrownToTheFloorLeavesTheLogEnough() {
    assertThat(isFullWith(31 * MIB, 256 * MIB)).isTrue();
    growthBytes = -100 * MIB;
    assertThat(isFullWith(15 * MIB, 256 * MIB)).isFalse();
    assertThat(isFullWith(7 * MIB, 256 * MIB)).isTrue();
  }

  @Test
  void asksTheEngineForSpaceWhileTheDiskIsFull() {
    assertThat(isFullWith(GIB, 200 * GIB)).isFalse();
    scheduler.advance(3 * DiskSpaceMonitor.CHECKS_PER_RELEASE * DiskSpaceMonitor.CHECK_INTERVAL_NS);
    assertThat(released).isEmpty();
    assertThat(isFullWith(100 * MIB, 200 * GIB)).isTrue();
    assertThat(released).as("deletes come first").isEmpty();
    scheduler.advance(2 * DiskSpaceMonitor.CHECKS_PER_RELEASE * DiskSpaceMonitor.CHECK_INTERVAL_NS);
    assertThat(released).containsExactly(100 * MIB, 100 * MIB);
  }

  @Test
  void theDiskOfTheLogCounts() {
    logDisk = new Disk(31 * MIB, GIB);
    scheduler.advance(DiskSpaceMonitor.CHECK_INTERVAL_NS);
    assertThat(space.isFull()).isTrue();
    assertThat(space.freeBytes()).isEqualTo(31 * MIB);
  }

  /** A quota of the file system, for example, is not visible in its free space. */
  @Test
  void aSegmentThatCannotBePreparedMeansFull() {
    logLacksSpace = true;
    scheduler.advance(DiskSpaceMonitor.CHECK_INTERVAL_NS);
    assertThat(space.isFull()).isTrue();
    logLacksSpace = false;
    scheduler.advance(DiskSpaceMonitor.CHECK_INTERVAL_NS);
    assertThat(space.isFull()).isFalse();
  }

  @Test
  void aDiskOfUnknownSizeIsNeverFull() {
    assertThat(isFullWith(0, 0)).isFalse();
    assertThat(space.freeBytes()).isEqualTo(Long.MAX_VALUE);
    assertThat(capacity.availableDiskBytes()).isEqualTo(ClusterCapacity.UNLIMITED);
  }

  @Test
  void theDiskOfAMemberThatNeedsASnapshotStopsNoWrites() {
    replacingState = true;
    assertThat(isFullWith(10 * MIB, GIB)).isFalse();
    assertThat(space.isNearlyFull()).isTrue();
    replacingState = false;
    assertThat(isFullWith(10 * MIB, GIB)).isTrue();
  }

  @Test
  void aSecondStoreThatIsDeletedAgainRaisesNoAlarm() {
    assertThat(isFullWith(134 * MIB, GIB)).isFalse();
    replacingState = true;
    assertThat(isFullWith(100 * MIB, GIB)).isFalse();
    replacingState = false;
    assertThat(isFullWith(134 * MIB, GIB)).isFalse();
    assertThat(space.isNearlyFull()).isFalse();
  }

  @Test
  void aTemporaryFileDoesNotLeaveTheAlarmRaised() {
    long mostOfRecoveryNs =
        DiskSpaceMonitor.RECOVERY_CHECKS * DiskSpaceMonitor.CHECK_INTERVAL_NS * 3 / 4;
    for (int dip = 0; dip < 2; dip++) {
      assertThat(isFullWith(100 * MIB, GIB)).isTrue();
      assertThat(isFullWith(134 * MIB, GIB)).isTrue();
      scheduler.advance(mostOfRecoveryNs);
      assertThat(space.isFull()).as("each dip restarts the wait").isTrue();
    }
    scheduler.advance(mostOfRecoveryNs);
    assertThat(space.isFull()).isFalse();
  }

  @Test
  void theDiskOfALearnerStopsNoWrites() {
    learner = true;
    assertThat(isFullWith(10 * MIB, GIB)).isFalse();
    assertThat(capacity.ownCapacity().getDiskBytes())
        .as("nor deletes")
        .isEqualTo(ClusterCapacity.UNLIMITED);
    learner = false;
    assertThat(isFullWith(10 * MIB, GIB)).isTrue();
  }

  @Test
  void theLogOfAbsentMembersIsGivenUpBeforeTheAlarm() {
    assertThat(isFullWith(256 * MIB, GIB)).isFalse();
    assertThat(space.isLow()).isFalse();
    assertThat(isFullWith(255 * MIB, GIB)).isFalse();
    assertThat(space.isLow()).isTrue();
  }

  @Test
  void deletesMayUseWhatTheEngineAndTheLogLeave() {
    growthBytes = 20 * MIB;
    isFullWith(100 * MIB, GIB);
    assertThat(capacity.availableDiskBytes()).isEqualTo(24 * MIB);
    growthBytes = 384 * MIB;
    isFullWith(96 * MIB, GIB);
    assertThat(capacity.availableDiskBytes()).as("small ones go on").isEqualTo(10 * MIB);
    isFullWith(16 * MIB, GIB);
    assertThat(capacity.availableDiskBytes()).isZero();
  }

  @Test
  void aDeleteKeepsItsSpaceUntilTheEngineShowsIt() {
    isFullWith(156 * MIB, GIB);
    Objects.requireNonNull(capacity.reserve(70 * MIB)).releaseAt(5);
    engineIndex = 4;
    isFullWith(156 * MIB, GIB);
    assertThat(capacity.reserve(31 * MIB)).isNull();
    engineIndex = 5;
    isFullWith(116 * MIB, GIB);
    assertThat(capacity.availableDiskBytes()).isEqualTo(60 * MIB);
  }

  @Override
  public Disk engineDisk() {
    return engineDisk;
  }

  @Override
  public Disk logDisk() {
    return logDisk;
  }

  @Override
  public EngineStats engineStats() {
    return new EngineStats(fileBytes, 0, growthBytes, 0, 0, 0, 0, 0, scatteredBytes, maxFileBytes);
  }

  @Override
  public long engineIndex() {
    return engineIndex;
  }

  @Override
  public boolean isLogOutOfSpace() {
    return logLacksSpace;
  }

  @Override
  public boolean isReplacingState() {
    return replacingState;
  }

  @Override
  public boolean isLearner() {
    return learner;
  }

  @Override
  public void releaseSpace(long freeBytes) {
    released.add(freeBytes);
  }
}
