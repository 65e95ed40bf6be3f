package io.mooring.it.capacity;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.testing.Calls;
import io.mooring.testing.RawClient;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/** The ways in which a client asks for too much. What it gets, it keeps until its host closes. */
enum Offender {
  LEAKS_WATCHERS("watchers"),
  LEAKS_CONNECTIONS("connections"),
  LEAKS_BLOCKING_QUERIES("waiting_queries"),
  READS_LARGE_RANGES("replies"),
  WRITES_LARGE_VALUES(""),
  IMPORTS_IN_BULK(""),
  RETRIES_WITH_SHORT_DEADLINES("");

  /** Where the blocking queries leak. */
  static final String NAMESPACE = "leak";

  /** The reason for which it is refused; empty if a member that is fast enough takes it all. */
  final String reason;

  Offender(String reason) {
    this.reason = reason;
  }

  /** What one host leaks. */
  private interface Leak {
    /** Asks for a little more; false once that is refused. */
    boolean grow() throws IOException, InterruptedException;
  }

  /** Runs a replica on each host. Returns when the offence is at its height, or over. */
  void offend(List<Host> hosts, int consulPort) throws IOException, InterruptedException {
    switch (this) {
      case LEAKS_WATCHERS -> leakInTurns(hosts, Offender::watchers);
      case LEAKS_CONNECTIONS -> leakInTurns(hosts, host -> host::connect);
      case LEAKS_BLOCKING_QUERIES -> leakInTurns(hosts, host -> queries(host, consulPort));
      case READS_LARGE_RANGES -> {
        Stores.fill(hosts.get(0).client(), 1_000, 1_000);
        leakInTurns(hosts, host -> unreadRanges(host.client()));
      }
      case WRITES_LARGE_VALUES -> {
        List<RawClient> writers = hosts.stream().map(Host::client).toList();
        for (int i = 0; i < 30; i++) {
          RawClient writer = writers.get(i % writers.size());
          assertThat(Calls.put(writer, "/report", "x".repeat(1_000_000)).ok()).isTrue();
        }
      }
      case IMPORTS_IN_BULK -> write(hosts, 600, 16, 100, Stores.TIMEOUT_MS);
      case RETRIES_WITH_SHORT_DEADLINES -> write(hosts, 10_000, 1_000, 8, 200);
    }
  }

  private static void leakInTurns(List<Host> hosts, Function<Host, Leak> begin)
      throws IOException, InterruptedException {
    Queue<Leak> growing = new ArrayDeque<>(hosts.stream().map(begin).toList());
    while (!growing.isEmpty()) {
      Leak leak = growing.remove();
      if (leak.grow()) {
        growing.add(leak);
      }
    }
  }

  private static Leak watchers(Host host) {
    Watchers stream = new Watchers(host.client());
    assertThat(stream.create(1)).isOne();
    return () -> stream.create(2_000) == 2_000;
  }

  private static Leak queries(Host host, int consulPort) {
    List<Socket> queries = new ArrayList<>();
    return () -> {
      for (int i = 0; i < 10; i++) {
        queries.add(host.query(consulPort, NAMESPACE));
      }
      // Keeps the pace of the member, so that the connections do not run out first.
      try (Socket read = host.get(consulPort, "/v1/kv/flag")) {
        return !Host.status(read).equals(Host.CLOSED) && !anyAnswered(queries);
      }
    };
  }

  private static boolean anyAnswered(List<Socket> queries) throws IOException {
    for (Socket query : queries) {
      if (query.getInputStream().available() > 0) {
        return true;
      }
    }
    return false;
  }

  private static Leak unreadRanges(RawClient client) {
    RangeRequest all =
        RangeRequest.newBuilder().setKey(Stores.key(0)).setRangeEnd(Stores.key(1_000)).build();
    Semaphore answers = new Semaphore(0);
    AtomicInteger failures = new AtomicInteger();
    return () -> {
      ClientCall<RangeRequest, RangeResponse> call =
          client.open("etcdserverpb.KV/Range", all, RangeResponse.getDefaultInstance());
      call.start(
          new ClientCall.Listener<>() {
            @Override
            public void onHeaders(Metadata headers) {
              answers.release();
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
              failures.incrementAndGet();
              answers.release();
            }
          },
          new Metadata());
      call.sendMessage(all);
      call.halfClose();
      answers.acquire();
      return failures.get() == 0;
    };
  }

  /** Sends transactions of puts, of which so many are under way at once, whatever their outcome. */
  private static void write(List<Host> hosts, int count, int atOnce, int puts, long deadlineMs)
      throws InterruptedException {
    List<RawClient> clients = hosts.stream().map(Host::client).toList();
    Semaphore places = new Semaphore(atOnce);
    StreamObserver<TxnResponse> outcome =
        new StreamObserver<>() {
          @Override
          public void onNext(TxnResponse response) {}

          @Override
          public void onError(Throwable cause) {
            places.release();
          }

          @Override
          public void onCompleted() {
            places.release();
          }
        };
    for (int i = 0; i < count; i++) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int put = 0; put < puts; put++) {
        String key = "/import/" + (i % 600) + "/" + put;
        txn.addSuccessBuilder().getRequestPutBuilder().setKey(ByteString.copyFromUtf8(key));
      }
      places.acquire();
      RawClient client = clients.get(i % clients.size());
      client.send(
          "etcdserverpb.KV/Txn",
          txn.build(),
          TxnResponse.getDefaultInstance(),
          deadlineMs,
          outcome);
    }
    places.acquire(atOnce);
  }
}
