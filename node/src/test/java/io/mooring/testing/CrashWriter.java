package io.mooring.testing;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.ResponseHeader;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.testing.RawClient.Reply;
import io.mooring.testing.Write.Change;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * One of several writers in a crash test. It sends random requests, one at a time, until the server
 * is gone. Each writer has its own keys, so it can predict the result of each request.
 */
public final class CrashWriter implements Callable<CrashWriter.Report> {

  /**
   * Status codes that do not tell whether a request was applied (rule P7 in
   * docs/reference/guarantees.md).
   */
  private static final Set<io.grpc.Status.Code> OPEN =
      Set.of(
          io.grpc.Status.Code.UNAVAILABLE,
          io.grpc.Status.Code.DEADLINE_EXCEEDED,
          io.grpc.Status.Code.CANCELLED,
          io.grpc.Status.Code.INTERNAL,
          io.grpc.Status.Code.UNKNOWN);

  private static final long LEASE_TTL_SECONDS = 3_600;
  private static final int WARM_REQUESTS = 5;
  private static final int BULK_KEYS = 4;
  private static final int BULK_BYTES = 200_000;

  private final RawClient client;
  private final Random random;
  private final String name;
  private final int round;
  private final boolean bulk;
  private final List<Write> acknowledged = new ArrayList<>();
  private final List<Write> unknown = new ArrayList<>();
  private final List<Long> granted = new ArrayList<>();
  private final List<Long> perhapsGranted = new ArrayList<>();
  private final List<Write> present = new ArrayList<>();
  private final Runnable atWork;
  private @Nullable ByteString appended;
  private long leaseId;
  private long highest;
  private int count;

  /**
   * The results that a writer has at its end.
   *
   * @param unknown writes without a clear answer; at most one, because the writer stops after it
   * @param perhapsGranted leases whose grant got no answer
   */
  public record Report(
      List<Write> acknowledged,
      List<Write> unknown,
      List<Long> granted,
      List<Long> perhapsGranted) {}

  /**
   * Creates a writer.
   *
   * @param appended the current value of {@link #appendKey}, or null if the key does not exist
   * @param atWork runs once: after the first few answers, or when the writer ends before them
   */
  public CrashWriter(
      RawClient client,
      long seed,
      int number,
      int round,
      @Nullable ByteString appended,
      Runnable atWork) {
    this.client = client;
    this.random = new Random(seed);
    this.name = "w" + number;
    this.round = round;
    this.bulk = isBulk(round);
    this.appended = appended;
    this.atWork = atWork;
  }

  /**
   * Returns whether the writers of a round write large values, so that the server starts new log
   * segments and snapshots.
   */
  public static boolean isBulk(int round) {
    return round % 4 == 2;
  }

  /** Returns the key to which a writer appends in every round. */
  public static ByteString appendKey(int number) {
    return ByteString.copyFromUtf8("append/w" + number);
  }

  /** Returns the common prefix of all keys that a round's writers put exactly once. */
  public static String prefix(int round) {
    return String.format(Locale.ROOT, "once/%05d/", round);
  }

  @Override
  public Report call() {
    try {
      while (unknown.isEmpty() && perhapsGranted.isEmpty() && !step()) {
        if (++count == WARM_REQUESTS) {
          atWork.run();
        }
      }
    } finally {
      if (count < WARM_REQUESTS) {
        atWork.run();
      }
    }
    return new Report(acknowledged, unknown, granted, perhapsGranted);
  }

