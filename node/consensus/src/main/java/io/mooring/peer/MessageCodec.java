package io.mooring.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.mooring.api.internalpb.PeerMessage;
import io.mooring.raft.core.Configuration;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.LagLimit;
import io.mooring.raft.core.Message;
import io.mooring.raft.core.ProposedEntry;
import io.mooring.raft.core.Rejection;
import io.mooring.raft.core.SnapshotMetadata;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Converts Raft messages to and from protobuf. Encoding wraps entry data without copying it,
 * because entries are immutable. A decoded message may still violate Raft's rules, which {@link
 * Message#isWellFormed} checks.
 */
public final class MessageCodec {

  private MessageCodec() {}

  /** Converts a message to protobuf. */
  public static PeerMessage encode(Message message) {
    PeerMessage.Builder out =
        PeerMessage.newBuilder()
            .setFrom(message.from())
            .setTo(message.to())
            .setTerm(message.term());
    switch (message) {
      case Message.AppendEntries append -> out.setAppendEntries(encodeAppend(append));
      case Message.Appended appended ->
          out.setAppended(PeerMessage.Appended.newBuilder().setMatchIndex(appended.matchIndex()));
      case Message.AppendRejected rejected ->
          out.setAppendRejected(
              PeerMessage.AppendRejected.newBuilder()
                  .setRejectedIndex(rejected.rejectedIndex())
                  .setHint(encodePosition(rejected.hint())));
      case Message.Heartbeat heartbeat ->
          out.setHeartbeat(
              PeerMessage.Heartbeat.newBuilder()
                  .setCommitIndex(heartbeat.commitIndex())
                  .setRound(heartbeat.round()));
      case Message.HeartbeatReply reply ->
          out.setHeartbeatReply(PeerMessage.HeartbeatReply.newBuilder().setRound(reply.round()));
      case Message.VoteRequest request -> out.setVoteRequest(encodeVoteRequest(request));
      case Message.VoteReply reply -> out.setVoteReply(encodeVoteReply(reply));
      case Message.InstallSnapshot snapshot ->
          out.setInstallSnapshot(encodeSnapshot(snapshot.metadata()));
      case Message.TimeoutNow _ -> out.setTimeoutNow(PeerMessage.TimeoutNow.getDefaultInstance());
      case Message.Propose propose -> out.setPropose(encodePropose(propose));
      case Message.ProposalsRejected rejected ->
          out.setProposalsRejected(
              PeerMessage.ProposalsRejected.newBuilder()
                  .setFirstNumber(rejected.firstNumber())
                  .setCount(rejected.count())
                  .setRejection(rejected.rejection().id()));
      case Message.ReadIndex read ->
          out.setReadIndex(PeerMessage.ReadIndex.newBuilder().setContext(read.context()));
      case Message.ReadIndexReply reply ->
          out.setReadIndexReply(
              PeerMessage.ReadIndexReply.newBuilder()
                  .setContext(reply.context())
                  .setIndex(reply.index())
                  .setLeaderBacklog(reply.leaderBacklog()));
    }
    return out.build();
  }

