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
 * The members at one applied index, and the ids of removed members, which are never used again.
 * Consensus takes its configuration from this table and from nothing else. Immutable; any thread.
 * Rows of {@link Table#MEMBER}:
 *
 * <pre>
 * | member id, 8, unsigned |  ->  an encoded etcdserverpb.Member; nothing when it was removed
 * </pre>
 */
public final class MemberTable {

  /** A table without members. */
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
      boolean same = key.length == Long.BYTES && ByteBuffer.wrap(key).getLong() == member.getID();
      Check.that(same, "a member's row has another id (R21)", member.getID());
      return member;
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a stored member does not decode", e);
    }
  }

  /** Returns the key of a member's row. */
  public static byte[] key(long memberId) {
    return ByteBuffer.allocate(Long.BYTES).putLong(memberId).array();
  }

  /** Returns the value of a removed member's row. */
  public static byte[] removedRow() {
    return REMOVED;
  }

  /** Returns a member, or null. */
  public @Nullable Member get(long memberId) {
    return members.get(key(memberId));
  }

  /** Returns whether the member with an id was removed. */
  public boolean wasRemoved(long memberId) {
    return removed.get(key(memberId)) != null;
  }

  /** Returns whether any member was ever removed. */
  public boolean hasRemoved() {
    return removed.size() > 0;
  }

  /** Returns the ids of all removed members. */
  public Set<Long> removed() {
    Set<Long> ids = new HashSet<>();
    TreeCursor<Boolean> cursor = removed.cursor();
    while (cursor.next()) {
      ids.add(ByteBuffer.wrap(cursor.key()).getLong());
    }
    return ids;
  }

  /** Returns all members, in ascending order of their unsigned ids. */
  public List<Member> list() {
    List<Member> all = new ArrayList<>();
    TreeCursor<Member> cursor = members.cursor();
    while (cursor.next()) {
      all.add(cursor.value());
    }
    return all;
  }

  /** Returns the ids of the voters, unsigned and ascending; immutable. */
  public List<Long> voters() {
    return voters;
  }

  /** Returns the ids of the learners, unsigned and ascending; immutable. */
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

  /** Returns whether any member except one uses any of some peer URLs. */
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

  /** Returns this table with a member added or replaced. */
  public MemberTable with(Member member) {
    Check.that(
        !wasRemoved(member.getID()), "a removed member id is used again (R21)", member.getID());
    return new MemberTable(members.put(key(member.getID()), member), removed);
  }

  /**
   * Returns this table without the record that a member was removed. Only for a member that founds
   * a new cluster with its data: no member of that cluster has known it as removed.
   */
  public MemberTable readmit(long memberId) {
    return new MemberTable(members, removed.remove(key(memberId)));
  }

  /** Returns this table without a member. Its id cannot be used again. */
  public MemberTable without(long memberId) {
    Check.that(get(memberId) != null, "removing an unknown member (R21)", memberId);
    return new MemberTable(members.remove(key(memberId)), removed.put(key(memberId), true));
  }
}
