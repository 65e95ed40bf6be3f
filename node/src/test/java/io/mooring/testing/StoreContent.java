package io.mooring.testing;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.HashKVRequest;
import io.mooring.api.etcdserverpb.HashKVResponse;
import io.mooring.api.etcdserverpb.LeaseLeasesRequest;
import io.mooring.api.etcdserverpb.LeaseLeasesResponse;
import io.mooring.api.etcdserverpb.LeaseStatus;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.mvccpb.KeyValue;
import java.util.List;

/**
 * What clients see of a member and its store, for a comparison across restarts.
 *
 * @param historyHash covers every version that is not compacted
 */
public record StoreContent(
    long clusterId,
    long memberId,
    long revision,
    long compactRevision,
    int historyHash,
    List<KeyValue> keys,
    List<Long> leases) {

  public static StoreContent of(RawClient client) {
    ByteString all = ByteString.copyFrom(new byte[1]);
    RangeResponse keys =
        client
            .call(
                "etcdserverpb.KV/Range",
                RangeRequest.newBuilder().setKey(all).setRangeEnd(all).build(),
                RangeResponse.getDefaultInstance())
            .value();
    HashKVResponse history =
        client
            .call(
                "etcdserverpb.Maintenance/HashKV",
                HashKVRequest.getDefaultInstance(),
                HashKVResponse.getDefaultInstance())
            .value();
    LeaseLeasesResponse leases =
        client
            .call(
                "etcdserverpb.Lease/LeaseLeases",
                LeaseLeasesRequest.getDefaultInstance(),
                LeaseLeasesResponse.getDefaultInstance())
            .value();
    return new StoreContent(
        keys.getHeader().getClusterId(),
        keys.getHeader().getMemberId(),
        keys.getHeader().getRevision(),
        history.getCompactRevision(),
        history.getHash(),
        keys.getKvsList(),
        leases.getLeasesList().stream().map(LeaseStatus::getID).sorted().toList());
  }
}
