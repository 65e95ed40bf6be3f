package io.mooring.bench.load;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.ResponseHeader;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.mvccpb.KeyValue;
import io.netty.buffer.ByteBuf;
import java.util.function.LongToIntFunction;

/** Write operations. A response must have a revision; without one, nothing was written. */
final class Writes {

  private static final String PUT = "/etcdserverpb.KV/Put";
  private static final int MAX_TXN_KEYS = 100;
  private static final int MAX_TXN_BYTES = 256 << 10;

  private Writes() {}

  private static void put(ByteBuf out, KeySpace space, int key, long random) {
    space.writeKey(out, PutRequest.KEY_FIELD_NUMBER, key);
    space.writeValue(out, key, random);
    Protobuf.writeNumber(out, PutRequest.LEASE_FIELD_NUMBER, space.lease(key));
  }

  private static int putBytes(KeySpace space, int key) {
    return Protobuf.fieldSize(space.data().keyBytes(key))
        + Protobuf.fieldSize(space.data().valueBytes(key))
        + CodedOutputStream.computeInt64Size(PutRequest.LEASE_FIELD_NUMBER, space.lease(key));
  }

  private static void putOnSuccess(ByteBuf txn, KeySpace space, int key, long random) {
    int bytes = putBytes(space, key);
    Protobuf.writeBytesHeader(txn, TxnRequest.SUCCESS_FIELD_NUMBER, Protobuf.fieldSize(bytes));
    Protobuf.writeBytesHeader(txn, RequestOp.REQUEST_PUT_FIELD_NUMBER, bytes);
    put(txn, space, key, random);
  }

  /**
   * Encodes a transaction that puts as many keys as fit, starting at position {@code first} in the
   * load order.
   *
   * @return the position after the last key
   */
  static int putMany(ByteBuf out, KeySpace space, LoadOrder order, int first) {
    int position = first;
    for (; position < Math.min(space.count(), first + MAX_TXN_KEYS); position++) {
      int key = order.key(position, space.count());
      if (position > first && out.readableBytes() + putBytes(space, key) > MAX_TXN_BYTES) {
        break;
      }
      putOnSuccess(out, space, key, key * 0x9E3779B97F4A7C15L);
    }
    return position;
  }

  /** Returns the revision in any response's header; 0 if it has none. */
  static long revision(ByteBuf reply) {
    return Protobuf.peekNestedNumber(reply, 1, ResponseHeader.REVISION_FIELD_NUMBER);
  }

  /** An operation that writes. */
  interface Write extends Operation {
    @Override
    default void read(ByteBuf reply, OperationState state) {
      if (revision(reply) <= 0) {
        state.error = "the response to a write has no revision";
      }
    }

    @Override
    default boolean writes() {
      return true;
    }
  }

  /** Puts a new value for a random key. */
  record Put(KeySpace space, LongToIntFunction keyChooser) implements Write {
    Put(KeySpace space) {
      this(space, space.distribution().chooser(space.count()));
    }

    @Override
    public String path(OperationState state) {
      return PUT;
    }

    @Override
    public void write(ByteBuf out, OperationState state) {
      put(out, space, keyChooser.applyAsInt(state.random), state.random);
    }
  }

  /**
   * Puts a new value for a random key, in a transaction that requires its version to be above 0.
   */
  record CompareAndPut(Put put) implements Write {
    /** Encoded size of the comparison's result and version fields. */
    private static final int CONDITION_BYTES = 4;

    @Override
    public String path(OperationState state) {
      return "/etcdserverpb.KV/Txn";
    }

    @Override
    public void write(ByteBuf out, OperationState state) {
      int key = put.keyChooser.applyAsInt(state.random);
      int keyBytes = Protobuf.fieldSize(put.space.data().keyBytes(key));
      Protobuf.writeBytesHeader(out, TxnRequest.COMPARE_FIELD_NUMBER, keyBytes + CONDITION_BYTES);
      Protobuf.writeNumber(out, Compare.RESULT_FIELD_NUMBER, Compare.CompareResult.GREATER_VALUE);
      put.space.writeKey(out, Compare.KEY_FIELD_NUMBER, key);
      Protobuf.writeNumber(out, Compare.VERSION_FIELD_NUMBER, 0);
      putOnSuccess(out, put.space, key, state.random);
    }

