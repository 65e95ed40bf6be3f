package io.mooring.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.mooring.api.internalpb.ForwardedRequest;
import io.mooring.api.internalpb.ForwardedResponse;
import io.mooring.api.internalpb.GreetingResponse;
import io.mooring.api.internalpb.GreetingResponse.Rejection;
import io.mooring.api.internalpb.PeerBatch;
import io.mooring.api.internalpb.PeerFrame;
import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.api.internalpb.PeerMessage;
import io.mooring.api.internalpb.RenewalRequest;
import io.mooring.api.testing.Covers;
import io.mooring.base.CapturedLog;
import io.mooring.base.Version;
import io.mooring.peer.PeerCluster.Peer;
import io.mooring.raft.core.Message;
import io.vertx.core.Future;
import io.vertx.core.http.HttpServer;
import io.vertx.grpc.client.GrpcClientResponse;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Connections that are not from members, or break the protocol, are refused and harm no other. */
@Tag("gate")
class BadPeersTest {

  private final CapturedLog errors = CapturedLog.errors();
  private PeerCluster cluster = new PeerCluster();
  private Peer one = cluster.member(1);
  private Peer two = cluster.member(2);

  @AfterEach
  void close() {
    cluster.close();
    errors.close();
    assertThat(errors.take()).as("errors logged because of a stranger").isEmpty();
  }

  private static PeerGreeting.Builder greeting() {
    return PeerGreeting.newBuilder()
        .setClusterId(PeerCluster.CLUSTER)
        .setFrom(3)
        .setTo(2)
        .setOldestProtocol(PeerIdentity.OLDEST_PROTOCOL)
        .setNewestProtocol(PeerIdentity.NEWEST_PROTOCOL)
        .setVersion("9.9.9");
  }

  private static PeerFrame frame(PeerGreeting.Builder greeting) {
    return PeerFrame.newBuilder().setGreeting(greeting).build();
  }

  private static PeerFrame frame(int bytes) {
    return PeerFrame.newBuilder()
        .setBatch(
            PeerBatch.newBuilder()
                .addMessages(
                    PeerMessage.newBuilder()
                        .setUnknownFields(
                            com.google.protobuf.UnknownFieldSet.newBuilder()
                                .addField(
                                    1_000,
                                    com.google.protobuf.UnknownFieldSet.Field.newBuilder()
                                        .addLengthDelimited(ByteString.copyFrom(new byte[bytes]))
                                        .build())
                                .build())))
        .build();
  }

  /** A stream of Raft messages to the second member, which may break the protocol. */
  private final class Stream implements AutoCloseable {
    private final Socket socket;
    private final DataInputStream in;

    Stream() throws IOException {
      socket = UpgradedSocket.open(two.url().getPort());
      in = new DataInputStream(socket.getInputStream());
    }

    void write(byte[] bytes) throws IOException {
      socket.getOutputStream().write(bytes);
    }

    PeerFrame read() throws IOException {
      return PeerFrame.parseFrom(in.readNBytes(in.readInt()));
    }

    /** Reads until the member refuses the stream. */
    GreetingResponse refusal() throws IOException {
      GreetingResponse welcome;
      do {
        welcome = read().getGreetingResponse();
      } while (welcome.getRejection() == Rejection.NONE);
      return welcome;
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }

  private static byte[] bytes(PeerFrame frame) {
    return UpgradedSocket.framed(frame.toByteArray());
  }

  private GreetingResponse refusalOf(PeerFrame... frames) throws IOException {
    try (Stream stream = new Stream()) {
      for (PeerFrame frame : frames) {
        stream.write(bytes(frame));
      }
      return stream.refusal();
    }
  }

  @Test
  void requestsBeforeTheHandshakeAreRejected() throws IOException {
    PeerFrame request =
        PeerFrame.newBuilder().setRequest(RenewalRequest.getDefaultInstance()).build();
    assertThat(refusalOf(request).getRejection()).isEqualTo(Rejection.MALFORMED);
    assertThat(cluster.answers.onStream).isEmpty();
  }

  private void assertTwoStillWorks() {
    cluster.connect(one, two);
    await().until(() -> one.network.connectedForNs(2) >= 0);
    one.send(new Message.TimeoutNow(1, 2, 3));
    await().until(() -> two.received.contains(new Message.TimeoutNow(1, 2, 3)));
    assertThat(two.received).hasSize(1);
  }

  @Test
  @Covers("B89")
  void aRefusalStatesItsReason() throws IOException {
    GreetingResponse wrongCluster = refusalOf(frame(greeting().setClusterId(0xC2)));
    assertThat(wrongCluster.getRejection()).isEqualTo(Rejection.WRONG_CLUSTER);
    assertThat(wrongCluster.getText()).isEqualTo("cluster ID mismatch: this is c1, not c2");
    GreetingResponse recipient = refusalOf(frame(greeting().setTo(7)));
    assertThat(recipient.getRejection()).isEqualTo(Rejection.WRONG_RECIPIENT);
    assertThat(recipient.getText()).isEqualTo("this is member 2, not 7");
    GreetingResponse itself = refusalOf(frame(greeting().setFrom(2)));
    assertThat(itself.getRejection()).isEqualTo(Rejection.WRONG_RECIPIENT);
    assertTwoStillWorks();
  }

