package io.mooring.testkit.internal.server;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.AlarmMember;
import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.internalpb.Command;
import java.util.List;

/** The test kit's operations on keys, leases and alarms. Each is safe to retry. */
final class StoreOperations {

  /** The lowest key. As a range end, it means that the range is unbounded. */
  static final ByteString ZERO_BYTE = ByteString.copyFrom(new byte[1]);

  private StoreOperations() {}

  static void deleteKeys(LeaderProposer leader) {
    DeleteRangeRequest all =
        DeleteRangeRequest.newBuilder().setKey(ZERO_BYTE).setRangeEnd(ZERO_BYTE).build();
    leader.propose(List.of(Command.newBuilder().setDeleteRange(all)));
  }

  static void revokeLeases(LeaderProposer leader) {
    leader.propose(
        leader.view().leases().ids().stream()
            .map(id ->
                Command.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(id)))
            .toList(),
        EtcdError.LEASE_NOT_FOUND);
  }

  /** Compacts up to the current revision, and returns it. */
  static long compact(LeaderProposer leader) {
    long revision = leader.view().revision();
    CompactionRequest request = CompactionRequest.newBuilder().setRevision(revision).build();
    leader.propose(List.of(Command.newBuilder().setCompaction(request)), EtcdError.COMPACTED);
    return revision;
  }

  static void clearAlarms(LeaderProposer leader) {
    clearAlarms(leader, leader.view().alarms().list(AlarmType.NONE));
  }

  static void clearAlarms(LeaderProposer leader, List<AlarmMember> alarms) {
    leader.propose(alarms.stream().map(StoreOperations::deactivate).toList());
  }

  static AlarmMember noSpaceAlarm(long memberId) {
    return AlarmMember.newBuilder().setMemberID(memberId).setAlarm(AlarmType.NOSPACE).build();
  }

  private static Command.Builder deactivate(AlarmMember alarm) {
    return Command.newBuilder()
        .setAlarm(
            AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                .setMemberID(alarm.getMemberID())
                .setAlarmValue(alarm.getAlarmValue()));
  }
}
