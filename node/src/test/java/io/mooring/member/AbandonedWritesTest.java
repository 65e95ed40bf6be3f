package io.mooring.member;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.etcdserverpb.MemberUpdateRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.testing.Covers;
import io.mooring.api.v3lockpb.LockRequest;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Writes whose clients give up while their member has no leader. */
@Tag("gate")
class AbandonedWritesTest {

  @TempDir Path directory;

  @Test
  @Covers("P7")
  void areNotAppliedWhenTheQuorumReturns() throws IOException {
    try (TestCluster cluster = TestCluster.quick(directory)) {
      cluster.found("a", "b");
      cluster.put("a", "before");
      long other = cluster.id("b");
      TestCluster.until(() -> cluster.members("a").stream().noneMatch(m -> m.getName().isEmpty()));
      List<Member> members = cluster.members("a");
      cluster.stop("b");
      TestCluster.until(() -> cluster.status("a").getLeader() == 0);
      int port = cluster.clientPort("a");

      RawClient client = cluster.client("a");
      ByteString key = ByteString.copyFromUtf8("abandoned");
      MemberUpdateRequest update =
          MemberUpdateRequest.newBuilder().setID(other).addPeerURLs("http://127.0.0.1:1").build();
      try (Socket gateway = new Socket(InetAddress.getLoopbackAddress(), port);
          RawClient closing = new RawClient(port)) {
        String remove = "{\"ID\":\"" + Long.toUnsignedString(other) + "\"}";
        post(gateway, "/v3/cluster/member/remove", remove);
        send(closing, "etcdserverpb.Cluster/MemberUpdate", update);
        List<ClientCall<?, ?>> calls =
            List.of(
                send(client, "etcdserverpb.KV/Put", PutRequest.newBuilder().setKey(key).build()),
                send(client, "v3lockpb.Lock/Lock", LockRequest.newBuilder().setName(key).build()));
        TestCluster.until(() -> pending(port) == 4);
        calls.forEach(call -> call.cancel("the client gives up", null));
      }
      TestCluster.until(() -> pending(port) == 0);

      cluster.start("b");
      cluster.put("a", "later");
      assertThat(cluster.members("a"))
          .extracting(Member::getPeerURLsList)
          .isEqualTo(members.stream().map(Member::getPeerURLsList).toList());
      assertThat(cluster.keys("a")).containsExactly("before", "later");
    }
  }

  private static double pending(int port) {
    return MetricsPage.of(port).value("etcd_server_proposals_pending");
  }

  private static ClientCall<?, ?> send(RawClient client, String path, Message request) {
    ClientCall<Message, Empty> call = client.open(path, request, Empty.getDefaultInstance());
    call.start(new ClientCall.Listener<>() {}, new Metadata());
    call.sendMessage(request);
    call.halfClose();
    return call;
  }

  private static void post(Socket socket, String path, String json) throws IOException {
    String head = "POST " + path + " HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: ";
    socket.getOutputStream().write((head + json.length() + "\r\n\r\n" + json).getBytes(US_ASCII));
  }
}
