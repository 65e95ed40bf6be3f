package io.mooring.bench.load;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.netty.util.NetUtil;

/**
 * Instances as the Java client registers them, spread evenly across services. Instance {@code i}
 * belongs to service {@code i % services()}.
 *
 * @param count the total number of instances
 */
public record Instances(int count) {

  private static final int INSTANCES_PER_SERVICE = 100;
  private static final int INSTANCES_PER_TXN = 100;
  private static final int FIRST_ADDRESS = 10 << 24;

  /** Returns the number of services. */
  public int services() {
    return (count - 1) / INSTANCES_PER_SERVICE + 1;
  }

  String nameOf(int service) {
    return "service-" + service;
  }

  int sizeOf(int service) {
    return (count - 1 - service) / services() + 1;
  }

  /** Returns a distinct IPv4 address for each number. */
  static int address(int number) {
    return FIRST_ADDRESS + number;
  }

  /** Returns the put that registers an instance at an address. */
  PutRequest put(int instance, int address) {
    String name = nameOf(instance % services());
    String id = NetUtil.intToIpAddress(address(instance)) + ":9000";
    String endpoint = NetUtil.intToIpAddress(address) + ":9000";
    String value =
        """
        {"id":"%s","name":"%s","version":"1.4.2","endpoints":["grpc://%s"],\
        "metadata":{"weight":"100","zone":"eu-west-1a"},"Addr":"%s"}\
        """
            .formatted(id, name, endpoint, endpoint);
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8("/services/" + name + "/" + id))
        .setValue(ByteString.copyFromUtf8(value))
        .build();
  }

  /** Returns the number of transactions needed to register all instances. */
  int txnCount() {
    return (count - 1) / INSTANCES_PER_TXN + 1;
  }

  TxnRequest txn(int number) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = number * INSTANCES_PER_TXN;
        i < Math.min(count, (number + 1) * INSTANCES_PER_TXN);
        i++) {
      txn.addSuccess(RequestOp.newBuilder().setRequestPut(put(i, address(i))));
    }
    return txn.build();
  }
}
