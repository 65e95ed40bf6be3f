package io.mooring.member;

import static io.mooring.net.http.RawHttp2.int32;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.SnapshotRequest;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.net.gateway.RawExchange;
import io.mooring.net.gateway.TextMessages;
import io.mooring.net.http.Http2Bytes;
import io.mooring.net.http.MemberFixture;
import io.mooring.net.http.RawHttp2;
import io.mooring.net.http.RawHttp2.Frame;
import io.mooring.net.tls.CertificateAuthority.Use;
import io.mooring.net.tls.TestAuthority;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the connections of clients survive, with and without TLS: a stop, and their own pings. */
@Tag("gate")
class ClientListenersTest {

  private static final int DEFAULT_WINDOW_BYTES = 65_535;
  private static final int VALUES = 4;
  private static final int VALUE_BYTES = 1 << 20;

  /** So small that most of a reply waits at the server, as it does for a slow client. */
  private static final int RECEIVE_BUFFER_BYTES = 8 << 10;

  private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

  @TempDir Path directory;

  @SuppressWarnings("NullAway.Init") // set before each, like the next
  private TestNode node;

  @SuppressWarnings("NullAway.Init")
  private SSLContext tls;

  private CompletableFuture<Void> stopped = CompletableFuture.completedFuture(null);

  @BeforeEach
  void start() {
    TestAuthority authority = new TestAuthority(directory, "clients");
    authority.write("server", authority.issue("server", Use.SERVER));
    tls = authority.client();
    node =
        TestNode.start(
            directory.resolve("data"),
            "memory",
            "--listen-client-urls=http://127.0.0.1:0,https://127.0.0.1:0",
            "--cert-file=" + directory.resolve("server.crt"),
            "--key-file=" + directory.resolve("server.key"));
  }

  @AfterEach
  void stop() throws Exception {
    stopped.get(30, TimeUnit.SECONDS);
    node.close();
  }

