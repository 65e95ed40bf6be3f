package io.mooring.machine;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.FoundCluster;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Commands that many tests need, and their bytes in a log entry. */
public final class Commands {

  private Commands() {}

  public static Command put(String key, String value) {
    return put(key, value.getBytes(StandardCharsets.UTF_8), 0);
  }

  public static Command put(String key, byte[] value, long leaseId) {
    return Command.newBuilder()
        .setPut(
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFrom(value))
                .setLease(leaseId))
        .build();
  }

  public static Command delete(String key) {
    return Command.newBuilder()
        .setDeleteRange(DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)))
        .build();
  }

  public static Command deletePrefix(String prefix) {
    int last = prefix.length() - 1;
    String end = prefix.substring(0, last) + (char) (prefix.charAt(last) + 1);
    return Command.newBuilder()
        .setDeleteRange(
            DeleteRangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(prefix))
                .setRangeEnd(ByteString.copyFromUtf8(end)))
        .build();
  }

  /** A compaction whose caller waits until the old revisions are removed from the engine. */
  public static Command compact(long revision) {
    return Command.newBuilder()
        .setCompaction(CompactionRequest.newBuilder().setRevision(revision).setPhysical(true))
        .build();
  }

  public static Command grant(long leaseId, long ttlSeconds) {
    return Command.newBuilder()
        .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(leaseId).setTTL(ttlSeconds))
        .build();
  }

  /** The first command of a new cluster with these members, all of which vote. */
  public static Command found(long... memberIds) {
    FoundCluster.Builder found = FoundCluster.newBuilder();
    for (long id : memberIds) {
      found.addMembers(Member.newBuilder().setID(id).addPeerURLs("http://10.0.0." + id + ":2380"));
    }
    return Command.newBuilder().setFoundCluster(found).build();
  }

  /** The data of a log entry with a command whose proposer does not wait for it. */
  public static byte[] data(Command command) {
    return ByteBuffer.allocate(CommandCodec.HEADER_BYTES + command.getSerializedSize())
        .position(CommandCodec.HEADER_BYTES)
        .put(command.toByteArray())
        .array();
  }
}
