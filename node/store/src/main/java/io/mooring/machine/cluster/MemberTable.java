package io.mooring.machine.cluster;

import com.google.protobuf.InvalidProtocolBufferException;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.TableCursor;
import io.mooring.api.storage.VersionReader;
import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.base.Check;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The members at one applied index, and the IDs of removed members, which are never reused. This
 * table is the only source of Raft's configuration. Immutable and thread-safe. It is stored in
 * {@link Table#MEMBER}:
 *
 * <pre>
 * | member id, 8, unsigned |  ->  an encoded etcdserverpb.Member; empty if it was removed
 * </pre>
 */
public final class MemberTable {

  public static final MemberTable EMPTY =
      new MemberTable(PersistentTree.empty(), PersistentTree.empty());

  private static final byte[] REMOVED = {};

  private final PersistentTree<Member> members;
  private final PersistentTree<Boolean> removed;
  private final List<Long> voters;
  private final List<Long> learners;

  private MemberTable(PersistentTree<Member> members, PersistentTree<Boolean> removed) {
    this.members = members;
    this.removed = removed;
    List<Member> all = list();
    voters = all.stream().filter(m -> !m.getIsLearner()).map(Member::getID).toList();
    learners = all.stream().filter(Member::getIsLearner).map(Member::getID).toList();
  }

  /** Reads all members from an engine. */
  public static MemberTable restore(VersionReader reader) {
    PersistentTree<Member> members = PersistentTree.empty();
    PersistentTree<Boolean> removed = PersistentTree.empty();
    try (TableCursor rows = reader.tableScan(Table.MEMBER, new byte[0], null)) {
      while (rows.next()) {
        if (rows.value().length == 0) {
          removed = removed.put(rows.key(), true);
        } else {
          members = members.put(rows.key(), decode(rows.key(), rows.value()));
        }
      }
    }
    return new MemberTable(members, removed);
  }

  private static Member decode(byte[] key, byte[] value) {
    try {
      Member member = Member.parseFrom(value);
      boolean idMatches =
          key.length == Long.BYTES && ByteBuffer.wrap(key).getLong() == member.getID();
      Check.that(idMatches, "member ID does not match its row key (R21)", member.getID());
      return member;
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a stored member does not decode", e);
    }
  }

  /** Returns the row key for a member. */
  public static byte[] key(long memberId) {
    return ByteBuffer.allocate(Long.BYTES).putLong(memberId).array();
  }

  /** Returns the row value that marks a member as removed. */
  public static byte[] removedRow() {
    return REMOVED;
  }

  /** Returns a member, or null if it does not exist. */
  public @Nullable Member get(long memberId) {
    return members.get(key(memberId));
  }

  /** Returns whether the member with this ID has been removed. */
  public boolean wasRemoved(long memberId) {
    return removed.get(key(memberId)) != null;
  }

  /** Returns whether any member has ever been removed. */
  public boolean hasRemoved() {
    return removed.size() > 0;
  }

  /** Returns the IDs of all removed members. */
  public Set<Long> removed() {
    Set<Long> ids = new HashSet<>();
    TreeCursor<Boolean> cursor = removed.cursor();
    while (cursor.next()) {
      ids.add(ByteBuffer.wrap(cursor.key()).getLong());
    }
    return ids;
  }

  /** Returns all members, ordered by unsigned ID. */
  public List<Member> list() {
    List<Member> all = new ArrayList<>();
    TreeCursor<Member> cursor = members.cursor();
    while (cursor.next()) {
      all.add(cursor.value());
    }
    return all;
  }

  /** Returns the voters' IDs as an immutable list, in ascending unsigned order. */
  public List<Long> voters() {
    return voters;
  }

  /** Returns the learners' IDs as an immutable list, in ascending unsigned order. */
  public List<Long> learners() {
    return learners;
  }

  /**
   * Returns whether a member is a learner. The search is linear, since there are only a few
   * learners.
   */
  public boolean isLearner(long memberId) {
    return learners.contains(memberId);
  }

  /** Returns whether any member other than {@code exceptId} uses one of the given peer URLs. */
  public boolean usesPeerUrl(Collection<String> urls, long exceptId) {
    for (Member member : list()) {
      for (String url : member.getPeerURLsList()) {
        if (member.getID() != exceptId && urls.contains(url)) {
          return true;
        }
      }
    }
    return false;
  }

  /** Returns a copy with a member added or replaced. */
  public MemberTable with(Member member) {
    Check.that(
        !wasRemoved(member.getID()), "a removed member id is used again (R21)", member.getID());
    return new MemberTable(members.put(key(member.getID()), member), removed);
  }

  /**
   * Returns a copy that no longer records a member as removed. Only for a member that bootstraps a
   * new cluster from its own data, because no member of that cluster has ever seen it removed.
   */
  public MemberTable readmit(long memberId) {
    return new MemberTable(members, removed.remove(key(memberId)));
  }

  /** Returns a copy with a member removed. Its ID cannot be reused. */
  public MemberTable without(long memberId) {
    Check.that(get(memberId) != null, "removing an unknown member (R21)", memberId);
    return new MemberTable(members.remove(key(memberId)), removed.put(key(memberId), true));
  }
}
