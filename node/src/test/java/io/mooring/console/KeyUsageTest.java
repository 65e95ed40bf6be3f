package io.mooring.console;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.eventloop.BlockingFutures;
import io.mooring.eventloop.ThreadLoop;
import io.mooring.net.http.MemberFixture;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.Credentials;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs a scan step by step, over more children than it keeps in memory. */
@Tag("gate")
class KeyUsageTest {

  private static final int CHILDREN = 20_000;

  private final ThreadLoop loop =
      new ThreadLoop(
          "usage",
          (where, cause) -> {
            throw new AssertionError(where, cause);
          });
  private MemberFixture member;
  private ReadableKeys.Factory source;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    member = new MemberFixture(directory);
    source = new ReadableKeys.Factory(member.services.createCore(loop).access(), member.readers);
    put("/many/hot", 0);
    putSmallChildren();
    putSmallChildren();
    put("/many/0-first/a", 500);
    put("/many/z-last/a", 400);
  }

  @AfterEach
  void stop() throws Exception {
    member.close();
    loop.close();
  }

  @Test
  void theLargestChildrenHaveExactSizes() {
    // The scan has evicted this child, with its earlier history, by the time it gets here.
    for (int i = 0; i < 5; i++) {
      put("/many/hot", 0);
      put("/many/hot", 10_000);
    }

    JsonObject result = finish(new KeyUsage(copyFromUtf8("/many/"), 3));

    List<JsonObject> children = Store.objects(result, "children");
    assertThat(children)
        .extracting(child -> Store.text(child, "name"))
        .containsExactly("hot", "0-first/", "z-last/");
    JsonObject hotAlone = finish(new KeyUsage(copyFromUtf8("/many/hot"), 1)).getJsonObject("total");
    assertThat(children.get(0).getMap()).containsAllEntriesOf(hotAlone.getMap());
    JsonObject total = result.getJsonObject("total");
    assertThat(total.getLong("keys")).isEqualTo(CHILDREN + 3);
    assertThat(total.getLong("live_bytes") + total.getLong("history_bytes"))
        .isEqualTo(member.consensus.view().engine().state().logicalBytes());
    assertThat(result.getBoolean("compacted")).isFalse();
  }

  @Test
  void aScanContinuesAfterACompaction() {
    long liveBytes =
        finish(new KeyUsage(ByteString.EMPTY, 1)).getJsonObject("total").getLong("live_bytes");
    KeyUsage usage = new KeyUsage(ByteString.EMPTY, 1);
    assertThat(step(usage).getJsonObject("progress").getLong("percent")).isLessThan(50);

    long revision = member.consensus.view().revision();
    member.apply(
        Command.newBuilder().setCompaction(CompactionRequest.newBuilder().setRevision(revision)));

    JsonObject result = finish(usage);
    assertThat(result.getBoolean("compacted")).isTrue();
    assertThat(result.getJsonObject("total").getLong("live_bytes")).isEqualTo(liveBytes);
    JsonObject again = finish(new KeyUsage(ByteString.EMPTY, 1));
    assertThat(again.getBoolean("compacted")).isFalse();
    assertThat(again.getJsonObject("total").getLong("history_bytes")).isZero();
  }

  private JsonObject step(KeyUsage usage) {
    CallContext context = new CallContext(loop, CallContext.NO_DEADLINE, Credentials.NONE, false);
    return BlockingFutures.await(source.read(context, usage::step), "a step");
  }

  private JsonObject finish(KeyUsage usage) {
    JsonObject line = step(usage);
    while (line.containsKey("progress")) {
      line = step(usage);
    }
    return line;
  }

  private void putSmallChildren() {
    put("/many/hot", 0);
    for (int first = 0; first < CHILDREN; first += 100) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int i = first; i < first + 100; i++) {
        txn.addSuccess(RequestOp.newBuilder().setRequestPut(request("/many/c" + i + "/k", 0)));
      }
      member.apply(Command.newBuilder().setTxn(txn));
    }
  }

  private void put(String key, int valueBytes) {
    member.apply(Command.newBuilder().setPut(request(key, valueBytes)));
  }

  private static PutRequest.Builder request(String key, int valueBytes) {
    return PutRequest.newBuilder()
        .setKey(copyFromUtf8(key))
        .setValue(ByteString.copyFrom(new byte[valueBytes]));
  }
}
