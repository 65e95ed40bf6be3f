package io.mooring.machine.cluster;

import io.mooring.api.etcdserverpb.Member;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Names members in messages to operators, with the name that operators know and the id that {@code
 * etcdctl member} expects, for example {@code m2 (8e9e05c52164694d)}. A member that has not started
 * yet has no name in the member table; it gets its name from {@code --initial-cluster}, or else its
 * peer URL. Any thread.
 */
public final class MemberNames {

  private final Map<Long, String> initial = new HashMap<>();
  private final Supplier<MemberTable> table;

  /**
   * Creates the names of a cluster.
   *
   * @param initial the members as known at start, until the member table contains them
   * @param table supplies the newest member table
   */
  public MemberNames(List<Member> initial, Supplier<MemberTable> table) {
    this.table = table;
    for (Member member : initial) {
      this.initial.put(member.getID(), name(member));
    }
  }

  /** Returns the name and id of a member, or the id alone if the member is unknown. */
  public String of(long memberId) {
    Member known = table.get().get(memberId);
    return known == null ? label(initial.getOrDefault(memberId, ""), memberId) : of(known);
  }

  /** Returns the name and id of a member, which may have been removed. */
  public String of(Member member) {
    String name = member.getName();
    return label(
        name.isEmpty() ? initial.getOrDefault(member.getID(), name(member)) : name, member.getID());
  }

  private static String name(Member member) {
    boolean unnamed = member.getName().isEmpty() && member.getPeerURLsCount() > 0;
    return unnamed ? member.getPeerURLs(0) : member.getName();
  }

  private static String label(String name, long memberId) {
    String id = Long.toHexString(memberId);
    return name.isEmpty() ? id : name + " (" + id + ")";
  }
}