  @ParameterizedTest(name = "TLS {0}")
  @ValueSource(booleans = {false, true})
  void aGrpcReplyOnItsWayArrivesWhole(boolean secure) throws IOException {
    fill();
    byte[] largeWindow = ByteBuffer.allocate(6).putShort((short) 4).putInt(16 << 20).array();
    try (RawHttp2 client = new RawHttp2(connect(secure, "h2"), largeWindow)) {
      client.frame(Http2Bytes.WINDOW_UPDATE, 0, 0, int32(16 << 20));
      int stream = client.open("KV/Range");
      client.message(
          stream,
          Http2Bytes.END_STREAM,
          RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).build());
      client.send();
      Frame frame;
      do {
        frame = client.read();
      } while (frame.type() != Http2Bytes.HEADERS);

      beginStop();

      long bytes = 0;
      do {
        frame = client.read();
        if (frame.type() == Http2Bytes.DATA) {
          bytes += frame.payload().length;
          client.frame(Http2Bytes.WINDOW_UPDATE, 0, 0, int32(frame.payload().length));
          client.send();
        }
      } while (frame.type() != Http2Bytes.HEADERS);
      assertThat(bytes).isGreaterThan(VALUES * VALUE_BYTES);
    }
  }

  @ParameterizedTest(name = "TLS {0}")
  @ValueSource(booleans = {false, true})
  void aGatewayReplyOnItsWayArrivesWhole(boolean secure) throws IOException {
    fill();
    String all = "{\"key\":\"AA==\",\"range_end\":\"AA==\"}";
    Socket socket = connect(secure, "http/1.1");
    try (RawExchange range =
        new RawExchange(socket, "/v3/kv/range", "Content-Length: " + all.length())) {
      range.send(all);
      assertThat(socket.getInputStream().read()).as("the reply has begun").isEqualTo('H');

      beginStop();

      JsonObject reply = new JsonObject(String.join("", range.readChunks()));
      assertThat(reply.getJsonArray("kvs").size()).isEqualTo(VALUES);
    }
  }

  @Test
  void aWebSocketLearnsWhyItsWatchEnds() throws Exception {
    TextMessages replies = new TextMessages();
    HttpClient.newHttpClient()
        .newWebSocketBuilder()
        .buildAsync(URI.create("ws://127.0.0.1:" + node.clientPort() + "/v3/watch"), replies)
        .get(20, TimeUnit.SECONDS)
        .sendText("{\"create_request\":{\"key\":\"YQ==\"}}", true)
        .get(20, TimeUnit.SECONDS);
    assertThat(replies.next()).contains("\"created\":true");

    beginStop();

    assertThat(replies.next()).contains("etcdserver: server stopped");
    assertThat(replies.next()).isEqualTo(TextMessages.CLOSED);
  }

  /** Otherwise the Go client would authenticate here again, and get a token that dies with us. */
  @ParameterizedTest(name = "TLS {0}")
  @ValueSource(booleans = {false, true})
  void portsCloseAndGoAwayArrivesBeforeAWatchEnds(boolean secure) throws IOException {
    int port = node.clientPort(secure ? 1 : 0);
    try (RawHttp2 client = new RawHttp2(connect(secure, "h2"), new byte[0])) {
      WatchCreateRequest.Builder all = WatchCreateRequest.newBuilder().setRangeEnd(ALL);
      client.message(
          client.open("Watch/Watch"), 0, WatchRequest.newBuilder().setCreateRequest(all).build());
      client.send();
      readUntil(client, Http2Bytes.DATA);

      beginStop();

      assertThat(readUntil(client, Http2Bytes.GOAWAY, Http2Bytes.HEADERS).type())
          .isEqualTo(Http2Bytes.GOAWAY);
      assertThat(MemberFixture.accepts(port)).isFalse();
      readUntil(client, Http2Bytes.HEADERS);
    }
  }

  /** The client never extends its flow-control window, so a status could not reach it. */
  @ParameterizedTest
  @ValueSource(strings = {"Maintenance/Snapshot", "Watch/Watch"})
  void aStalledStreamIsResetInsteadOfAwaited(String method) throws IOException {
    fill();
    WatchCreateRequest.Builder history =
        WatchCreateRequest.newBuilder().setRangeEnd(ALL).setStartRevision(1);
    try (RawHttp2 client = new RawHttp2(connect(false, "h2"), new byte[0])) {
      client.message(
          client.open(method),
          Http2Bytes.END_STREAM,
          method.equals("Watch/Watch")
              ? WatchRequest.newBuilder().setCreateRequest(history).build()
              : SnapshotRequest.getDefaultInstance());
      client.send();
      for (int bytes = 0; bytes < DEFAULT_WINDOW_BYTES; ) {
        bytes += readUntil(client, Http2Bytes.DATA).payload().length;
      }

      beginStop();

      assertThat(readUntil(client, Http2Bytes.RST_STREAM).payload())
          .as("INTERNAL_ERROR, which clients retry")
          .isEqualTo(int32(2));
    }
  }

  private static Frame readUntil(RawHttp2 client, Integer... types) throws IOException {
    Frame frame;
    do {
      frame = client.read();
    } while (!List.of(types).contains(frame.type()));
    return frame;
  }

  /** Load balancers open such connections. The limit for open calls is seven seconds. */
  @ParameterizedTest(name = "TLS {0}")
  @ValueSource(booleans = {false, true})
  void aConnectionWithoutARequestIsNoOpenCall(boolean secure) throws IOException {
    try (Socket silent =
        new Socket(InetAddress.getLoopbackAddress(), node.clientPort(secure ? 1 : 0))) {
      MemberFixture.await(
          () -> MetricsPage.of(node.clientPort()).value("mooring_client_connections") >= 2);

      beginStop();

      silent.setSoTimeout(5_000);
      silent.getInputStream().readAllBytes(); // with TLS there may be an alert
      assertThat(silent.getInputStream().read()).isEqualTo(-1);
    }
  }

  /** jetcd pings while it is idle. {@code PingLimitIT} has the rule without TLS. */
  @Test
  void pingsAreNotLimitedWithTls() throws IOException {
    try (RawHttp2 client = new RawHttp2(connect(true, "h2"), new byte[0])) {
      for (int i = 0; i < 20; i++) {
        client.frame(Http2Bytes.PING, 0, 0, new byte[8]);
        client.send();
        Frame frame;
        do {
          frame = client.read();
          assertThat(frame.type()).isNotEqualTo(Http2Bytes.GOAWAY);
        } while (!frame.isPingAck());
      }
    }
  }

  private void fill() {
    try (RawClient client = new RawClient(node.clientPort())) {
      for (int i = 0; i < VALUES; i++) {
        PutRequest put =
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k" + i))
                .setValue(ByteString.copyFrom(new byte[VALUE_BYTES]))
                .build();
        assertThat(client.call("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance()).ok())
            .isTrue();
      }
    }
  }

  private Socket connect(boolean secure, String protocol) throws IOException {
    int port = node.clientPort(secure ? 1 : 0);
    Socket socket = new Socket();
    socket.setReceiveBufferSize(RECEIVE_BUFFER_BYTES);
    socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    if (!secure) {
      return socket;
    }
    SSLSocket secured =
        (SSLSocket) tls.getSocketFactory().createSocket(socket, "127.0.0.1", port, true);
    SSLParameters parameters = secured.getSSLParameters();
    parameters.setApplicationProtocols(new String[] {protocol});
    secured.setSSLParameters(parameters);
    return secured;
  }

  /** Returns when the member has stopped listening. */
  private void beginStop() {
    int port = node.clientPort();
    stopped = CompletableFuture.runAsync(node::close, task -> new Thread(task, "stop").start());
    MemberFixture.await(() -> !MemberFixture.accepts(port));
  }
}
