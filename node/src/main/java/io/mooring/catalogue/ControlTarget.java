package io.mooring.catalogue;

import static io.mooring.client.internal.RegistryKeys.CONTROL;
import static io.mooring.client.internal.RegistryKeys.SERVING;
import static io.mooring.client.internal.RegistryKeys.STANDBY;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.catalogue.Instance.Registration;
import io.mooring.client.internal.ControlValue;
import io.mooring.client.internal.InstanceValue;
import io.mooring.client.internal.RegistryKeys;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An instance in the Java client's layout, and the requests that apply its control key to it. */
public record ControlTarget(String service, String id) {

  private static final List<String> DIRECTORIES = List.of(SERVING, STANDBY, CONTROL);

  /**
   * Returns a read of its three keys. It is linearizable, since the catalogue learns of a change
   * before a serializable read shows it.
   */
  public TxnRequest read() {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (String directory : DIRECTORIES) {
      txn.addSuccess(
          RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(key(directory))));
    }
    return txn.build();
  }

  /**
   * Returns the write that applies the control key, on condition that none of the three keys has
   * changed; null if there is nothing to do. The instance keeps its lease.
   *
   * @param found the response to {@link #read}
   */
  public @Nullable TxnRequest write(TxnResponse found) {
    boolean serving = keyValue(found, SERVING).getModRevision() != 0;
    KeyValue stored = keyValue(found, serving ? SERVING : STANDBY);
    if (!isOurs(serving ? Source.SERVING : Source.STANDBY, stored)) {
      return null;
    }
    InstanceValue before = new InstanceValue(serving, stored.getValue().toStringUtf8());
    InstanceValue after =
        ControlValue.parseOrNone(keyValue(found, CONTROL).getValue().toStringUtf8())
            .applyTo(before);
    if (after.equals(before)) {
      return null;
    }
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (String directory : DIRECTORIES) {
      txn.addCompare(
          Compare.newBuilder()
              .setKey(key(directory))
              .setTarget(Compare.CompareTarget.MOD)
              .setModRevision(keyValue(found, directory).getModRevision()));
    }
    txn.addSuccess(
        RequestOp.newBuilder()
            .setRequestPut(
                PutRequest.newBuilder()
                    .setKey(key(after.directory()))
                    .setValue(ByteString.copyFromUtf8(after.json()))
                    .setLease(stored.getLease())));
    if (after.serving() != serving) {
      txn.addSuccess(
          RequestOp.newBuilder()
              .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(stored.getKey())));
    }
    return txn.build();
  }

  /** Other frameworks know only one key for an instance, and would leave a moved one behind. */
  private static boolean isOurs(Source source, KeyValue stored) {
    try {
      Registration decoded =
          Decoders.instance(
              source, stored.getKey().toByteArray(), stored.getValue().toStringUtf8());
      return decoded != null && decoded.layout() == Layout.MOORING;
    } catch (MalformedException e) {
      return false;
    }
  }

  private static KeyValue keyValue(TxnResponse found, String directory) {
    RangeResponse range = found.getResponses(DIRECTORIES.indexOf(directory)).getResponseRange();
    return range.getKvsCount() == 0 ? KeyValue.getDefaultInstance() : range.getKvs(0);
  }

  private ByteString key(String directory) {
    return ByteString.copyFromUtf8(RegistryKeys.key(directory, service, id));
  }
}
