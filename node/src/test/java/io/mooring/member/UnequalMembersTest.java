package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.testing.TestCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Members with different settings, as during a rolling change of them. */
@Tag("gate")
class UnequalMembersTest {

  @TempDir Path directory;

  @Test
  void aFollowerTakesAnEntryAboveItsOwnLimitOfRequests() {
    try (TestCluster cluster = new TestCluster(directory)) {
      cluster.start("large", "--max-request-bytes=" + (10 << 20));
      cluster.join("small", true, "large");
      PutRequest put =
          PutRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8("key"))
              .setValue(ByteString.copyFrom(new byte[9 << 20]))
              .build();

      assertThat(
              cluster
                  .client("large")
                  .call("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance())
                  .status())
          .isEqualTo(Status.OK);
      cluster.put("large", "later");
      TestCluster.until(() -> cluster.keys("small").size() == 2);
    }
  }
}
