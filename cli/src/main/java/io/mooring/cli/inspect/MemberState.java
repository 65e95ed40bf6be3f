package io.mooring.cli.inspect;

import io.mooring.cli.command.MemberText;
import io.mooring.client.MemberStatus;
import java.util.List;
import java.util.OptionalLong;

/**
 * What a member says about itself, in its status or on its {@link PublicPages}.
 *
 * @param clusterId the pages do not have it
 * @param version of etcd's API
 * @param index of the newest entry that it knows to be committed
 */
record MemberState(
    long id,
    OptionalLong clusterId,
    boolean hasLeader,
    String role,
    String version,
    long term,
    long index,
    long appliedIndex,
    long revision,
    long sizeBytes,
    List<String> errors) {

  static MemberState of(MemberStatus status) {
    return new MemberState(
        status.memberId(),
        OptionalLong.of(status.clusterId()),
        status.leaderId() != 0,
        MemberText.role(status),
        status.version(),
        status.raftTerm(),
        status.raftIndex(),
        status.raftAppliedIndex(),
        status.revision(),
        status.sizeBytes(),
        status.errors());
  }
}
