package io.mooring.machine.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.testing.Covers;
import io.mooring.base.Limits;
import io.mooring.machine.CommandCodec;
import java.nio.ByteBuffer;
import java.util.Locale;
import org.junit.jupiter.api.Test;

/** Invalid requests and their exact errors, at one below each limit, at the limit and one above. */
class RequestValidationTest {

  private static final int MAX_OPS = 128;

  @Test
  @Covers({"B1", "B14"})
  void rangesNeedAKeyAndAKnownSort() {
    RangeRequest plain = RangeRequest.newBuilder().setKey(key("a")).build();
    assertThat(RequestValidation.range(plain)).isNull();
    assertThat(RequestValidation.range(plain.toBuilder().clearKey().setSortOrderValue(9).build()))
        .isEqualTo(EtcdError.KEY_NOT_PROVIDED);
    assertThat(RequestValidation.range(plain.toBuilder().setSortOrderValue(3).build()))
        .isEqualTo(EtcdError.INVALID_SORT_OPTION);
    assertThat(RequestValidation.range(plain.toBuilder().setSortTargetValue(5).build()))
        .isEqualTo(EtcdError.INVALID_SORT_OPTION);
    assertThat(RequestValidation.range(plain.toBuilder().setSortTargetValue(-1).build()))
        .isEqualTo(EtcdError.INVALID_SORT_OPTION);
  }

  @Test
  @Covers({"B2", "B3"})
  void aPutCannotBothSetAndIgnoreAField() {
    PutRequest put =
        PutRequest.newBuilder().setKey(key("a")).setValue(key("1")).setLease(1).build();
    assertThat(RequestValidation.put(put)).isNull();
    assertThat(RequestValidation.put(put.toBuilder().clearKey().setIgnoreValue(true).build()))
        .isEqualTo(EtcdError.KEY_NOT_PROVIDED);
    assertThat(
            RequestValidation.put(
                put.toBuilder().setIgnoreValue(true).setIgnoreLease(true).build()))
        .isEqualTo(EtcdError.VALUE_PROVIDED);
    assertThat(RequestValidation.put(put.toBuilder().setIgnoreLease(true).build()))
        .isEqualTo(EtcdError.LEASE_PROVIDED);
  }

  @Test
  @Covers("B8")
  void theLongestListIsLimited() {
    for (int list = 0; list < 3; list++) {
      assertThat(RequestValidation.txn(wide(list, MAX_OPS - 1), MAX_OPS)).isNull();
      assertThat(RequestValidation.txn(wide(list, MAX_OPS), MAX_OPS)).isNull();
      assertThat(RequestValidation.txn(wide(list, MAX_OPS + 1), MAX_OPS))
          .isEqualTo(EtcdError.TOO_MANY_OPS);
    }
    TxnRequest full = wide(1, MAX_OPS).toBuilder().setSuccess(5, op(wide(1, 1))).build();
    assertThat(RequestValidation.txn(full, MAX_OPS)).isEqualTo(EtcdError.TOO_MANY_OPS);
  }

  @Test
  @Covers("B11")
  void nestingIsLimited() {
    int deepest = Limits.TXN_DEPTH;
    assertThat(RequestValidation.txn(deep(deepest, false), MAX_OPS)).isNull();
    assertThat(RequestValidation.txn(deep(deepest, true), MAX_OPS))
        .isEqualTo(EtcdError.TOO_MANY_OPS);
    assertThat(RequestValidation.txn(deep(deepest - 1, true), MAX_OPS)).isNull();
    assertThat(RequestValidation.txn(deep(deepest + 1, false), MAX_OPS))
        .isEqualTo(EtcdError.TOO_MANY_OPS);
    assertThat(RequestValidation.txn(deep(deepest + 1, false), 1_000_000))
        .isEqualTo(EtcdError.TOO_MANY_OPS);
    assertThat(RequestValidation.txn(deep(1_000, false), 1_000_000))
        .isEqualTo(EtcdError.TOO_MANY_OPS);

    // Every valid transaction must also pass the decoder of the other members.
    Command command = Command.newBuilder().setTxn(deep(deepest, false)).build();
    byte[] entry =
        ByteBuffer.allocate(CommandCodec.HEADER_BYTES + command.getSerializedSize())
            .position(CommandCodec.HEADER_BYTES)
            .put(command.toByteArray())
            .array();
    assertThat(CommandCodec.decode(entry)).isEqualTo(command);
  }

