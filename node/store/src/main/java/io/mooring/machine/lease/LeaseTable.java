package io.mooring.machine.lease;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.storage.Table;
import io.mooring.api.storage.TableCursor;
import io.mooring.api.storage.VersionReader;
import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.api.storage.tree.TreeEditor;
import it.unimi.dsi.fastutil.longs.LongArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * All leases at one applied index. The table is a persistent tree, so even with a million leases, a
 * grant copies only one path. Immutable and thread-safe.
 */
public final class LeaseTable {

  public static final LeaseTable EMPTY =
      new LeaseTable(PersistentTree.empty(), PersistentTree.empty());

  /** A user's number of leases, which all share this instance of the name. */
  private record Holding(String user, long count) {}

  private final PersistentTree<Lease> leases;

  /** By user name. Covers only the leases whose {@link Lease#owner} is known. */
  private final PersistentTree<Holding> holdings;

  private LeaseTable(PersistentTree<Lease> leases, PersistentTree<Holding> holdings) {
    this.leases = leases;
    this.holdings = holdings;
  }

  /** Reads all leases from an engine. */
  public static LeaseTable restore(VersionReader reader) {
    TreeEditor<Lease> editor = PersistentTree.<Lease>empty().edit();
    try (TableCursor rows = reader.tableScan(Table.LEASE, new byte[0], null)) {
      while (rows.next()) {
        editor.put(rows.key(), LeaseRows.decode(rows.key(), rows.value()));
      }
    }
    return new LeaseTable(editor.freeze(), PersistentTree.empty());
  }

  public long size() {
    return leases.size();
  }

  /** Returns a lease, or null if it does not exist. */
  public @Nullable Lease get(long leaseId) {
    return leases.get(LeaseRows.key(leaseId));
  }

  /** Returns how many leases are known to belong to a user. */
  public long countOf(String user) {
    Holding holding = holdings.get(user.getBytes(UTF_8));
    return holding == null ? 0 : holding.count;
  }

  /** Returns the highest {@link #countOf} of any user. Scans all users who own a lease. */
  public long largestCount() {
    long largest = 0;
    for (TreeCursor<Holding> cursor = holdings.cursor(); cursor.next(); ) {
      largest = Math.max(largest, cursor.value().count);
    }
    return largest;
  }

  /** Returns {@link #countOf} for each user who owns a lease. */
  public Map<String, Long> countsByOwner() {
    Map<String, Long> counts = new TreeMap<>();
    for (TreeCursor<Holding> cursor = holdings.cursor(); cursor.next(); ) {
      counts.put(cursor.value().user, cursor.value().count);
    }
    return counts;
  }

  public boolean contains(long leaseId) {
    return get(leaseId) != null;
  }

  /** Returns a cursor over all leases, in ascending ID order. */
  public TreeCursor<Lease> cursor() {
    return leases.cursor();
  }

  /**
   * Returns a cursor over the leases with either negative or non-negative IDs, in ascending order.
   */
  public TreeCursor<Lease> cursor(boolean negative) {
    byte[] zero = LeaseRows.key(0);
    return negative ? leases.cursor(new byte[0], zero) : leases.cursor(zero, null);
  }

  /** Returns a cursor over the leases from an ID onward, in ascending order. */
  public TreeCursor<Lease> cursorFrom(long leaseId) {
    return leases.cursor(LeaseRows.key(leaseId), null);
  }

  /** Returns the IDs of all leases, in ascending order. */
  public List<Long> ids() {
    LongArrayList ids = new LongArrayList(Math.toIntExact(size()));
    for (TreeCursor<Lease> cursor = cursor(); cursor.next(); ) {
      ids.add(cursor.value().id());
    }
    return ids;
  }

  /** Returns an editor for a copy of this table. */
  public Editor edit() {
    return new Editor(leases.edit(), holdings.edit());
  }

  /**
   * A mutable table for use by one thread. A series of changes costs little more than a single one,
   * because a tree path is copied only on the first change after {@link #freeze}.
   */
  public static final class Editor {

    private final TreeEditor<Lease> leases;
    private final TreeEditor<Holding> holdings;

    private Editor(TreeEditor<Lease> leases, TreeEditor<Holding> holdings) {
      this.leases = leases;
      this.holdings = holdings;
    }

    /** Returns a lease, or null if it does not exist. */
    public @Nullable Lease get(long leaseId) {
      return leases.get(LeaseRows.key(leaseId));
    }

    /** Adds a new lease for a user, whose name is empty without authentication. */
    public void add(Lease lease, String user) {
      put(user.isEmpty() ? lease : lease.withOwner(adjustCount(user, 1)));
    }

    /** Stores a lease without changing its owner, and returns the one that it replaces, or null. */
    public @Nullable Lease put(Lease lease) {
      return leases.put(LeaseRows.key(lease.id()), lease);
    }

    /** Removes a lease, and returns it, or null if it did not exist. */
    public @Nullable Lease remove(long leaseId) {
      Lease removed = leases.remove(LeaseRows.key(leaseId));
      if (removed != null && !removed.owner().isEmpty()) {
        adjustCount(removed.owner(), -1);
      }
      return removed;
    }

    /** Changes a user's count, and returns the shared instance of the name. */
    private String adjustCount(String user, int change) {
      byte[] key = user.getBytes(UTF_8);
      Holding old = Objects.requireNonNullElse(holdings.get(key), new Holding(user, 0));
      if (old.count + change == 0) {
        holdings.remove(key);
      } else {
        holdings.put(key, new Holding(old.user, old.count + change));
      }
      return old.user;
    }

    /** Returns the current content as an immutable table. */
    public LeaseTable freeze() {
      return new LeaseTable(leases.freeze(), holdings.freeze());
    }
  }
}