  /** A refused member connects again and again; the log says so once on each side. */
  @Test
  void aRefusalIsLoggedOnce() {
    try (CapturedLog log = CapturedLog.of(PeerWarnings.class)) {
      two.network.update(new PeerAddresses(Map.of(2L, List.of(two.url())), Set.of(1L)));
      one.network.update(new PeerAddresses(Map.of(2L, List.of(two.url())), Set.of()));
      for (int refusals = 0; refusals < 10; refusals++) {
        await().until(() -> one.removed.getAndSet(false));
      }
      assertThat(log.take())
          .containsExactlyInAnyOrder(
              "WARN rejected member 1: member 1 was removed from the cluster",
              "WARN member 2 at "
                  + two.url()
                  + " rejected this member: member 1 was removed from the cluster");
    }
  }

  @Test
  @Covers("X22")
  void strangersUseNoMemoryForEver() throws IOException {
    for (int i = 0; i < 100; i++) {
      long id = 1_000 + i;
      PeerFrame greeting = frame(greeting().setFrom(id).addPeerUrls("http://127.0.0.1:1"));
      assertThat(refusalOf(greeting, frame(1), greeting).getText())
          .isEqualTo("duplicate handshake");
    }
    assertThat(two.network.meters()).hasSizeLessThan(40);
    assertTwoStillWorks();
  }

  @Test
  @Covers("B96")
  void aRefusalNamesBothRangesOfProtocols() throws IOException {
    GreetingResponse newer = refusalOf(frame(greeting().setOldestProtocol(6).setNewestProtocol(7)));
    assertThat(newer.getRejection()).isEqualTo(Rejection.NO_COMMON_PROTOCOL);
    assertThat(newer.getText())
        .contains(
            "Member 3 (9.9.9) supports peer protocol versions 6 to 7, and member 2 (test)"
                + " supports 4 to 5");
    GreetingResponse older = refusalOf(frame(greeting().setOldestProtocol(2).setNewestProtocol(3)));
    assertThat(older.getRejection()).isEqualTo(Rejection.NO_COMMON_PROTOCOL);
    assertThat(older.getText())
        .contains("first upgrade all members to Mooring " + Version.OLDEST_PEER);
    assertTwoStillWorks();
  }

  @Test
  @Covers("B91")
  void aFrameAboveTheLimitEndsTheStream() throws IOException {
    PeerFrame large = frame(PeerCluster.STEADY.maxFrameBytes() + 1);
    assertThat(refusalOf(frame(greeting()), large).getText()).isEqualTo("unreadable frame");
    assertTwoStillWorks();
  }

  @Test
  @Covers("B91")
  void aRequestAboveTheLimitFails() {
    ForwardedRequest ask =
        ForwardedRequest.newBuilder()
            .setGreeting(greeting())
            .setRenewLeases(
                ForwardedRequest.RenewLeases.newBuilder()
                    .addAllIds(Collections.nCopies(1_000_000, -1L)))
            .build();
    assertThat(ask.getSerializedSize()).isGreaterThan(PeerCluster.STEADY.maxFrameBytes());
    PeerClient client = one.network.newClient(new PeerWarnings(one.loop));
    Future<ForwardedResponse> answer =
        client
            .request(two.url(), PeerGrpc.clientMethod(PeerCluster.ASK))
            .compose(request -> request.send(ask))
            .compose(GrpcClientResponse::last);
    await().until(answer::isComplete);
    assertThat(answer.failed()).isTrue();
    client.close();
    assertTwoStillWorks();
  }

  @Test
  @Covers("B95")
  void aStreamWithoutAGreetingTimesOut() throws IOException {
    cluster.close();
    cluster = new PeerCluster(PeerCluster.QUICK);
    one = cluster.member(1);
    two = cluster.member(2);
    try (Stream stream = new Stream()) {
      assertThat(stream.refusal().getText()).isEqualTo("missing handshake");
      assertThatThrownBy(stream::read).isInstanceOf(EOFException.class);
    }
    assertTwoStillWorks();
  }

  @Test
  void aFrameThatIsNoMessageEndsTheStream() throws IOException {
    try (Stream stream = new Stream()) {
      stream.write(new byte[] {0, 0, 0, 2, -1, -1});
      assertThat(stream.refusal().getText()).isEqualTo("unreadable frame");
    }
    assertThat(refusalOf(frame(1)).getText()).isEqualTo("messages before the handshake");
    assertTwoStillWorks();
  }

  /** Otherwise a link on a slow network would give up each time before a large entry is through. */
  @Test
  void aFrameThatArrivesSlowlyIsAnsweredWithSignsOfLife() throws IOException {
    try (Stream stream = new Stream()) {
      stream.write(bytes(frame(greeting())));
      assertThat(stream.read().hasGreetingResponse()).isTrue();
      byte[] ping = bytes(PeerFrame.newBuilder().setPing(7).build());
      for (int i = 0; i < ping.length - 1; i++) {
        stream.write(new byte[] {ping[i]});
        assertThat(stream.read().getReceiving()).isTrue();
      }
      stream.write(new byte[] {ping[ping.length - 1]});
      PeerFrame response;
      do {
        response = stream.read();
      } while (response.getReceiving());
      assertThat(response.getPong()).isEqualTo(7);
    }
  }

  @Test
  void aLinkSaysThatAUrlBelongsToAnotherServer() {
    HttpServer other =
        PeerCluster.await(
            cluster
                .vertx
                .createHttpServer()
                .requestHandler(request -> request.response().setStatusCode(404).end("no"))
                .listen(0, "127.0.0.1"));
    URI url = URI.create("http://127.0.0.1:" + other.actualPort());
    try (CapturedLog log = CapturedLog.of(PeerWarnings.class)) {
      one.network.update(new PeerAddresses(Map.of(2L, List.of(url)), Set.of()));
      await()
          .until(
              log::take,
              lines -> lines.contains("WARN " + url + " is not a Mooring peer URL: status 404"));
    }
  }
}