  @Test
  @Covers({"B1", "B12"})
  void everyOperationIsCheckedInBothBranches() {
    TxnRequest unset = TxnRequest.newBuilder().addFailure(RequestOp.getDefaultInstance()).build();
    assertThat(RequestValidation.txn(unset, MAX_OPS)).isEqualTo(EtcdError.KEY_NOT_FOUND);
    TxnRequest compare = TxnRequest.newBuilder().addCompare(Compare.getDefaultInstance()).build();
    assertThat(RequestValidation.txn(compare, MAX_OPS)).isEqualTo(EtcdError.KEY_NOT_PROVIDED);
    TxnRequest nested = TxnRequest.newBuilder().addSuccess(op(unset)).build();
    assertThat(RequestValidation.txn(nested, MAX_OPS)).isEqualTo(EtcdError.KEY_NOT_FOUND);
    // The first error is returned: compares are checked before operations.
    TxnRequest both = compare.toBuilder().addSuccess(RequestOp.getDefaultInstance()).build();
    assertThat(RequestValidation.txn(both, MAX_OPS)).isEqualTo(EtcdError.KEY_NOT_PROVIDED);
  }

  @Test
  void manyDeletesAndPutsAreCheckedQuickly() {
    // 20 nested lists of 100 operations each; a quadratic search would be slow.
    TxnRequest.Builder outer = TxnRequest.newBuilder();
    int next = 0;
    for (int i = 0; i < 20; i++) {
      TxnRequest.Builder inner = TxnRequest.newBuilder();
      for (int j = 0; j < 50; j++) {
        String at = String.format(Locale.ROOT, "%06d", next++);
        inner.addSuccess(put("p" + at));
        inner.addSuccess(
            RequestOp.newBuilder()
                .setRequestDeleteRange(
                    DeleteRangeRequest.newBuilder()
                        .setKey(key("d" + at))
                        .setRangeEnd(key("d" + at + "~"))));
      }
      outer.addSuccess(op(inner.build()));
    }
    assertThat(RequestValidation.txn(outer.build(), 1_000)).isNull();
    assertThat(RequestValidation.txn(outer.addSuccess(put("d000500x")).build(), 1_000))
        .isEqualTo(EtcdError.DUPLICATE_KEY);
  }

  @Test
  void transactionsAreClassifiedByTheirOperations() {
    TxnRequest empty = TxnRequest.getDefaultInstance();
    assertThat(TxnShape.isReadOnly(empty)).isTrue();
    assertThat(TxnShape.isSerializable(empty)).isTrue();
    RequestOp range = RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder()).build();
    TxnRequest reads = TxnRequest.newBuilder().addFailure(range).build();
    assertThat(TxnShape.isReadOnly(reads)).isTrue();
    assertThat(TxnShape.isSerializable(reads)).isFalse();
    assertThat(TxnShape.isReadOnly(TxnRequest.newBuilder().addSuccess(op(reads)).build()))
        .isFalse();
    TxnRequest writes = TxnRequest.newBuilder().addFailure(put("abc")).addSuccess(range).build();
    TxnRequest nested = TxnRequest.newBuilder().addSuccess(op(writes)).build();
    assertThat(TxnShape.hasPut(reads)).isFalse();
    assertThat(TxnShape.hasPut(nested)).isTrue();
    assertThat(TxnShape.quotaBytes(nested)).isEqualTo(256 + 3);
  }

  /** Returns a transaction with many compares, many puts in success, or many puts in failure. */
  private static TxnRequest wide(int list, int count) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < count; i++) {
      switch (list) {
        case 0 -> txn.addCompare(Compare.newBuilder().setKey(key("k")));
        case 1 -> txn.addSuccess(put("k" + i));
        default -> txn.addFailure(put("k" + i));
      }
    }
    return txn.build();
  }

  /** Returns nested transactions; the innermost is empty or has one put. */
  private static TxnRequest deep(int levels, boolean withPut) {
    TxnRequest txn = TxnRequest.getDefaultInstance();
    if (withPut) {
      txn = TxnRequest.newBuilder().addSuccess(put("a")).build();
    }
    for (int i = 1; i < levels; i++) {
      txn = TxnRequest.newBuilder().addSuccess(op(txn)).build();
    }
    return txn;
  }

  private static RequestOp put(String key) {
    return RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(key(key))).build();
  }

  private static RequestOp op(TxnRequest txn) {
    return RequestOp.newBuilder().setRequestTxn(txn).build();
  }

  private static ByteString key(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