  /**
   * Decodes a message.
   *
   * @return null if this version doesn't know the message type, or the content is invalid
   */
  public static @Nullable Message decode(PeerMessage in) {
    if (in.getRaftGroup() != 0) {
      return null;
    }
    long from = in.getFrom();
    long to = in.getTo();
    long term = in.getTerm();
    return switch (in.getBodyCase()) {
      case APPEND_ENTRIES -> decodeAppend(in, in.getAppendEntries());
      case APPENDED -> new Message.Appended(from, to, term, in.getAppended().getMatchIndex());
      case APPEND_REJECTED ->
          new Message.AppendRejected(
              from,
              to,
              term,
              in.getAppendRejected().getRejectedIndex(),
              decodePosition(in.getAppendRejected().getHint()));
      case HEARTBEAT ->
          new Message.Heartbeat(
              from, to, term, in.getHeartbeat().getCommitIndex(), in.getHeartbeat().getRound());
      case HEARTBEAT_REPLY ->
          new Message.HeartbeatReply(from, to, term, in.getHeartbeatReply().getRound());
      case VOTE_REQUEST ->
          new Message.VoteRequest(
              from,
              to,
              term,
              decodePosition(in.getVoteRequest().getLast()),
              in.getVoteRequest().getPreVote(),
              in.getVoteRequest().getInTransfer());
      case VOTE_REPLY ->
          new Message.VoteReply(
              from,
              to,
              term,
              in.getVoteReply().getPreVote(),
              in.getVoteReply().getGranted(),
              decodePosition(in.getVoteReply().getCommitted()));
      case INSTALL_SNAPSHOT -> {
        SnapshotMetadata metadata = decodeSnapshot(in.getInstallSnapshot());
        yield metadata == null ? null : new Message.InstallSnapshot(from, to, term, metadata);
      }
      case TIMEOUT_NOW -> new Message.TimeoutNow(from, to, term);
      case PROPOSE -> decodePropose(in, in.getPropose());
      case PROPOSALS_REJECTED -> decodeProposalsRejected(in, in.getProposalsRejected());
      case READ_INDEX -> new Message.ReadIndex(from, to, term, in.getReadIndex().getContext());
      case READ_INDEX_REPLY ->
          new Message.ReadIndexReply(
              from,
              to,
              term,
              in.getReadIndexReply().getContext(),
              in.getReadIndexReply().getIndex(),
              in.getReadIndexReply().getLeaderBacklog());
      case BODY_NOT_SET -> null;
    };
  }

  private static PeerMessage.AppendEntries encodeAppend(Message.AppendEntries append) {
    PeerMessage.AppendEntries.Builder out =
        PeerMessage.AppendEntries.newBuilder()
            .setPrevious(encodePosition(append.previous()))
            .setCommitIndex(append.commitIndex())
            .setAnnouncedIndex(append.announcedIndex())
            .setCommitOnly(append.commitOnly());
    List<Entry> entries = append.entries();
    for (int i = 0; i < entries.size(); i++) {
      Entry entry = entries.get(i);
      out.addEntries(
          PeerMessage.LogEntry.newBuilder()
              .setTerm(entry.term())
              .setKind(entry.kind().id())
              .setData(wrap(entry.data())));
    }
    return out.build();
  }

  private static Message.@Nullable AppendEntries decodeAppend(
      PeerMessage in, PeerMessage.AppendEntries append) {
    EntryId previous = decodePosition(append.getPrevious());
    List<Entry> entries = new ArrayList<>(append.getEntriesCount());
    long index = previous.index();
    for (int i = 0; i < append.getEntriesCount(); i++) {
      PeerMessage.LogEntry entry = append.getEntries(i);
      Entry.Kind kind = decodeKind(entry.getKind());
      if (kind == null) {
        return null;
      }
      index++;
      entries.add(new Entry(index, entry.getTerm(), kind, entry.getData().toByteArray()));
    }
    return new Message.AppendEntries(
        in.getFrom(),
        in.getTo(),
        in.getTerm(),
        previous,
        entries,
        append.getCommitIndex(),
        append.getAnnouncedIndex(),
        append.getCommitOnly());
  }

  private static PeerMessage.VoteRequest encodeVoteRequest(Message.VoteRequest request) {
    return PeerMessage.VoteRequest.newBuilder()
        .setLast(encodePosition(request.last()))
        .setPreVote(request.preVote())
        .setInTransfer(request.inTransfer())
        .build();
  }

  private static PeerMessage.VoteReply encodeVoteReply(Message.VoteReply reply) {
    return PeerMessage.VoteReply.newBuilder()
        .setPreVote(reply.preVote())
        .setGranted(reply.granted())
        .setCommitted(encodePosition(reply.committed()))
        .build();
  }

