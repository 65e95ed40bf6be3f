package io.mooring.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.sun.management.ThreadMXBean;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.internalpb.Command;
import io.mooring.base.CapturedLog;
import io.mooring.eventloop.ClientIdentity;
import io.mooring.machine.Outcome;
import io.mooring.raft.WriteTimes;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import io.vertx.core.Future;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("gate")
class SlowRequestLogTest {

  private static final ByteString KEY = ByteString.copyFromUtf8("/a \"b\"\n");
  private static final RangeRequest GET = RangeRequest.newBuilder().setKey(KEY).build();
  private static final String STAGES =
      "\\d+ ms: \\d+ ms waiting, \\d+ ms in consensus \\(local log: \\d+ ms\\),"
          + " \\d+ ms until applied; \\d+ bytes";
  private static final String READING =
      "\\d+ ms: \\d+ ms waiting for the read index, \\d+ ms reading; \\d+ bytes";

  private static final String FROM = "; from 127\\.0\\.0\\.1 \\(port \\d+\\)";

  @TempDir private Path directory;

  private static <R extends Message> void call(
      RawClient client, String rpc, Message request, R reply) {
    client.call("etcdserverpb.KV/" + rpc, request, reply);
  }

  @Test
  void aSlowRequestIsLoggedWithItsStages() {
    try (CapturedLog log = CapturedLog.of(SlowRequestLog.class);
        TestNode node =
            TestNode.start(
                directory,
                "memory",
                "--warning-unary-request-duration=1ns",
                "--warning-apply-duration=1h");
        RawClient client = new RawClient(node.clientPort())) {
      log.take(); // what the member itself has written
      PutRequest put = PutRequest.newBuilder().setKey(KEY).build();
      call(client, "Put", put, PutResponse.getDefaultInstance());
      assertThat(log.take())
          .singleElement()
          .asString()
          .matches(
              "WARN slow PUT took " + STAGES + ", key \"/a \\\\\"b\\\\\"\\\\n\", succeeded" + FROM);
      call(client, "Range", GET, RangeResponse.getDefaultInstance());
      assertThat(log.take())
          .singleElement()
          .asString()
          .matches("WARN slow RANGE took " + READING + ", key .*, succeeded" + FROM);
      TxnRequest reads =
          TxnRequest.newBuilder()
              .addCompare(Compare.newBuilder().setKey(KEY))
              .addSuccess(RequestOp.newBuilder().setRequestRange(GET))
              .build();
      call(client, "Txn", reads, TxnResponse.getDefaultInstance());
      assertThat(log.take())
          .singleElement()
          .asString()
          .matches(
              "WARN slow read-only TXN took "
                  + READING
                  + ", 1 operations, key .*, succeeded"
                  + FROM);
      CompactionRequest future = CompactionRequest.newBuilder().setRevision(99).build();
      call(client, "Compact", future, CompactionResponse.getDefaultInstance());
      assertThat(log.take())
          .singleElement()
          .asString()
          .matches(
              "WARN slow COMPACTION took "
                  + STAGES
                  + ", refused: etcdserver: mvcc: required revision is a future revision"
                  + FROM);
    }
  }

  @Test
  void aFloodOfSlowRequestsIsOnlySampled() {
    AtomicInteger reports = new AtomicInteger();
    AtomicLong nowNs = new AtomicLong();
    SlowRequestLog slow =
        new SlowRequestLog(1, 1, request -> reports.incrementAndGet(), nowNs::get);
    Command command = Command.newBuilder().setPut(PutRequest.newBuilder().setKey(KEY)).build();
    Future<Outcome> result = Future.succeededFuture(Outcome.done(1));
    for (int second = 1; second <= 2; second++) {
      nowNs.set(second * 1_000_000_000L);
      for (int i = 0; i < 1_000; i++) {
        slow.recordWrite(ClientIdentity.MEMBER, command, 2, new WriteTimes() {}, result);
      }
      assertThat(reports).hasValue(second * SlowRequestLog.MAX_REPORTS_PER_SECOND);
    }
  }

  @Test
  void aFastRequestAllocatesNothing() {
    SlowRequestLog slow = new SlowRequestLog(1_000, 1_000);
    Command command = Command.newBuilder().setPut(PutRequest.newBuilder().setKey(KEY)).build();
    WriteTimes times = new WriteTimes() {};
    Future<Outcome> result = Future.succeededFuture(Outcome.done(1));
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = 0;
    for (int i = 0; i < 2_000; i++) {
      if (i == 1_000) { // the classes are loaded now
        before = threads.getThreadAllocatedBytes(Thread.currentThread().threadId());
      }
      slow.recordWrite(ClientIdentity.MEMBER, command, 999, times, result);
    }
    long after = threads.getThreadAllocatedBytes(Thread.currentThread().threadId());
    assertThat(after - before).isLessThan(1_000);
  }
}
