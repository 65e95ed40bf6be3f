package io.mooring.admission;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.util.ReplicaIds;
import io.mooring.machine.Commands;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ReadReplicaDeleteTest extends AdmissionFixture {
  @Test
  void aRangeDeleteNeedsNoLinearizableReadFromASoleVoter() {
    open(heapEngine(), 64 << 20, ReplicaIds.newId(new Random(1)), Commands.found(MEMBER));
    DeleteRangeRequest.Builder range =
        DeleteRangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("a"))
            .setRangeEnd(ByteString.copyFromUtf8("b"));

    assertThat(send(Command.newBuilder().setDeleteRange(range).build()).succeeded()).isTrue();

    assertThat(linearizableReads).isZero();
  }
}
