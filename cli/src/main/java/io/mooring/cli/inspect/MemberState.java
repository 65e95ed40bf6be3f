package io.mooring.cli.inspect;

import io.mooring.cli.command.MemberFormat;
import io.mooring.client.MemberStatus;
import java.util.List;
import java.util.OptionalLong;

/**
 * A member's self-reported state, from its status response or its {@link PublicPages}.
 *
 * @param clusterId empty if the state comes from the HTTP pages, which don't report it
 * @param version the etcd API version
 * @param commitIndex the member's commit index
 */
record MemberState(
    long id,
    OptionalLong clusterId,
    boolean hasLeader,
    String role,
    String version,
    long term,
    long commitIndex,
    long appliedIndex,
    long revision,
    long sizeBytes,
    List<String> errors) {

  static MemberState of(MemberStatus status) {
    return new MemberState(
        status.memberId(),
        OptionalLong.of(status.clusterId()),
        status.leaderId() != 0,
        MemberFormat.role(status),
        status.version(),
        status.raftTerm(),
        status.raftIndex(),
        status.raftAppliedIndex(),
        status.revision(),
        status.sizeBytes(),
        status.errors());
  }
}
