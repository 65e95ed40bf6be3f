package io.mooring.machine;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.AlarmMember;
import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.AlarmResponse;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.etcdserverpb.MemberAddResponse;
import io.mooring.api.etcdserverpb.MemberPromoteResponse;
import io.mooring.api.etcdserverpb.MemberRemoveResponse;
import io.mooring.api.etcdserverpb.MemberUpdateResponse;
import io.mooring.api.internalpb.AddMember;
import io.mooring.api.internalpb.FoundCluster;
import io.mooring.api.internalpb.PromoteMember;
import io.mooring.api.internalpb.PublishMember;
import io.mooring.api.internalpb.RemoveMember;
import io.mooring.api.internalpb.UpdateMember;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.WriteBatch;
import io.mooring.base.Check;
import io.mooring.machine.cluster.AlarmTable;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.machine.hash.StateHash;

/**
 * The state machine's alarms and members. Only this class modifies them, and it always updates the
 * in-memory tables and the engine rows together. Checks run in the same order as in etcd
 * (server/etcdserver/api/membership/cluster.go). Confined to the apply thread.
 */
final class MembershipStore {

  private static final byte[] NOTHING = {};

  private final StateHash hash;
  private AlarmTable alarms;
  private MemberTable members;

  MembershipStore(AlarmTable alarms, MemberTable members, StateHash hash) {
    this.alarms = alarms;
    this.members = members;
    this.hash = hash;
  }

  AlarmTable alarms() {
    return alarms;
  }

  MemberTable members() {
    return members;
  }

  /**
   * Lists, raises or clears alarms. The response contains the alarms that were listed, raised or
   * cleared. An unknown action, or raising type {@code NONE}, does nothing.
   */
  AlarmResponse alarm(WriteBatch batch, AlarmRequest request) {
    AlarmResponse.Builder response = AlarmResponse.newBuilder();
    // As in etcd, alarm types that this version does not know are stored by number.
    int type = request.getAlarmValue();
    switch (request.getAction()) {
      case GET -> response.addAllAlarms(alarms.list(type));
      case ACTIVATE -> {
        if (type != AlarmType.NONE_VALUE) {
          response.addAlarms(activate(batch, alarm(request)));
        }
      }
      case DEACTIVATE -> {
        AlarmMember alarm = alarm(request);
        if (alarms.contains(alarm)) {
          hash.tableDelete(batch, Table.ALARM, AlarmTable.key(alarm));
          alarms = alarms.without(alarm);
          response.addAlarms(alarm);
        }
      }
      case UNRECOGNIZED -> {}
    }
    return response.build();
  }

  /**
   * Stores the initial members of a new cluster. With {@code force}, they replace all members of
   * the existing cluster. This works even for a member that the old cluster removed, because its
   * data may be all that is left.
   */
  void createCluster(WriteBatch batch, FoundCluster request) {
    Check.that(request.getMembersCount() > 0, "a new cluster must have at least one member (R21)");
    if (!request.getForce()) {
      Check.that(members.list().isEmpty(), "the cluster exists already (R21)");
    }
    for (Member existing : members.list()) {
      if (request.getMembersList().stream().noneMatch(m -> m.getID() == existing.getID())) {
        deleteMember(batch, existing.getID());
      }
    }
    for (Member initial : request.getMembersList()) {
      if (members.wasRemoved(initial.getID())) {
        members = members.readmit(initial.getID());
      }
      Member existing = members.get(initial.getID());
      Member.Builder member = (existing == null ? initial : existing).toBuilder();
      putMember(batch, member.setIsLearner(false).build());
    }
  }

  /**
   * Stores the name and client URLs that a member publishes, unless it was removed in the meantime.
   */
  void publish(WriteBatch batch, PublishMember request) {
    Member existing = members.get(request.getId());
    if (existing != null) {
      putMember(
          batch,
          existing.toBuilder()
              .setName(request.getName())
              .clearClientURLs()
              .addAllClientURLs(request.getClientUrlsList())
              .build());
    }
  }