  /**
   * Sends one request. Returns true if a read fails, which means that the server is gone; a failed
   * write or grant is recorded instead.
   */
  private boolean step() {
    int dice = random.nextInt(20);
    if (bulk && dice < 10) {
      byte[] large = new byte[BULK_BYTES];
      random.nextBytes(large);
      putOnce(text("bulk/" + name + "/" + count % BULK_KEYS), ByteString.copyFrom(large), 0);
    } else if (dice < 10) {
      putOnce(text(prefix(round) + name + "/" + count), value(), 0);
    } else if (dice < 13) {
      putOnce(text(prefix(round) + name + "/" + count), value(), leaseId);
    } else if (dice < 16) {
      append();
    } else if (dice < 17) {
      pair();
    } else if (dice < 18) {
      delete();
    } else if (dice < 19 && leaseId != 0) {
      return read();
    } else {
      grant();
    }
    return false;
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private ByteString value() {
    return text(name + "." + round + "." + count);
  }

  private void putOnce(ByteString key, ByteString value, long lease) {
    PutRequest put = PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease).build();
    Write write = new Write(List.of(new Change(key, value, lease)), 0);
    PutResponse reply =
        answer(client.call("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance()), write);
    if (reply != null) {
      present.add(acknowledge(write, reply.getHeader()));
    }
  }

  /** Replaces the value only if it is the expected one, so a lost or doubled append is detected. */
  private void append() {
    ByteString key = text("append/" + name);
    ByteString before = appended;
    int digest = before == null ? 0 : before.hashCode();
    ByteString next = text(value().toStringUtf8() + "<" + Integer.toHexString(digest));
    Compare.Builder compare =
        Compare.newBuilder().setKey(key).setResult(Compare.CompareResult.EQUAL);
    if (before == null) {
      compare.setTarget(Compare.CompareTarget.VERSION).setVersion(0);
    } else {
      compare.setTarget(Compare.CompareTarget.VALUE).setValue(before);
    }
    TxnRequest txn = TxnRequest.newBuilder().addCompare(compare).addSuccess(put(key, next)).build();
    if (transaction(txn, List.of(Write.put(key, next)))) {
      appended = next;
    }
  }

  /** Writes two keys in one transaction. */
  private void pair() {
    ByteString one = text("pair/" + name + "/1");
    ByteString two = text("pair/" + name + "/2");
    ByteString value = value();
    TxnRequest txn =
        TxnRequest.newBuilder().addSuccess(put(one, value)).addSuccess(put(two, value)).build();
    transaction(txn, List.of(Write.put(one, value), Write.put(two, value)));
  }

  private static RequestOp put(ByteString key, ByteString value) {
    return RequestOp.newBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value))
        .build();
  }

  private boolean transaction(TxnRequest txn, List<Change> changes) {
    Write write = new Write(changes, 0);
    TxnResponse reply =
        answer(client.call("etcdserverpb.KV/Txn", txn, TxnResponse.getDefaultInstance()), write);
    if (reply == null) {
      return false;
    }
    if (!reply.getSucceeded()) {
      throw new AssertionError(name + ": not there what was written before: " + txn);
    }
    acknowledge(write, reply.getHeader());
    return true;
  }

  private void delete() {
    if (present.isEmpty() || bulk) {
      return;
    }
    ByteString key = present.remove(random.nextInt(present.size())).changes().get(0).key();
    DeleteRangeRequest request = DeleteRangeRequest.newBuilder().setKey(key).build();
    Write write = new Write(List.of(Write.delete(key)), 0);
    DeleteRangeResponse reply =
        answer(
            client.call(
                "etcdserverpb.KV/DeleteRange", request, DeleteRangeResponse.getDefaultInstance()),
            write);
    if (reply != null) {
      if (reply.getDeleted() != 1) {
        throw new AssertionError(name + ": lost before the kill: " + key.toStringUtf8());
      }
      acknowledge(write, reply.getHeader());
    }
  }

  /** Reads the last key that this writer put once. */
  private boolean read() {
    if (present.isEmpty()) {
      return false;
    }
    Change last = present.get(present.size() - 1).changes().get(0);
    Reply<RangeResponse> reply =
        client.call(
            "etcdserverpb.KV/Range",
            RangeRequest.newBuilder().setKey(last.key()).build(),
            RangeResponse.getDefaultInstance());
    if (!reply.ok()) {
      requireOpen(reply);
      return true;
    }
    RangeResponse range = reply.value();
    if (range.getHeader().getRevision() < highest
        || range.getCount() != 1
        || !range.getKvs(0).getValue().equals(last.value())) {
      throw new AssertionError("P3 " + name + ": stale read of " + last + ": " + range);
    }
    return false;
  }

  private void grant() {
    long id = random.nextLong(1, Long.MAX_VALUE);
    Reply<LeaseGrantResponse> reply =
        client.call(
            "etcdserverpb.Lease/LeaseGrant",
            LeaseGrantRequest.newBuilder().setID(id).setTTL(LEASE_TTL_SECONDS).build(),
            LeaseGrantResponse.getDefaultInstance());
    if (reply.ok()) {
      granted.add(id);
      leaseId = id;
    } else {
      requireOpen(reply);
      perhapsGranted.add(id);
    }
  }

  private <R extends com.google.protobuf.Message> @Nullable R answer(Reply<R> reply, Write write) {
    if (reply.ok()) {
      return reply.value();
    }
    requireOpen(reply);
    unknown.add(write);
    return null;
  }

  private Write acknowledge(Write write, ResponseHeader header) {
    if (header.getRevision() <= highest) {
      throw new AssertionError("P2 " + name + ": revision " + header + " after " + highest);
    }
    highest = header.getRevision();
    Write answered = write.at(highest);
    acknowledged.add(answered);
    return answered;
  }

  private void requireOpen(Reply<?> reply) {
    if (!OPEN.contains(reply.status().getCode())) {
      throw new AssertionError(name + ": refused: " + reply.status());
    }
  }
}
