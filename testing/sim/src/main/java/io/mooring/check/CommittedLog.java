package io.mooring.check;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The ordered sequence of all committed changes, which gives the state of each object at any
 * revision.
 *
 * <p>An <i>object</i> is either a list or a register. A list stores each element under its own key,
 * {@code LIST/VALUE}. Every other key is a register, which holds a single value.
 */
public final class CommittedLog {

  /** The revision of a new store before its first write. */
  private static final long FIRST_REVISION = 1;

  private final List<Change> changes;
  private final Map<String, List<Change>> byObject = new HashMap<>();
  private final Map<String, Change> byValue = new HashMap<>();

  /**
   * Creates a log.
   *
   * @param changes all changes since the first revision, in the order in which the store reported
   *     them
   */
  public CommittedLog(List<Change> changes) {
    this.changes = List.copyOf(changes);
    for (Change change : changes) {
      byObject.computeIfAbsent(objectOf(change), key -> new ArrayList<>()).add(change);
      if (change.value() != null) {
        byValue.putIfAbsent(objectOf(change) + "=" + change.value(), change);
      }
    }
  }

  public List<Change> changes() {
    return changes;
  }

  public long lastRevision() {
    return changes.isEmpty() ? FIRST_REVISION : changes.getLast().revision();
  }

  /** Returns the change that wrote {@code value} to an object, or null if there is none. */
  @Nullable Change changeThatWrote(String object, String value) {
    return byValue.get(object + "=" + value);
  }

  /** Returns the change that a revision made to an object, or null if it made none. */
  @Nullable Change changeAt(String object, long revision) {
    List<Change> all = byObject.getOrDefault(object, List.of());
    int count = countUpTo(all, revision);
    return count > 0 && all.get(count - 1).revision() == revision ? all.get(count - 1) : null;
  }

  /** Returns the versions that a read of an object at a revision must see. */
  List<Version> stateAt(String object, long revision) {
    List<Change> all = byObject.getOrDefault(object, List.of());
    int count = countUpTo(all, revision);
    if (count == 0) {
      return List.of();
    }
    Change last = all.get(count - 1);
    if (last.key().equals(object)) {
      return last.value() == null ? List.of() : List.of(version(last));
    }
    return all.subList(0, count).stream().map(CommittedLog::version).toList();
  }

  /**
   * Checks the log's internal consistency: no revision is skipped, no value is written twice, and
   * each key's version and create revision follow from its earlier changes.
   */
  public void checkConsistency(Report report) {
    report.addChecked("committed changes", changes.size());
    Map<String, Change> latest = new HashMap<>();
    long revision = FIRST_REVISION;
    for (Change change : changes) {
      boolean follows = change.revision() == revision || change.revision() == revision + 1;
      report.check(follows, "P2 revision %d is followed by %s", revision, change);
      revision = change.revision();
      Change before = latest.put(change.key(), change);
      checkKeyMetadata(before, change, report);
      if (change.value() != null) {
        Change first = changeThatWrote(objectOf(change), change.value());
        report.check(change.equals(first), "P2 applied twice: %s and %s", first, change);
      }
    }
  }

  private static void checkKeyMetadata(@Nullable Change before, Change change, Report report) {
    boolean exists = before != null && before.value() != null;
    if (change.value() == null) {
      report.check(exists, "M1 deletes what is not there: %s after %s", change, before);
      return;
    }
    long created = exists && before != null ? before.createRevision() : change.revision();
    long version = exists && before != null ? before.version() + 1 : 1;
    report.check(
        change.createRevision() == created && change.version() == version,
        "M1 %s does not follow %s",
        change,
        before);
  }

  private static Version version(Change change) {
    return new Version(String.valueOf(change.value()), change.revision());
  }

  private static String objectOf(Change change) {
    String suffix = "/" + change.value();
    return change.value() != null && change.key().endsWith(suffix)
        ? change.key().substring(0, change.key().length() - suffix.length())
        : change.key();
  }

  private static int countUpTo(List<Change> sorted, long revision) {
    int low = 0;
    int high = sorted.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (sorted.get(middle).revision() <= revision) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
