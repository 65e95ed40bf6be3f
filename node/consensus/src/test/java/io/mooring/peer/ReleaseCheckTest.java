package io.mooring.peer;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.UnknownFieldSet;
import io.mooring.api.internalpb.GreetingResponse;
import io.mooring.api.internalpb.PeerFrame;
import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.base.CapturedLog;
import io.mooring.base.Version;
import io.mooring.peer.PeerCluster.Peer;
import io.mooring.raft.core.Message;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The handshake with older releases. {@code UnsupportedUpgradeIT} runs the real ones. */
@Tag("gate")
class ReleaseCheckTest {

  private static final String ADVICE =
      "first upgrade all members to Mooring " + Version.OLDEST_PEER;

  private final PeerCluster cluster = new PeerCluster();
  private final Peer member = cluster.member(1);

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void onlyACallerThatKnowsNoResponsesReadsARefusal() throws IOException {
    try (Socket socket = UpgradedSocket.open(member.url().getPort())) {
      PeerGreeting.Builder greeting =
          PeerGreeting.newBuilder().setClusterId(PeerCluster.CLUSTER).setFrom(2).setTo(member.id);
      write(
          socket,
          PeerFrame.newBuilder().setGreeting(greeting.setOldestProtocol(1).setNewestProtocol(1)));
      byte[] first = read(socket);

      UnknownFieldSet withoutResponse =
          UnknownFieldSet.parseFrom(first).toBuilder()
              .clearField(PeerFrame.RESPONSE_FIELD_NUMBER)
              .build();
      GreetingResponse tooOld =
          PeerFrame.parseFrom(withoutResponse.toByteString()).getGreetingResponse();
      assertThat(tooOld.getRejection()).isEqualTo(GreetingResponse.Rejection.NO_COMMON_PROTOCOL);
      assertThat(tooOld.getText()).contains(ADVICE);

      assertThat(PeerFrame.parseFrom(first).getBodyCase()).isEqualTo(PeerFrame.BodyCase.RESPONSE);
      GreetingResponse supported = PeerFrame.parseFrom(read(socket)).getGreetingResponse();
      assertThat(supported.getRejection()).isEqualTo(GreetingResponse.Rejection.NONE);
      assertThat(supported.getAcceptsRequests()).isTrue();
    }
  }

  @Test
  void aMemberThatAcceptsNoRequestsIsSentNoMessages() throws IOException {
    try (CapturedLog log = CapturedLog.of(PeerWarnings.class);
        ServerSocket older = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      URI url = URI.create("http://127.0.0.1:" + older.getLocalPort());
      member.network.update(new PeerAddresses(Map.of(2L, List.of(url)), Set.of()));
      try (Socket socket = acceptUpgrade(older)) {
        assertThat(PeerFrame.parseFrom(read(socket)).hasGreeting()).isTrue();
        member.send(new Message.TimeoutNow(member.id, 2, 3));
        write(
            socket,
            PeerFrame.newBuilder()
                .setGreetingResponse(GreetingResponse.newBuilder().setProtocol(1)));
        assertThat(socket.getInputStream().read()).as("the end of the stream").isEqualTo(-1);
      }
      assertThat(log.take())
          .anySatisfy(line -> assertThat(line).contains("rejected member 2 at " + url, ADVICE));
    }
  }

  private static Socket acceptUpgrade(ServerSocket server) throws IOException {
    server.setSoTimeout(60_000);
    Socket socket = server.accept();
    socket.setSoTimeout(60_000);
    UpgradedSocket.readHead(socket);
    String response =
        "HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: mooring-raft\r\n\r\n";
    socket.getOutputStream().write(response.getBytes(US_ASCII));
    return socket;
  }

  private static void write(Socket socket, PeerFrame.Builder frame) throws IOException {
    socket.getOutputStream().write(UpgradedSocket.framed(frame.build().toByteArray()));
  }

  private static byte[] read(Socket socket) throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    return in.readNBytes(in.readInt());
  }
}