    @Override
    public void read(ByteBuf reply, OperationState state) {
      if (Protobuf.peekNumber(reply, TxnResponse.SUCCEEDED_FIELD_NUMBER) != 1) {
        state.error = "a transaction's comparison did not find its key";
      }
    }
  }

  /** Puts a new key and deletes it. Each client uses its own key. */
  record PutAndDelete(KeySpace space) implements Write {
    /** Higher than the number of any other key. */
    private static final int FIRST_KEY = 2_000_000_000;

    @Override
    public String path(OperationState state) {
      return state.step == 0 ? PUT : "/etcdserverpb.KV/DeleteRange";
    }

    @Override
    public void write(ByteBuf out, OperationState state) {
      Protobuf.writeBytesHeader(out, 1, GeneratedData.KEY_BYTES);
      GeneratedData.writeNumberedKey(out, FIRST_KEY + state.client);
      if (state.step == 0) {
        space.writeValue(out, state.pick(space.count()), state.random);
      }
    }

    @Override
    public void read(ByteBuf reply, OperationState state) {
      Write.super.read(reply, state);
      if (state.step == 1) {
        state.foundKeys =
            (int) Protobuf.peekNumber(reply, DeleteRangeResponse.DELETED_FIELD_NUMBER);
      }
    }

    @Override
    public boolean finishStep(OperationState state) {
      if (state.step == 1 && state.foundKeys != 1) {
        state.error = "deleted " + state.foundKeys + " keys instead of 1";
      }
      return state.step == 1 || state.error != null;
    }
  }

  /**
   * Updates a contended counter with compare-and-swap: a read, followed by a transaction that
   * writes only if the counter is unchanged. Both are retried until the transaction succeeds, and
   * the latency includes all attempts.
   */
  record Increment() implements Write {
    static final String PREFIX = "bench-counter/";

    private static final int COUNTERS = 16;
    private static final int MAX_STEPS = 1_000;

    private static ByteString key(OperationState state) {
      return ByteString.copyFromUtf8(PREFIX + state.pick(COUNTERS));
    }

    @Override
    public String path(OperationState state) {
      return state.step % 2 == 0 ? "/etcdserverpb.KV/Range" : "/etcdserverpb.KV/Txn";
    }

    @Override
    public void write(ByteBuf out, OperationState state) {
      ByteString key = key(state);
      if (state.step % 2 == 0) {
        Protobuf.writeBytesHeader(out, 1, key.size());
        out.writeBytes(key.asReadOnlyByteBuffer());
        return;
      }
      PutRequest put = PutRequest.newBuilder().setKey(key).setValue(key).build();
      TxnRequest txn =
          TxnRequest.newBuilder()
              .addCompare(
                  Compare.newBuilder()
                      .setKey(key)
                      .setTarget(Compare.CompareTarget.MOD)
                      .setModRevision(state.carriedValue))
              .addSuccess(RequestOp.newBuilder().setRequestPut(put))
              .build();
      out.writeBytes(txn.toByteArray());
    }

    @Override
    public void read(ByteBuf reply, OperationState state) {
      Write.super.read(reply, state);
      if (state.step % 2 == 0) {
        state.carriedValue =
            Protobuf.peekNestedNumber(
                reply, RangeResponse.KVS_FIELD_NUMBER, KeyValue.MOD_REVISION_FIELD_NUMBER);
      } else {
        state.foundKeys = (int) Protobuf.peekNumber(reply, TxnResponse.SUCCEEDED_FIELD_NUMBER);
      }
    }

    @Override
    public boolean finishStep(OperationState state) {
      if (state.step >= MAX_STEPS) {
        state.error = "no success in " + MAX_STEPS / 2 + " attempts";
      }
      return state.foundKeys == 1 || state.error != null;
    }
  }

  /** Sends the same encoded transaction each time. */
  record SameTxn(ByteString request) implements Operation {

    @Override
    public String path(OperationState state) {
      return "/etcdserverpb.KV/Txn";
    }

    @Override
    public void write(ByteBuf out, OperationState state) {
      out.writeBytes(request.asReadOnlyByteBuffer());
    }

    @Override
    public void read(ByteBuf reply, OperationState state) {
      // Only the status matters.
    }

    @Override
    public boolean writes() {
      return true;
    }
  }
}
