package io.mooring.read;

import com.google.protobuf.MessageLite;
import io.mooring.api.etcdserverpb.ResponseHeader;
import io.mooring.base.WireBuffer;
import java.util.function.LongSupplier;

/**
 * Encodes a member's {@code ResponseHeader}, which is field 1 of every etcd response:
 *
 * <pre>
 * | 0a, length | 08 cluster id | 10 member id | 18 revision | 20 raft term |
 * </pre>
 *
 * <p>Because field 1 comes first, a response can be encoded as its header followed by the message
 * without a header. This avoids rebuilding the response object just to add the header. Thread-safe.
 */
public final class HeaderWriter {

  /** The maximum size of a header, including its tag and length. */
  public static final int MAX_BYTES = 48;

  /** The header's field number, the same in every response. */
  private static final int HEADER = 1;

  private final byte[] ids;
  private final LongSupplier raftTerm;

  /**
   * Creates a member's header writer.
   *
   * @param clusterId unsigned
   * @param memberId unsigned
   * @param raftTerm supplies the member's current term; called on any thread, and must not block
   */
  public HeaderWriter(long clusterId, long memberId, LongSupplier raftTerm) {
    WireBuffer out = new WireBuffer(2 * 11);
    out.writeInt64Field(ResponseHeader.CLUSTER_ID_FIELD_NUMBER, clusterId);
    out.writeInt64Field(ResponseHeader.MEMBER_ID_FIELD_NUMBER, memberId);
    this.ids = out.toByteArray();
    this.raftTerm = raftTerm;
  }

  /**
   * Appends the header field.
   *
   * @param revision omitted if 0
   */
  public void write(WireBuffer out, long revision) {
    long term = raftTerm.getAsLong();
    int size = ids.length + WireBuffer.int64FieldSize(revision) + WireBuffer.int64FieldSize(term);
    out.beginDelimitedField(HEADER, size);
    out.writeBytes(ids, 0, ids.length);
    out.writeInt64Field(ResponseHeader.REVISION_FIELD_NUMBER, revision);
    out.writeInt64Field(ResponseHeader.RAFT_TERM_FIELD_NUMBER, term);
  }

  /**
   * Appends the header of a response nested in a transaction response, in which etcd sets only the
   * revision.
   *
   * @param revision 0 for an empty header
   */
  static void writeNested(WireBuffer out, long revision) {
    out.beginDelimitedField(HEADER, WireBuffer.int64FieldSize(revision));
    out.writeInt64Field(ResponseHeader.REVISION_FIELD_NUMBER, revision);
  }

  /** Encodes a header, followed by a response that does not have one yet. */
  public WireBuffer encode(MessageLite response, long revision) {
    int size = response.getSerializedSize();
    WireBuffer out = new WireBuffer(MAX_BYTES + size);
    write(out, revision);
    if (size > 0) {
      out.writeMessage(response);
    }
    return out;
  }
}
