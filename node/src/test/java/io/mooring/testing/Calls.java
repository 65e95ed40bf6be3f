package io.mooring.testing;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.etcdserverpb.MemberListRequest;
import io.mooring.api.etcdserverpb.MemberListResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The plainest calls of keys and leases, against any server. */
public final class Calls {

  private Calls() {}

  public static RawClient.Reply<PutResponse> put(RawClient client, String key, String value) {
    return put(client, key, value, 0);
  }

  public static RawClient.Reply<PutResponse> put(
      RawClient client, String key, String value, long lease) {
    PutRequest put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8(value))
            .setLease(lease)
            .build();
    return client.call("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance());
  }

  /** Returns the value of a key; null if it has none. */
  public static @Nullable String get(RawClient client, String key) {
    RangeRequest get = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    RangeResponse found =
        client.call("etcdserverpb.KV/Range", get, RangeResponse.getDefaultInstance()).value();
    return found.getKvsCount() == 0 ? null : found.getKvs(0).getValue().toStringUtf8();
  }

  /** Returns the id of a new lease. */
  public static long grant(RawClient client, long ttlSeconds) {
    LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build();
    return client
        .call("etcdserverpb.Lease/LeaseGrant", grant, LeaseGrantResponse.getDefaultInstance())
        .value()
        .getID();
  }

  /** Returns the remaining seconds of a lease; -1 if it does not exist. */
  public static long timeToLive(RawClient client, long lease) {
    LeaseTimeToLiveRequest ask = LeaseTimeToLiveRequest.newBuilder().setID(lease).build();
    return client
        .call(
            "etcdserverpb.Lease/LeaseTimeToLive", ask, LeaseTimeToLiveResponse.getDefaultInstance())
        .value()
        .getTTL();
  }

  public static List<Member> members(RawClient client) {
    MemberListRequest list = MemberListRequest.newBuilder().setLinearizable(true).build();
    return client
        .call("etcdserverpb.Cluster/MemberList", list, MemberListResponse.getDefaultInstance())
        .value()
        .getMembersList();
  }
}
