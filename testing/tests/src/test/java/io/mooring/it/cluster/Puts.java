package io.mooring.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.testing.RawClient;
import io.mooring.testing.RawClient.Reply;
import java.util.ArrayList;
import java.util.List;

/** Sends single calls to the members of a cluster. Each call ends with an answer or a timeout. */
public final class Puts implements AutoCloseable {

  /** Together, so many large values exceed the part of the log that a member keeps in memory. */
  static final int LARGE_VALUES = 84;

  static final int LARGE_VALUE_BYTES = 1_000_000;

  private final List<RawClient> clients = new ArrayList<>();

  public Puts(ServerCluster cluster, long timeoutMs) {
    for (int port : cluster.clientPorts()) {
      clients.add(new RawClient(port, timeoutMs));
    }
  }

  public Reply<PutResponse> put(int member, String key, String value) {
    PutRequest put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8(value))
            .build();
    clients.get(member).connectSoon();
    return clients.get(member).call("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance());
  }

  /** Writes so much that an absent member needs a snapshot, unless the log is held for it. */
  public void outgrowLog(int member) {
    String value = "v".repeat(LARGE_VALUE_BYTES);
    for (int i = 0; i < LARGE_VALUES; i++) {
      assertThat(put(member, "large" + i % 4, value)).matches(Reply::ok);
    }
  }

  public Reply<RangeResponse> get(int member, String key, boolean serializable) {
    RangeRequest range =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setSerializable(serializable)
            .build();
    clients.get(member).connectSoon();
    return clients
        .get(member)
        .call("etcdserverpb.KV/Range", range, RangeResponse.getDefaultInstance());
  }

  /** Returns the value that a linearizable read finds. */
  public String value(int member, String key) {
    return get(member, key, false).value().getKvs(0).getValue().toStringUtf8();
  }

  @Override
  public void close() {
    clients.forEach(RawClient::close);
  }
}
