package io.mooring.raft;

import io.mooring.eventloop.Clock;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's regions, and whether the leader is connected to them. Immutable.
 *
 * @param regions sorted by name
 * @param replicasWithoutRegion each is tracked like a region of its own
 * @param regionByProcess the regions of the members and read replicas, by ID
 * @param isCurrent false while this process has no leader, and so may have missed changes
 */
public record RegionView(
    List<Region> regions,
    List<Region> replicasWithoutRegion,
    Map<Long, String> regionByProcess,
    boolean isCurrent) {

  public static final RegionView NONE = new RegionView(List.of(), List.of(), Map.of(), true);

  /**
   * A region's state.
   *
   * @param processes the names of its members and read replicas
   * @param cut the last time that it was lost, if that was recently
   * @param contact null if it is this process's own region
   */
  public record Region(
      String name, List<String> processes, @Nullable Cut cut, @Nullable Contact contact) {

    public boolean isLost() {
      return cut != null && cut.healedNs == null;
    }
  }

  /**
   * A period in which a region was lost, on the member's {@link Clock}.
   *
   * @param beganNs when the leader noticed it
   * @param healedNs null while it lasts
   */
  public record Cut(long beganNs, @Nullable Long healedNs) {}

  /**
   * The last ping that showed a region's clients to have a working path to this process.
   *
   * @param heardNs when it arrived, on a clock that never jumps
   */
  public record Contact(long heardNs, long pingIntervalNs) {

    /** Returns the time since that ping. */
    public long silenceNs(Clock clock) {
      return clock.nowNs() - clock.offsetNs() - heardNs;
    }
  }

  /** Returns the regions that have one of these names. */
  public List<Region> named(Collection<String> names) {
    return regions.stream().filter(region -> names.contains(region.name)).toList();
  }
}
