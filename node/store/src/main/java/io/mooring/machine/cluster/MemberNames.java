package io.mooring.machine.cluster;

import io.mooring.api.etcdserverpb.Member;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Formats members for messages to operators, with both the name that operators know and the ID that
 * {@code etcdctl member} expects, for example {@code m2 (8e9e05c52164694d)}. A member that has not
 * started yet has no name in the member table, so its name from {@code --initial-cluster} is used,
 * or else its peer URL. Thread-safe.
 */
public final class MemberNames {

  private final Map<Long, String> initial = new HashMap<>();
  private final Supplier<MemberTable> table;

  /**
   * Creates the formatter for a cluster.
   *
   * @param initial the members known at startup, used until the member table contains them
   * @param table supplies the latest member table
   */
  public MemberNames(List<Member> initial, Supplier<MemberTable> table) {
    this.table = table;
    for (Member member : initial) {
      this.initial.put(member.getID(), name(member));
    }
  }

  /** Returns a member's name and ID, or only the ID if the member is unknown. */
  public String of(long memberId) {
    Member listed = table.get().get(memberId);
    return listed == null ? label(initial.getOrDefault(memberId, ""), memberId) : of(listed);
  }

  /** Returns a member's name and ID, even if it has been removed. */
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
