package io.mooring.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.mooring.api.etcdserverpb.AlarmResponse;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.MemberListRequest;
import io.mooring.api.etcdserverpb.MemberListResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeRequest.SortOrder;
import io.mooring.api.etcdserverpb.RangeRequest.SortTarget;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.internalpb.Command;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.api.testing.Covers;
import io.mooring.base.WireBuffer;
import io.mooring.net.http.MemberFixture;
import io.mooring.read.ReplyBuffer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Locale;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The services over a real machine and memory engine, called by grpc-java. */
class KvServiceTest {

  private static final ByteString OPEN = ByteString.copyFrom(new byte[1]);

  @TempDir private Path directory;
  private MemberFixture member;

  @BeforeEach
  void start() throws Exception {
    member = new MemberFixture(directory);
  }

  @AfterEach
  void stop() throws Exception {
    member.close();
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private PutResponse put(String key, String value) {
    return member.put(key, value);
  }

  private PutResponse put(PutRequest request) {
    return member.call("KV/Put", request, PutResponse.getDefaultInstance());
  }

  private RangeResponse range(RangeRequest request) {
    return member.range(request);
  }

  private static RangeRequest.Builder all() {
    return RangeRequest.newBuilder().setKey(OPEN).setRangeEnd(OPEN);
  }

  private void assertRefused(String rpc, MessageLite request, WireError error) {
    Status status =
        catchThrowableOfType(
                StatusRuntimeException.class,
                () -> member.call(rpc, request, RangeResponse.getDefaultInstance()))
            .getStatus();
    assertThat(status.getCode().value()).isEqualTo(error.code().number());
    assertThat(status.getDescription()).isEqualTo(error.text());
  }

  @Test
  void putThenGet() {
    PutResponse put = put("a", "1");
    assertThat(put.getHeader().getRevision()).isEqualTo(2);
    assertThat(put.getHeader().getClusterId()).isEqualTo(0xcafe);
    assertThat(put.getHeader().getMemberId()).isEqualTo(0x10);
    assertThat(put.getHeader().getRaftTerm()).isEqualTo(1);
    assertThat(put.hasPrevKv()).isFalse();
    PutResponse again =
        put(
            PutRequest.newBuilder()
                .setKey(bytes("a"))
                .setValue(bytes("2"))
                .setPrevKv(true)
                .build());
    assertThat(again.getPrevKv().getValue()).isEqualTo(bytes("1"));
    RangeResponse got = range(RangeRequest.newBuilder().setKey(bytes("a")).build());
    assertThat(got.getHeader().getRevision()).isEqualTo(3);
    assertThat(got.getCount()).isEqualTo(1);
    assertThat(got.getKvs(0))
        .isEqualTo(
            KeyValue.newBuilder()
                .setKey(bytes("a"))
                .setCreateRevision(2)
                .setModRevision(3)
                .setVersion(2)
                .setValue(bytes("2"))
                .build());
    RangeResponse old = range(RangeRequest.newBuilder().setKey(bytes("a")).setRevision(2).build());
    assertThat(old.getKvs(0).getValue()).isEqualTo(bytes("1"));
    assertThat(old.getHeader().getRevision()).isEqualTo(3);
    assertThat(range(RangeRequest.newBuilder().setKey(bytes("b")).build()).getCount()).isZero();
  }

  @Test
  @Tag("gate")
  void rangesOfEverySize() {
    for (int i = 0; i < 3000; i++) {
      put(String.format(Locale.ROOT, "k%05d", i), "v" + i);
    }
    assertThat(range(all().build()).getKvsCount()).isEqualTo(3000);
    RangeResponse limited = range(all().setLimit(10).build());
    assertThat(limited.getKvsCount()).isEqualTo(10);
    assertThat(limited.getMore()).isTrue();
    assertThat(limited.getCount()).isEqualTo(3000);
    RangeResponse counted = range(all().setCountOnly(true).build());
    assertThat(counted.getKvsCount()).isZero();
    assertThat(counted.getCount()).isEqualTo(3000);
    RangeResponse serializable = range(all().setSerializable(true).setKeysOnly(true).build());
    assertThat(serializable.getKvsCount()).isEqualTo(3000);
    assertThat(serializable.getKvs(7).getValue()).isEqualTo(ByteString.EMPTY);
  }

  @Test
  void deletesAndTransactions() {
    put("a", "1");
    put("b", "1");
    DeleteRangeResponse deleted =
        member.call(
            "KV/DeleteRange",
            DeleteRangeRequest.newBuilder().setKey(bytes("a")).setPrevKv(true).build(),
            DeleteRangeResponse.getDefaultInstance());
    assertThat(deleted.getDeleted()).isEqualTo(1);
    assertThat(deleted.getPrevKvs(0).getKey()).isEqualTo(bytes("a"));
    TxnRequest.Builder txn =
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setKey(bytes("b"))
                    .setTarget(Compare.CompareTarget.VERSION)
                    .setVersion(1))
            .addSuccess(RequestOp.newBuilder().setRequestRange(all()));
    TxnResponse read = txn(txn.build());
    assertThat(read.getSucceeded()).isTrue();
    assertThat(read.getHeader().getRevision()).isEqualTo(4);
    assertThat(read.getResponses(0).getResponseRange().getKvsCount()).isEqualTo(1);
    assertThat(read.getResponses(0).getResponseRange().getHeader().getClusterId()).isZero();
    txn.addSuccess(
        RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(bytes("c"))));
    TxnResponse written = txn(txn.build());
    assertThat(written.getHeader().getRevision()).isEqualTo(5);
    assertThat(written.getHeader().getMemberId()).isEqualTo(0x10);
  }

  private TxnResponse txn(TxnRequest request) {
    return member.call("KV/Txn", request, TxnResponse.getDefaultInstance());
  }

  @Test
  @Covers("B11")
  void transactionsNestToTheLimitAndNotBeyond() {
    // The reply is nested as deeply as the request, too deeply for this client. It is parsed as
    // another message, which has the same header.
    PutResponse reply = member.call("KV/Txn", nested(128), PutResponse.getDefaultInstance());
    assertThat(reply.getHeader().getRevision()).isEqualTo(1);
    assertRefused("KV/Txn", nested(130), EtcdError.TOO_MANY_OPS);
    assertRefused("KV/Txn", nested(10_000), EtcdError.TOO_MANY_OPS);
  }

  private static TxnRequest nested(int depth) {
    // Built from bytes, from the inside out, since a builder would recurse as deep as the message.
    ByteString txn = ByteString.EMPTY;
    for (int i = 0; i < depth; i++) {
      txn = delimited(2, delimited(4, txn));
    }
    try {
      CodedInputStream in = txn.newCodedInput();
      in.setRecursionLimit(3 * depth + 10);
      return TxnRequest.newBuilder()
          .mergeUnknownFields(
              depth < 200 ? UnknownFieldSet.getDefaultInstance() : UnknownFieldSet.parseFrom(txn))
          .mergeFrom(depth < 200 ? in : ByteString.EMPTY.newCodedInput())
          .build();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static ByteString delimited(int field, ByteString content) {
    WireBuffer head = new WireBuffer(16);
    head.beginDelimitedField(field, content.size());
    return ByteString.copyFrom(head.toByteArray()).concat(content);
  }

  @Test
  void refusesInTheSameOrderAsEtcd() {
    put("a", "1");
    assertRefused("KV/Range", RangeRequest.getDefaultInstance(), EtcdError.KEY_NOT_PROVIDED);
    assertRefused("KV/Range", all().setRevision(9).build(), EtcdError.FUTURE_REVISION);
    assertRefused("KV/Range", all().setSortOrderValue(7).build(), EtcdError.INVALID_SORT_OPTION);
    assertRefused("KV/Put", PutRequest.getDefaultInstance(), EtcdError.KEY_NOT_PROVIDED);
    assertRefused(
        "KV/Put",
        PutRequest.newBuilder().setKey(bytes("z")).setIgnoreValue(true).build(),
        EtcdError.KEY_NOT_FOUND);
    PutRequest large =
        PutRequest.newBuilder()
            .setKey(bytes("a"))
            .setValue(ByteString.copyFrom(new byte[1_600_000]))
            .build();
    assertRefused("KV/Put", large, EtcdError.REQUEST_TOO_LARGE);
    // etcd reports a backlog before the size.
    member.consensus.backlogged(true);
    assertRefused("KV/Put", large, EtcdError.TOO_MANY_REQUESTS);
    member.consensus.backlogged(false);
    assertRefused(
        "KV/Compact",
        CompactionRequest.newBuilder().setRevision(9).build(),
        EtcdError.FUTURE_REVISION);
  }

  @Test
  void revisionsBelowTheCompactRevisionAreRefused() {
    put("a", "1");
    put("a", "2");
    put("a", "3");
    member.call(
        "KV/Compact",
        CompactionRequest.newBuilder().setRevision(3).build(),
        CompactionResponse.getDefaultInstance());
    RangeRequest.Builder get = RangeRequest.newBuilder().setKey(bytes("a"));
    assertRefused("KV/Range", get.setRevision(2).build(), EtcdError.COMPACTED);
    assertThat(range(get.setRevision(3).build()).getKvs(0).getValue()).isEqualTo(bytes("2"));
  }

  @Test
  void withoutConsensusOnlySerializableReadsAnswer() {
    put("a", "1");
    member.consensus.fault(EtcdError.TIMEOUT);
    RangeRequest.Builder get = RangeRequest.newBuilder().setKey(bytes("a"));
    assertRefused("KV/Range", get.build(), EtcdError.TIMEOUT);
    assertThat(range(get.setSerializable(true).build()).getCount()).isEqualTo(1);
    assertThat(txn(TxnRequest.getDefaultInstance()).getSucceeded()).isTrue();
  }

  @Test
  void statusAlarmsAndMembers() {
    put("a", "1");
    StatusResponse status =
        member.call(
            "Maintenance/Status",
            StatusRequest.getDefaultInstance(),
            StatusResponse.getDefaultInstance());
    assertThat(status.getVersion()).isEqualTo("3.7.1");
    assertThat(status.getDbSizeQuota()).isGreaterThan(status.getDbSize());
    assertThat(status.getDbSize()).isPositive();
    assertThat(status.getErrorsList()).isEmpty();
    assertThat(status.hasDowngradeInfo()).isTrue();
    AlarmRequest.Builder alarm =
        AlarmRequest.newBuilder().setMemberID(0x10).setAlarm(AlarmType.NOSPACE);
    member.call(
        "Maintenance/Alarm",
        alarm.setAction(AlarmAction.ACTIVATE).build(),
        AlarmResponse.getDefaultInstance());
    member.consensus.leader(0);
    StatusResponse ill =
        member.call(
            "Maintenance/Status",
            StatusRequest.getDefaultInstance(),
            StatusResponse.getDefaultInstance());
    assertThat(ill.getErrorsList())
        .containsExactly("etcdserver: no leader", "memberID:16 alarm:NOSPACE");
    MemberListResponse members =
        member.call(
            "Cluster/MemberList",
            MemberListRequest.newBuilder().setLinearizable(true).build(),
            MemberListResponse.getDefaultInstance());
    assertThat(members.getHeader().getRevision()).isZero();
    assertThat(members.getHeader().getMemberId()).isEqualTo(0x10);
  }

  @Test
  void theQuotaRefusesAndRecovers() throws Exception {
    member.close();
    member = new MemberFixture(directory.resolve("quota"), 10_000, 1 << 20);
    PutRequest large =
        PutRequest.newBuilder()
            .setKey(bytes("a"))
            .setValue(ByteString.copyFrom(new byte[9_000]))
            .build();
    put(large);
    assertRefused("KV/Put", large, EtcdError.NO_SPACE);
    Awaitility.await().until(() -> member.consensus.view().alarms().noSpace());
    assertRefused(
        "KV/Put", PutRequest.newBuilder().setKey(bytes("")).build(), EtcdError.KEY_NOT_PROVIDED);
    member.call(
        "KV/DeleteRange",
        DeleteRangeRequest.newBuilder().setKey(bytes("a")).build(),
        DeleteRangeResponse.getDefaultInstance());
    long revision = member.consensus.view().revision();
    member.call(
        "KV/Compact",
        CompactionRequest.newBuilder().setRevision(revision).build(),
        CompactionResponse.getDefaultInstance());
  }

  @Test
  void aFullDiskRefusesWhatNeedsSpace() throws Exception {
    put("a", "1");
    member.diskFull = true;
    PutRequest put = PutRequest.newBuilder().setKey(bytes("b")).build();
    assertRefused("KV/Put", put, EtcdError.NO_SPACE);
    Awaitility.await().until(() -> member.consensus.view().alarms().noSpace());
    DeleteRangeResponse deleted =
        member.call(
            "KV/DeleteRange",
            DeleteRangeRequest.newBuilder().setKey(bytes("a")).build(),
            DeleteRangeResponse.getDefaultInstance());
    assertThat(deleted.getDeleted()).isEqualTo(1);
    member.call(
        "KV/Compact",
        CompactionRequest.newBuilder().setRevision(deleted.getHeader().getRevision()).build(),
        CompactionResponse.getDefaultInstance());
    member.diskFull = false;
    assertRefused("KV/Put", put, EtcdError.NO_SPACE);
    assertThat(member.consensus.view().alarms().noSpace()).as("until SpaceAlarms ends it").isTrue();
  }

  /** Else small writes would end what large ones begin, again and again. */
  @Test
  void aWriteThatFitsDoesNotClearTheAlarm() throws Exception {
    member.close();
    member = new MemberFixture(directory.resolve("quota"), 10_000, 1 << 20);
    AlarmRequest.Builder own =
        AlarmRequest.newBuilder()
            .setAction(AlarmAction.ACTIVATE)
            .setMemberID(0x10)
            .setAlarm(AlarmType.NOSPACE);
    member.consensus.applyNow(Command.newBuilder().setAlarm(own).build());
    assertRefused("KV/Put", PutRequest.newBuilder().setKey(bytes("a")).build(), EtcdError.NO_SPACE);
    assertThat(member.consensus.view().alarms().noSpace()).isTrue();
    member.consensus.applyNow(
        Command.newBuilder().setAlarm(own.setAction(AlarmAction.DEACTIVATE)).build());
    put("a", "1");
  }

  private static TxnRequest.Builder ranges(int count, long limit) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    RequestOp range = RequestOp.newBuilder().setRequestRange(all().setLimit(limit)).build();
    for (int i = 0; i < count; i++) {
      txn.addSuccess(range);
    }
    return txn;
  }

  @Test
  @Covers("O6")
  void manyRangesInOneTransactionShareTheReplyBudget() throws Exception {
    member.close();
    member = new MemberFixture(directory.resolve("budget"), 0, 1 << 20);
    for (int i = 0; i < 500; i++) {
      put(String.format(Locale.ROOT, "k%03d", i), "v".repeat(1_000));
    }
    assertRefused("KV/Txn", ranges(100, 50).build(), ReplyBuffer.TOO_MANY_REPLY_BYTES);
    TxnResponse few = txn(ranges(10, 50).build());
    assertThat(few.getResponses(9).getResponseRange().getKvsCount()).isEqualTo(50);
    assertThat(few.getResponses(9).getResponseRange().getCount()).isEqualTo(500);
    RequestOp write =
        RequestOp.newBuilder()
            .setRequestPut(PutRequest.newBuilder().setKey(bytes("k100")).setValue(bytes("new")))
            .build();
    // The apply thread leaves such a large range to a reader thread. The reply is complete, and the
    // range sees the put of its own transaction.
    TxnResponse whole = txn(ranges(1, 0).addSuccess(0, write).build());
    RangeResponse seen = whole.getResponses(1).getResponseRange();
    assertThat(seen.getKvsCount()).isEqualTo(500);
    assertThat(seen.getKvs(100).getValue()).isEqualTo(bytes("new"));
    assertThat(seen.getHeader().getRevision()).isEqualTo(whole.getHeader().getRevision());
    // Beyond the budget, the write is applied and only its reply is replaced by an error.
    TxnRequest.Builder much = ranges(100, 0).addSuccess(0, write);
    assertRefused("KV/Txn", much.build(), ReplyBuffer.WRITE_APPLIED);
    long modified = seen.getKvs(100).getModRevision();
    assertThat(range(RangeRequest.newBuilder().setKey(bytes("k100")).build()).getKvs(0))
        .matches(kv -> kv.getModRevision() == modified + 1);
    DeleteRangeRequest delete =
        DeleteRangeRequest.newBuilder().setKey(OPEN).setRangeEnd(OPEN).setPrevKv(true).build();
    DeleteRangeResponse deleted =
        member.call("KV/DeleteRange", delete, DeleteRangeResponse.getDefaultInstance());
    assertThat(deleted.getDeleted()).isEqualTo(500);
    assertThat(deleted.getPrevKvsList())
        .isSortedAccordingTo(Comparator.comparing(kv -> kv.getKey().toStringUtf8()));
    assertThat(deleted.getPrevKvsCount()).isEqualTo(500);
    Awaitility.await().until(() -> member.budget.usedBytes() == 0);
    assertThat(member.consensus.pins().count()).isZero();
  }

  @Test
  @Covers("O6")
  void tooManyReplyBytesAreRefused() throws Exception {
    member.close();
    member = new MemberFixture(directory.resolve("budget"), 0, 100_000);
    for (int i = 0; i < 200; i++) {
      put(String.format(Locale.ROOT, "k%03d", i), "v".repeat(1_000));
    }
    Status status =
        catchThrowableOfType(StatusRuntimeException.class, () -> range(all().build())).getStatus();
    assertThat(status.getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    assertThat(range(all().setLimit(50).build()).getKvsCount()).isEqualTo(50);
    for (int i = 200; i < 700; i++) {
      put(String.format(Locale.ROOT, "k%03d", i), "v".repeat(1_000));
    }
    // A reader thread continues a range that is too large for the client loop, with the same limit.
    status =
        catchThrowableOfType(StatusRuntimeException.class, () -> range(all().build())).getStatus();
    assertThat(status.getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    // A sort by value keeps every value in memory, even if the answer contains few of them.
    RangeRequest.Builder sorted =
        all().setKeysOnly(true).setSortTarget(SortTarget.VALUE).setSortOrder(SortOrder.DESCEND);
    status =
        catchThrowableOfType(StatusRuntimeException.class, () -> range(sorted.build())).getStatus();
    assertThat(status.getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    assertThat(range(sorted.setLimit(10).build()).getKvsCount()).isEqualTo(10);
    Awaitility.await().until(() -> member.budget.usedBytes() == 0);
  }

  /** The decoder of the log allows less depth, and a member stops at an entry that it refuses. */
  @Test
  void unknownFieldsDoNotReachTheLog() {
    UnknownFieldSet groups = UnknownFieldSet.getDefaultInstance();
    for (int depth = 0; depth < 300; depth++) {
      groups =
          UnknownFieldSet.newBuilder()
              .addField(15, UnknownFieldSet.Field.newBuilder().addGroup(groups).build())
              .build();
    }
    PutRequest put = PutRequest.newBuilder().setKey(bytes("a")).setUnknownFields(groups).build();
    assertThat(
            member.call("KV/Put", put, PutResponse.getDefaultInstance()).getHeader().getRevision())
        .isEqualTo(2);
  }
}