  private static PeerMessage.Propose encodePropose(Message.Propose propose) {
    PeerMessage.Propose.Builder out =
        PeerMessage.Propose.newBuilder().setFirstNumber(propose.firstNumber());
    for (ProposedEntry payload : propose.payloads()) {
      PeerMessage.Payload.Builder encoded =
          PeerMessage.Payload.newBuilder()
              .setKind(payload.kind().id())
              .setData(wrap(payload.data()));
      LagLimit limit = payload.lagLimit();
      if (limit != null) {
        encoded.getLagLimitBuilder().setIndex(limit.appliedIndex()).setMaxBytes(limit.maxBytes());
      }
      out.addPayloads(encoded);
    }
    return out.build();
  }

  private static Message.@Nullable Propose decodePropose(
      PeerMessage in, PeerMessage.Propose propose) {
    List<ProposedEntry> payloads = new ArrayList<>(propose.getPayloadsCount());
    for (PeerMessage.Payload payload : propose.getPayloadsList()) {
      Entry.Kind kind = decodeKind(payload.getKind());
      if (kind == null) {
        return null;
      }
      LagLimit limit =
          payload.hasLagLimit()
              ? new LagLimit(payload.getLagLimit().getIndex(), payload.getLagLimit().getMaxBytes())
              : null;
      payloads.add(new ProposedEntry(kind, payload.getData().toByteArray(), limit));
    }
    return new Message.Propose(
        in.getFrom(), in.getTo(), in.getTerm(), propose.getFirstNumber(), payloads);
  }

  private static Message.@Nullable ProposalsRejected decodeProposalsRejected(
      PeerMessage in, PeerMessage.ProposalsRejected rejected) {
    for (Rejection rejection : Rejection.values()) {
      if (rejection.id() == rejected.getRejection()) {
        return new Message.ProposalsRejected(
            in.getFrom(),
            in.getTo(),
            in.getTerm(),
            rejected.getFirstNumber(),
            rejected.getCount(),
            rejection);
      }
    }
    return null;
  }

  private static PeerMessage.InstallSnapshot encodeSnapshot(SnapshotMetadata metadata) {
    Configuration configuration = metadata.configuration();
    return PeerMessage.InstallSnapshot.newBuilder()
        .setLast(encodePosition(metadata.last()))
        .addAllVoters(configuration.voters())
        .addAllOutgoing(configuration.outgoing())
        .addAllLearners(configuration.learners())
        .build();
  }

  /** Returns null when {@link Configuration} would reject the members. */
  private static @Nullable SnapshotMetadata decodeSnapshot(PeerMessage.InstallSnapshot install) {
    List<Long> voters = install.getVotersList();
    List<Long> outgoing = install.getOutgoingList();
    List<Long> learners = install.getLearnersList();
    boolean valid =
        !voters.isEmpty()
            && areDistinctIds(voters)
            && areDistinctIds(outgoing)
            && areDistinctIds(learners)
            && learners.stream().noneMatch(voters::contains);
    return valid
        ? new SnapshotMetadata(
            decodePosition(install.getLast()), new Configuration(voters, outgoing, learners))
        : null;
  }

  private static boolean areDistinctIds(List<Long> ids) {
    Set<Long> distinct = new HashSet<>(ids);
    return distinct.size() == ids.size() && !distinct.contains(0L);
  }

  private static PeerMessage.LogPosition encodePosition(EntryId id) {
    return PeerMessage.LogPosition.newBuilder().setIndex(id.index()).setTerm(id.term()).build();
  }

  private static EntryId decodePosition(PeerMessage.LogPosition position) {
    return new EntryId(position.getIndex(), position.getTerm());
  }

  private static ByteString wrap(byte[] data) {
    return UnsafeByteOperations.unsafeWrap(data);
  }

  private static Entry.@Nullable Kind decodeKind(int id) {
    for (Entry.Kind kind : Entry.Kind.values()) {
      if (kind.id() == id) {
        return kind;
      }
    }
    return null;
  }
}
