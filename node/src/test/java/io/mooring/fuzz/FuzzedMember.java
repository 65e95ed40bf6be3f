package io.mooring.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.LeaseLeasesRequest;
import io.mooring.api.etcdserverpb.LeaseLeasesResponse;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeResponse;
import io.mooring.api.etcdserverpb.LeaseStatus;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.base.CapturedLog;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import io.mooring.testing.Tools;
import io.mooring.testing.Users;
import io.netty.util.internal.PlatformDependent;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.awaitility.Awaitility;

/**
 * A whole member that gets damaged input, and an ordinary client of it. The client has one
 * connection with a watch for the whole test, and so shows whether others are affected.
 */
final class FuzzedMember implements AutoCloseable {

  private static final ByteString KEY = ByteString.copyFromUtf8("ordinary");
  private static final ByteString ALL = ByteString.copyFrom(new byte[1]);
  private static final int LIMIT_MS = 20_000;

  /** Caches and compiled code grow for a while. */
  private static final long MAX_GROWTH_BYTES = 100 << 20;

  /** Measuring needs a full collection, so only long runs get that far. */
  private static final int CHECKS_PER_MEMORY_CHECK = 25;

  private final CapturedLog defects = CapturedLog.defects();
  private final int peerPort = Tools.freePort();
  private final TestNode node;
  private RawClient client;
  private final Events events = new Events();
  private long usedAtFirst;
  private int checks;

  /** Remembers the revision of the newest event. */
  private static final class Events implements StreamObserver<WatchResponse> {
    private volatile long revision;
    private volatile String end = "";

    @Override
    public void onNext(WatchResponse response) {
      revision = response.getHeader().getRevision();
    }

    @Override
    public void onError(Throwable cause) {
      end = cause.toString();
    }

    @Override
    public void onCompleted() {
      end = "completed";
    }
  }

  /** Starts a member with a plain client port. */
  FuzzedMember(Path dataDir, String... flags) {
    this(dataDir, port -> new RawClient(port, LIMIT_MS), flags);
  }

  /**
   * Starts a member.
   *
   * @param clientOf returns a client for a port
   */
  FuzzedMember(Path dataDir, IntFunction<RawClient> clientOf, String... flags) {
    String peerUrl = "http://127.0.0.1:" + peerPort;
    List<String> all = new ArrayList<>();
    all.add("--listen-peer-urls=" + peerUrl);
    all.add("--initial-advertise-peer-urls=" + peerUrl);
    all.add("--bcrypt-cost=4");
    all.addAll(List.of(flags));
    node = TestNode.start(dataDir, "memory", all.toArray(String[]::new));
    client = clientOf.apply(node.clientPort());
    watch();
  }

  private void watch() {
    client
        .watch(events)
        .onNext(
            WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY))
                .build());
  }

  /** Switches authentication on. The ordinary client is root from now on; returns its token. */
  String enableUsers() {
    Users.enable(client, "secret");
    String token = Users.logIn(client, "root", "secret");
    client = client.as(token);
    watch();
    return token;
  }

  int clientPort() {
    return node.clientPort();
  }

  int peerPort() {
    return peerPort;
  }

  RawClient client() {
    return client;
  }

  /**
   * Sends any bytes and then closes this side of the connection, upon which the member must close
   * its own.
   *
   * @param waitMs how long the member may answer before that
   */
  static void exchange(int port, byte[] input, int waitMs) throws IOException {
    exchange(new Socket("127.0.0.1", port), input, waitMs);
  }

  /** The same on a connection that is open already. */
  static void exchange(Socket socket, byte[] input, int waitMs) throws IOException {
    try (socket) {
      socket.setTcpNoDelay(true);
      socket.getOutputStream().write(input);
      InputStream answer = socket.getInputStream();
      if (waitMs > 0) {
        socket.setSoTimeout(waitMs);
        drain(answer);
      }
      socket.setSoTimeout(LIMIT_MS);
      socket.shutdownOutput();
      if (!drain(answer)) {
        throw new AssertionError("the member leaves the connection open");
      }
    } catch (SocketException reset) {
      // The member has closed the connection before it had read everything.
    }
  }

  /** Reads until the end; returns false if that does not come in time. */
  private static boolean drain(InputStream answer) throws IOException {
    byte[] buffer = new byte[16 << 10];
    try {
      while (answer.read(buffer) >= 0) {
        // The next part.
      }
      return true;
    } catch (SocketTimeoutException late) {
      return false;
    }
  }

  /** Checks the log, the ordinary client and sometimes the memory. */
  void assertUnharmed() {
    assertThat(defects.take()).as("errors with a stack trace in the log").isEmpty();
    long expected =
        call(
                "KV/Put",
                PutRequest.newBuilder().setKey(KEY).build(),
                PutResponse.getDefaultInstance())
            .getHeader()
            .getRevision();
    Awaitility.await()
        .atMost(Duration.ofMillis(LIMIT_MS))
        .pollInterval(Duration.ofMillis(1))
        .failFast("the watch has ended", () -> !events.end.isEmpty())
        .until(() -> events.revision >= expected);
    if (++checks % CHECKS_PER_MEMORY_CHECK == 0) {
      assertMemoryFlat();
    }
  }

  private <R extends com.google.protobuf.Message> R call(
      String method, com.google.protobuf.Message request, R reply) {
    return client.call("etcdserverpb." + method, request, reply).value();
  }

  private void assertMemoryFlat() {
    removeData();
    System.gc();
    Runtime heap = Runtime.getRuntime();
    long used = heap.totalMemory() - heap.freeMemory() + PlatformDependent.usedDirectMemory();
    usedAtFirst = usedAtFirst == 0 ? used : usedAtFirst;
    assertThat(used - usedAtFirst).as("growth of memory").isLessThan(MAX_GROWTH_BYTES);
  }

  /** Removes what valid requests have left. */
  private void removeData() {
    long revision =
        call(
                "KV/DeleteRange",
                DeleteRangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).build(),
                DeleteRangeResponse.getDefaultInstance())
            .getHeader()
            .getRevision();
    client.call(
        "etcdserverpb.KV/Compact",
        CompactionRequest.newBuilder().setRevision(revision).build(),
        CompactionResponse.getDefaultInstance());
    LeaseLeasesResponse leases =
        call(
            "Lease/LeaseLeases",
            LeaseLeasesRequest.getDefaultInstance(),
            LeaseLeasesResponse.getDefaultInstance());
    for (LeaseStatus lease : leases.getLeasesList()) {
      client.call(
          "etcdserverpb.Lease/LeaseRevoke",
          LeaseRevokeRequest.newBuilder().setID(lease.getID()).build(),
          LeaseRevokeResponse.getDefaultInstance());
    }
  }

  @Override
  public void close() {
    client.close();
    node.close();
    defects.close();
  }
}