  CommandResult add(WriteBatch batch, AddMember request) {
    WireError rejection = null;
    if (members.wasRemoved(request.getId())) {
      rejection = EtcdError.MEMBER_NOT_FOUND;
    } else if (members.get(request.getId()) != null) {
      rejection = EtcdError.MEMBER_EXISTS;
    } else if (members.usesPeerUrl(request.getPeerUrlsList(), request.getId())) {
      rejection = EtcdError.PEER_URL_EXISTS;
    } else if (request.getLearner() && members.learners().size() >= request.getMaxLearners()) {
      rejection = EtcdError.TOO_MANY_LEARNERS;
    }
    if (rejection != null) {
      return CommandResult.rejected(rejection);
    }
    Member member =
        Member.newBuilder()
            .setID(request.getId())
            .addAllPeerURLs(request.getPeerUrlsList())
            .setIsLearner(request.getLearner())
            .build();
    putMember(batch, member);
    return CommandResult.executed(
        MemberAddResponse.newBuilder().setMember(member).addAllMembers(members.list()).build());
  }

  CommandResult remove(WriteBatch batch, RemoveMember request) {
    Member existing = members.get(request.getId());
    if (existing == null) {
      return CommandResult.rejected(EtcdError.MEMBER_NOT_FOUND);
    }
    boolean lastVoter = !existing.getIsLearner() && members.voters().size() == 1;
    if (lastVoter) {
      // Without strict reconfiguration checks, etcd would remove the last voter, after which
      // nothing could ever be written again.
      return CommandResult.rejected(EtcdError.NOT_ENOUGH_STARTED);
    }
    deleteMember(batch, request.getId());
    return CommandResult.executed(
        MemberRemoveResponse.newBuilder().addAllMembers(members.list()).build());
  }

  CommandResult update(WriteBatch batch, UpdateMember request) {
    Member existing = members.get(request.getId());
    if (existing == null) {
      return CommandResult.rejected(EtcdError.MEMBER_NOT_FOUND);
    }
    if (members.usesPeerUrl(request.getPeerUrlsList(), request.getId())) {
      return CommandResult.rejected(EtcdError.PEER_URL_EXISTS);
    }
    putMember(
        batch,
        existing.toBuilder().clearPeerURLs().addAllPeerURLs(request.getPeerUrlsList()).build());
    return CommandResult.executed(
        MemberUpdateResponse.newBuilder().addAllMembers(members.list()).build());
  }

  CommandResult promote(WriteBatch batch, PromoteMember request) {
    Member existing = members.get(request.getId());
    if (existing == null) {
      return CommandResult.rejected(EtcdError.MEMBER_NOT_FOUND);
    }
    if (!existing.getIsLearner()) {
      return CommandResult.rejected(EtcdError.NOT_LEARNER);
    }
    putMember(batch, existing.toBuilder().setIsLearner(false).build());
    return CommandResult.executed(
        MemberPromoteResponse.newBuilder().addAllMembers(members.list()).build());
  }

  private void putMember(WriteBatch batch, Member member) {
    if (!member.equals(members.get(member.getID()))) {
      hash.tablePut(batch, Table.MEMBER, MemberTable.key(member.getID()), member.toByteArray());
      members = members.with(member);
    }
  }

  private void deleteMember(WriteBatch batch, long memberId) {
    hash.tablePut(batch, Table.MEMBER, MemberTable.key(memberId), MemberTable.removedRow());
    members = members.without(memberId);
  }

  private AlarmMember activate(WriteBatch batch, AlarmMember alarm) {
    if (!alarms.contains(alarm)) {
      hash.tablePut(batch, Table.ALARM, AlarmTable.key(alarm), NOTHING);
      alarms = alarms.with(alarm);
    }
    return alarm;
  }

  private static AlarmMember alarm(AlarmRequest request) {
    return AlarmMember.newBuilder()
        .setMemberID(request.getMemberID())
        .setAlarmValue(request.getAlarmValue())
        .build();
  }
}
