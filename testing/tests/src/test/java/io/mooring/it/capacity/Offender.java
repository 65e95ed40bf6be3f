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
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;

/** The ways in which a client asks for too much. What it gets, it keeps until its host closes. */
enum Offender {
  LEAKS_WATCHERS("watchers"),
  LEAKS_CONNECTIONS("connections"),
  LEAKS_BLOCKING_QUERIES("waiting_queries"),
  READS_LARGE_RANGES("replies"),
  WRITES_LARGE_VALUES(""),
  IMPORTS_IN_BULK(""),
  RETRIES_WITH_SHORT_DEADLINES("");

  /** The reason for which it is refused; empty if a member that is fast enough takes it all. */
  final String reason;

  Offender(String reason) {
    this.reason = reason;
  }

  /** Returns when the offence is at its height, or over. */
  void offend(Host host, int consulPort) throws IOException, InterruptedException {
    switch (this) {
      case LEAKS_WATCHERS -> assertThat(new Watchers(host.client()).leak()).isPositive();
      case LEAKS_CONNECTIONS -> {
        while (host.connect()) {
          // Each stays open.
        }
      }
      case LEAKS_BLOCKING_QUERIES -> leakQueries(host, consulPort);
      case READS_LARGE_RANGES -> leaveRangesUnread(host.client());
      case WRITES_LARGE_VALUES -> {
        RawClient writer = host.client();
        for (int i = 0; i < 30; i++) {
          assertThat(Calls.put(writer, "/report", "x".repeat(1_000_000)).ok()).isTrue();
        }
      }
      case IMPORTS_IN_BULK -> write(host.client(), 600, 16, 100, Stores.TIMEOUT_MS);
      case RETRIES_WITH_SHORT_DEADLINES -> write(host.client(), 10_000, 1_000, 8, 200);
    }
  }

  private static void leakQueries(Host host, int consulPort) throws IOException {
    List<Socket> queries = new ArrayList<>();
    while (!anyAnswered(queries)) {
      for (int i = 0; i < 20; i++) {
        queries.add(host.query(consulPort, "leak"));
      }
      // Keeps the pace of the member, so that the connections do not run out first.
      try (Socket read = host.get(consulPort, "/v1/kv/flag")) {
        if (Host.status(read).equals(Host.CLOSED)) {
          return;
        }
      }
    }
  }

  private static boolean anyAnswered(List<Socket> queries) throws IOException {
    for (Socket query : queries) {
      if (query.getInputStream().available() > 0) {
        return true;
      }
    }
    return false;
  }

  private static void leaveRangesUnread(RawClient client) throws InterruptedException {
    Stores.fill(client, 1_000, 1_000);
    RangeRequest all =
        RangeRequest.newBuilder().setKey(Stores.key(0)).setRangeEnd(Stores.key(1_000)).build();
    Semaphore answers = new Semaphore(0);
    AtomicInteger failures = new AtomicInteger();
    while (failures.get() == 0) {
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
    }
  }

  /** Sends transactions of puts, of which so many are under way at once, whatever their outcome. */
  private static void write(RawClient client, int count, int atOnce, int puts, long deadlineMs)
      throws InterruptedException {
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
