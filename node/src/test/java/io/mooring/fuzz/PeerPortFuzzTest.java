package io.mooring.fuzz;

import static io.mooring.net.http.Http2Bytes.frame;
import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.mooring.api.etcdserverpb.MemberListRequest;
import io.mooring.api.etcdserverpb.MemberListResponse;
import io.mooring.api.etcdserverpb.ResponseHeader;
import io.mooring.api.internalpb.DescribeCluster;
import io.mooring.api.internalpb.ForwardedRequest;
import io.mooring.api.internalpb.PeerBatch;
import io.mooring.api.internalpb.PeerFrame;
import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.api.internalpb.PeerMessage;
import io.mooring.api.internalpb.RenewalRequest;
import io.mooring.api.internalpb.TransferFrame;
import io.mooring.api.internalpb.TransferHeader;
import io.mooring.api.testing.Covers;
import io.mooring.net.http.Http2Bytes;
import io.mooring.peer.UpgradedSocket;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.io.TempDir;

/**
 * Damaged input at the port for other members. The stranger knows the ids of cluster and member,
 * which anyone can ask for, but is no member itself.
 */
@Tag("gate")
class PeerPortFuzzTest {

  private static final long STRANGER = 0x5712a46e12L;

  @TempDir private static Path directory;
  private static FuzzedMember member;
  private static ResponseHeader ids = ResponseHeader.getDefaultInstance();

  @BeforeAll
  static void start() {
    member = new FuzzedMember(directory);
    ids =
        member
            .client()
            .call(
                "etcdserverpb.Cluster/MemberList",
                MemberListRequest.getDefaultInstance(),
                MemberListResponse.getDefaultInstance())
            .value()
            .getHeader();
  }

  @AfterAll
  static void stop() {
    member.close();
  }

  private static PeerGreeting greeting() {
    return PeerGreeting.newBuilder()
        .setClusterId(ids.getClusterId())
        .setFrom(STRANGER)
        .setTo(ids.getMemberId())
        .setOldestProtocol(1)
        .setNewestProtocol(Integer.MAX_VALUE)
        .setVersion("9")
        .addPeerUrls("http://127.0.0.1:1")
        .setProcess(7)
        .build();
  }

  /** A message from another member than the one that has greeted is dropped. */
  private static PeerMessage.Builder message() {
    return PeerMessage.newBuilder().setFrom(STRANGER + 1).setTo(ids.getMemberId()).setTerm(1);
  }

  private static List<List<MessageLite>> streams() {
    PeerMessage append =
        message()
            .setAppendEntries(
                PeerMessage.AppendEntries.newBuilder()
                    .setPrevious(PeerMessage.LogPosition.newBuilder().setIndex(1).setTerm(1))
                    .addEntries(
                        PeerMessage.LogEntry.newBuilder()
                            .setTerm(1)
                            .setKind(1)
                            .setData(ByteString.copyFromUtf8("data"))))
            .build();
    PeerMessage snapshot =
        message()
            .setInstallSnapshot(PeerMessage.InstallSnapshot.newBuilder().addVoters(1).addVoters(2))
            .build();
    return List.of(
        List.of(
            PeerFrame.newBuilder().setGreeting(greeting()).build(),
            PeerFrame.newBuilder()
                .setBatch(PeerBatch.newBuilder().addMessages(append).addMessages(snapshot))
                .build(),
            PeerFrame.newBuilder()
                .setRequest(
                    RenewalRequest.newBuilder()
                        .setPayload(
                            ForwardedRequest.RenewLeases.newBuilder()
                                .addIds(1)
                                .addIds(-1)
                                .build()
                                .toByteString()))
                .build()),
        List.of(
            TransferFrame.newBuilder()
                .setHeader(
                    TransferHeader.newBuilder().setGreeting(greeting()).setSnapshot(snapshot))
                .build(),
            TransferFrame.newBuilder().setChunk(ByteString.copyFromUtf8("chunk")).build()),
        List.of(
            ForwardedRequest.newBuilder()
                .setGreeting(greeting())
                .setRenewLeases(ForwardedRequest.RenewLeases.newBuilder().addIds(1).addIds(-1))
                .build()),
        List.of(DescribeCluster.getDefaultInstance()));
  }

