package io.mooring.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.stub.ClientCalls;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeRequest.SortOrder;
import io.mooring.api.etcdserverpb.RangeRequest.SortTarget;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.RangeStreamResponse;
import io.mooring.net.http.MemberFixture;
import io.mooring.net.http.WireFixture;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** All chunks of KV.RangeStream together equal the answer of KV.Range, with any options. */
class RangeStreamTest {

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

  @Test
  void allChunksTogetherEqualTheRange() {
    for (int i = 0; i < 500; i++) {
      member.put(String.format(Locale.ROOT, "k%05d", i), "v".repeat(i * 7919 % 500));
    }
    for (long limit : new long[] {0, 1, 10, 11, 499, 500, 501}) {
      assertStreamed(all().setLimit(limit));
      assertStreamed(all().setLimit(limit).setKeysOnly(true));
      assertStreamed(all().setLimit(limit).setMinModRevision(100).setMaxCreateRevision(400));
      for (SortTarget target : SortTarget.values()) {
        for (SortOrder order : SortOrder.values()) {
          if (target != SortTarget.UNRECOGNIZED && order != SortOrder.UNRECOGNIZED) {
            assertStreamed(all().setLimit(limit).setSortTarget(target).setSortOrder(order));
          }
        }
      }
    }
    assertStreamed(all().setMinCreateRevision(1_000));
    assertStreamed(all().setCountOnly(true).setSortOrder(SortOrder.DESCEND));
    assertStreamed(
        all()
            .setKeysOnly(true)
            .setSortTarget(SortTarget.VALUE)
            .setSortOrder(SortOrder.DESCEND)
            .setMaxModRevision(300)
            .setLimit(200));
    RangeRequest.Builder point =
        RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k00007"));
    assertStreamed(point.setSortTarget(SortTarget.MOD).setSortOrder(SortOrder.DESCEND));
    assertStreamed(point.setMinModRevision(400));
    assertStreamed(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("none")));
    assertThat(stream(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("none")).build()))
        .hasSize(1);
    Awaitility.await().until(() -> member.budget.usedBytes() == 0);
  }

  /** Merges the chunks of a stream and compares them with the plain range's answer. */
  private void assertStreamed(RangeRequest.Builder options) {
    RangeRequest request = options.build();
    List<RangeStreamResponse> chunks = stream(request);
    RangeResponse.Builder merged = RangeResponse.newBuilder();
    for (int i = 0; i < chunks.size(); i++) {
      RangeResponse part = chunks.get(i).getRangeResponse();
      assertThat(part.hasHeader()).isEqualTo(i == chunks.size() - 1);
      merged.mergeFrom(part);
    }
    assertThat(merged.build()).as("%s", request).isEqualTo(member.range(request));
  }

  private List<RangeStreamResponse> stream(RangeRequest request) {
    Iterator<RangeStreamResponse> replies =
        ClientCalls.blockingServerStreamingCall(
            member.wire.channel(),
            WireFixture.method(
                MethodType.SERVER_STREAMING,
                "/etcdserverpb.KV/RangeStream",
                request,
                RangeStreamResponse.getDefaultInstance()),
            CallOptions.DEFAULT,
            request);
    List<RangeStreamResponse> all = new ArrayList<>();
    replies.forEachRemaining(all::add);
    return all;
  }

  private static RangeRequest.Builder all() {
    return RangeRequest.newBuilder().setKey(OPEN).setRangeEnd(OPEN);
  }
}
