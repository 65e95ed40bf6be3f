package io.mooring.raft.core;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Formats members, entries and messages for transcripts. */
final class TranscriptFormat {

  private TranscriptFormat() {}

  static String member(Raft raft) {
    SoftState soft = raft.softState();
    return String.format(
        Locale.ROOT,
        "%d: %s term=%d vote=%d last=%d persisted=%d commit=%d applied=%d\n",
        raft.memberId(),
        soft.role().name().toLowerCase(Locale.ROOT).replace('_', '-'),
        soft.term(),
        raft.hardState().vote(),
        raft.lastIndex(),
        raft.persistedIndex(),
        raft.commitIndex(),
        raft.appliedIndex());
  }

  static String entries(List<Entry> entries) {
    StringBuilder out = new StringBuilder();
    for (Entry entry : entries) {
      out.append(' ').append(entry.index()).append('@').append(entry.term()).append(':');
      out.append(data(entry.kind(), entry.data()));
    }
    return out.toString();
  }

  private static String data(Entry.Kind kind, byte[] data) {
    return switch (kind) {
      case EMPTY -> "";
      case COMMAND -> new String(data, StandardCharsets.UTF_8);
      case CONFIG -> change(data);
    };
  }

  private static String change(byte[] data) {
    ConfigChange change = ConfigChange.decode(data);
    if (change == null || change.isLeaveJoint()) {
      return change == null ? "?" : "leave-joint";
    }
    return change.steps().stream()
        .map(s -> s.kind().name().toLowerCase(Locale.ROOT).replace('_', '-') + "=" + s.memberId())
        .collect(Collectors.joining(","));
  }

  static String message(Message message) {
    return message.from() + "->" + message.to() + " term=" + message.term() + " " + body(message);
  }

  static String refused(Message.ProposalsRejected message) {
    String why = message.rejection().name().toLowerCase(Locale.ROOT).replace('_', ' ');
    long last = message.firstNumber() + message.count() - 1;
    return "not taken " + message.firstNumber() + ".." + last + ": " + why;
  }

  private static String body(Message message) {
    return switch (message) {
      case Message.AppendEntries m ->
          "append after "
              + m.previous()
              + entries(m.entries())
              + " commit="
              + m.commitIndex()
              + (m.announcedIndex() == 0 ? "" : " announced=" + m.announcedIndex());
      case Message.Appended m -> "appended " + m.matchIndex();
      case Message.AppendRejected m -> "refused " + m.rejectedIndex() + " hint=" + m.hint();
      case Message.Heartbeat m -> "heartbeat round=" + m.round() + " commit=" + m.commitIndex();
      case Message.HeartbeatReply m -> "stands by round=" + m.round();
      case Message.VoteRequest m ->
          (m.preVote() ? "would you vote" : m.inTransfer() ? "vote, handed over" : "vote")
              + " last="
              + m.last();
      case Message.VoteReply m ->
          (m.preVote() ? "pre-vote " : "vote ") + (m.granted() ? "granted" : "refused");
      case Message.InstallSnapshot m ->
          "snapshot " + m.metadata().last() + " " + m.metadata().configuration();
      case Message.TimeoutNow _ -> "campaign now";
      case Message.Propose m ->
          m.payloads().stream()
              .map(p -> " " + data(p.kind(), p.data()))
              .collect(Collectors.joining("", "propose", ""));
      case Message.ProposalsRejected m -> refused(m);
      case Message.ReadIndex m -> "read context=" + m.context();
      case Message.ReadIndexReply m -> "read context=" + m.context() + " index=" + m.index();
    };
  }
}
