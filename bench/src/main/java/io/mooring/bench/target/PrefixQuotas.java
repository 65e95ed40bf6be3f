package io.mooring.bench.target;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector;
import java.io.IOException;
import java.util.List;

/**
 * Writes the keys that {@code mooring quota set PREFIX} writes, but in bulk. To etcd they are
 * ordinary keys.
 *
 * @param root a connector with the root role
 */
public record PrefixQuotas(Endpoint member, GrpcConnector root) {

  private static final String KEYS = "/mooring/quotas/prefixes";
  private static final int PUTS_PER_TXN = 100;

  /** Limits each prefix to a write rate, and to sizes that a benchmark never reaches. */
  public void set(List<String> prefixes, int writesPerSecond) throws IOException {
    String limits = "{\"bytes\":1073741824,\"keys\":1000000,\"writes\":" + writesPerSecond + "}";
    for (int first = 0; first < prefixes.size(); first += PUTS_PER_TXN) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (String prefix :
          prefixes.subList(first, Math.min(prefixes.size(), first + PUTS_PER_TXN))) {
        txn.addSuccessBuilder()
            .getRequestPutBuilder()
            .setKey(ByteString.copyFromUtf8(KEYS + "/" + prefix))
            .setValue(ByteString.copyFromUtf8(limits));
      }
      root.call(member, "/etcdserverpb.KV/Txn", txn.build(), Empty.parser());
    }
  }

  public void deleteAll() throws IOException {
    DeleteRangeRequest all =
        DeleteRangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(KEYS + "/"))
            .setRangeEnd(ByteString.copyFromUtf8(KEYS + "0"))
            .build();
    root.call(member, "/etcdserverpb.KV/DeleteRange", all, Empty.parser());
  }
}
