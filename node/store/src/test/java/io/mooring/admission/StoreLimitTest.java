package io.mooring.admission;

import static io.mooring.admission.ClusterCapacity.UNLIMITED;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.MemberCapacity;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.PinRegistry;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.eventloop.ClientShares;
import io.mooring.storage.memory.MemoryEngineProvider;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The size of the store at which the first member is full. */
class StoreLimitTest extends AdmissionFixture {

  private static final long MIB = 1 << 20;

  @BeforeEach
  void begin() {
    open(heapEngine(), UNLIMITED);
    capacity =
        new ClusterCapacity(
            MEMBER,
            UNLIMITED,
            () -> ClusterCapacity.UNLIMITED,
            new SpaceQuota(160 * MIB, 0),
            this::view);
  }

  private void report(long quotaBytes, long diskBytes) {
    capacity.recordReport(
        OTHER_MEMBER,
        MemberCapacity.newBuilder()
            .setQuotaLimitBytes(quotaBytes)
            .setIdleQuotaLimitBytes(quotaBytes)
            .setDiskLimitBytes(diskBytes)
            .setDiskFullAtBytes(UNLIMITED)
            .build());
  }

  private void grow(String key) {
    PutRequest.Builder put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFrom(new byte[(int) (4 * MIB) - key.length()]));
    apply(Command.newBuilder().setPut(put).build());
  }

  @Test
  void anAbsentMemberCountsWithItsQuotaButNotWithItsDisk() {
    assertThat(capacity.storeLimit(0).bytes()).isEqualTo(160 * MIB);
    report(100 * MIB, 50 * MIB);
    assertThat(capacity.storeLimit(0).bytes()).isEqualTo(50 * MIB);
    for (int i = 0; i < ClusterCapacity.REPORT_LIFETIME_MEASUREMENTS; i++) {
      capacity.recordDiskMeasurement(UNLIMITED, false, 0);
    }
    assertThat(capacity.storeLimit(0).bytes()).isEqualTo(100 * MIB);
  }

  @Test
  void sharesFollowTheRealLimitOfTheMembersThatArePresent() {
    grow("a");
    capacity.recordDiskHeadroom(10 * MIB);
    capacity.recordDiskRoom(30 * MIB, 3 * MIB / 2); // the engine compresses to half
    capacity.recordDiskMeasurement(UNLIMITED, false, 0);
    assertThat(capacity.fullAtBytes()).isBetween(63 * MIB, 65 * MIB);
    report(50 * MIB, 20 * MIB);
    assertThat(capacity.fullAtBytes()).isEqualTo(50 * MIB);
    outliveReports();
    assertThat(capacity.fullAtBytes()).isBetween(63 * MIB, 65 * MIB);
  }

  @Test
  void aMemberThatCannotHoldTheLiveDataCostsNoHistoryUntilItStopsTheWrites() {
    report(10 * MIB, UNLIMITED);
    assertThat(capacity.storeLimit(20 * MIB).bytes()).isEqualTo(160 * MIB);
    apply(SpaceAlarms.command(OTHER_MEMBER, AlarmAction.ACTIVATE));
    assertThat(capacity.storeLimit(20 * MIB).bytes()).isEqualTo(10 * MIB);
  }

  @Test
  void underItsAlarmAMemberAsksForTheRoomThatEndsIt() {
    apply(SpaceAlarms.command(MEMBER, AlarmAction.ACTIVATE));
    capacity.recordDiskMeasurement(UNLIMITED, false, 0);
    assertThat(capacity.storeLimit(0).bytes()).isEqualTo(150 * MIB);
  }

  @Test
  void anOperatorsAlarmCostsNoHistory() {
    grow("a");
    apply(SpaceAlarms.command(77, AlarmAction.ACTIVATE));
    capacity.recordDiskMeasurement(UNLIMITED, false, 0);
    assertThat(capacity.storeLimit(0).bytes()).isEqualTo(160 * MIB);
  }

  @Test
  void whatClientsHaveBorrowedOfAStoreOnTheHeapEndsWhenTheirMemberIsGone(@TempDir Path directory) {
    close();
    EngineListener listener =
        cause -> {
          throw cause;
        };
    open(
        new MemoryEngineProvider().open(EngineConfig.of(directory, listener, new PinRegistry())),
        64 * MIB);
    MemoryLedger ledger = new MemoryLedger(256 * MIB);
    SpaceQuota quota = new SpaceQuota(0, 64 * MIB, new ClientShares(ledger, () -> 100));
    long idleLimitBytes = quota.limitBytes(view());
    ledger.account(MemoryUse.WATCHERS).acquire(ledger.poolBytes() + 16 * MIB);
    capacity.recordReport(
        OTHER_MEMBER,
        new ClusterCapacity(OTHER_MEMBER, 64 * MIB, () -> 8 * MIB, quota, this::view)
            .ownCapacity());
    assertThat(capacity.storeLimit(0).bytes()).isLessThan(idleLimitBytes);
    assertThat(capacity.limits().limitsDeletes()).isTrue();

    outliveReports();

    assertThat(capacity.storeLimit(0).bytes()).isEqualTo(idleLimitBytes);
    assertThat(capacity.limits().limitsDeletes()).isFalse();
  }
}