  /** The methods of the streams after the first, which has Raft messages. */
  private static final List<String> METHODS = List.of("Transfer", "Ask", "Describe");

  @Test
  @Covers("X22")
  void streamsOfStrangers(TestReporter reporter) {
    List<List<MessageLite>> streams = streams();
    List<byte[]> all =
        streams.stream().flatMap(List::stream).map(MessageLite::toByteArray).toList();
    Fuzzer.run(
        reporter,
        "streams of strangers",
        100,
        mutator -> {
          int kind = mutator.random().nextInt(METHODS.size());
          List<byte[]> parts = new ArrayList<>();
          parts.add(Http2Bytes.PREFACE);
          parts.add(frame(Http2Bytes.SETTINGS, 0, 0));
          byte[] headers = Http2Bytes.headers("/internalpb.Peers/" + METHODS.get(kind));
          parts.add(frame(Http2Bytes.HEADERS, Http2Bytes.END_HEADERS, 1, headers));
          for (MessageLite message : streams.get(kind + 1)) {
            byte[] payload = mutator.damage(message.toByteArray(), all);
            for (byte[] part : Http2Bytes.split(Http2Bytes.message(payload), payload.length / 2)) {
              parts.add(frame(Http2Bytes.DATA, 0, 1, part));
            }
          }
          parts.add(frame(Http2Bytes.DATA, Http2Bytes.END_STREAM, 1));
          byte[] input = mutator.random().nextInt(3) > 0 ? join(parts) : mutator.damageParts(parts);
          FuzzedMember.exchange(member.peerPort(), input, mutator.random().nextInt(4) == 0 ? 5 : 0);
        },
        member::assertUnharmed);
  }

  @Test
  @Covers("X22")
  void messagesOfStrangers(TestReporter reporter) {
    List<MessageLite> frames = new ArrayList<>(streams().get(0));
    frames.add(PeerFrame.newBuilder().setPing(1).build());
    List<byte[]> all = frames.stream().map(MessageLite::toByteArray).toList();
    Fuzzer.run(
        reporter,
        "messages of strangers",
        100,
        mutator -> {
          List<byte[]> parts =
              all.stream().map(frame -> UpgradedSocket.framed(mutator.damage(frame, all))).toList();
          byte[] input = mutator.random().nextInt(3) > 0 ? join(parts) : mutator.damageParts(parts);
          FuzzedMember.exchange(UpgradedSocket.open(member.peerPort()), input, 0);
        },
        member::assertUnharmed);
  }

  @Test
  @Covers("X22")
  void upgrades(TestReporter reporter) {
    List<byte[]> request = new ArrayList<>();
    UpgradedSocket.REQUEST.lines().forEach(line -> request.add((line + "\r\n").getBytes(US_ASCII)));
    request.add(UpgradedSocket.framed(streams().get(0).get(0).toByteArray()));
    Fuzzer.run(
        reporter,
        "upgrades of the peer port",
        200,
        mutator -> FuzzedMember.exchange(member.peerPort(), mutator.damageParts(request), 0),
        member::assertUnharmed);
  }

  private static byte[] join(List<byte[]> parts) {
    ByteArrayOutputStream joined = new ByteArrayOutputStream();
    parts.forEach(joined::writeBytes);
    return joined.toByteArray();
  }

  @Test
  @Covers("X22")
  void pages(TestReporter reporter) {
    List<byte[]> request =
        List.of(
            "GET /version HTTP/1.1\r\n".getBytes(US_ASCII),
            "Host: a\r\n".getBytes(US_ASCII),
            "Content-Type: application/grpc\r\n".getBytes(US_ASCII),
            "Connection: Upgrade\r\nUpgrade: websocket\r\n".getBytes(US_ASCII),
            "\r\n".getBytes(US_ASCII));
    Fuzzer.run(
        reporter,
        "pages of the peer port",
        200,
        mutator -> FuzzedMember.exchange(member.peerPort(), mutator.damageParts(request), 0),
        member::assertUnharmed);
  }
}
