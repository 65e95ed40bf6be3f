package io.mooring.machine.lease;

import io.mooring.api.storage.Table;
import io.mooring.api.storage.TableCursor;
import io.mooring.api.storage.VersionReader;
import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.api.storage.tree.TreeEditor;
import it.unimi.dsi.fastutil.longs.LongArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * All leases at one applied index. The table is a persistent tree, so even with a million leases, a
 * grant copies only one path. Immutable and thread-safe.
 */
public final class LeaseTable {

  public static final LeaseTable EMPTY = new LeaseTable(PersistentTree.empty());

  private final PersistentTree<Lease> leases;

  private LeaseTable(PersistentTree<Lease> leases) {
    this.leases = leases;
  }

  /** Reads all leases from an engine. */
  public static LeaseTable restore(VersionReader reader) {
    TreeEditor<Lease> editor = PersistentTree.<Lease>empty().edit();
    try (TableCursor rows = reader.tableScan(Table.LEASE, new byte[0], null)) {
      while (rows.next()) {
        editor.put(rows.key(), LeaseRows.decode(rows.key(), rows.value()));
      }
    }
    return new LeaseTable(editor.freeze());
  }

  public long size() {
    return leases.size();
  }

  /** Returns a lease, or null if it does not exist. */
  public @Nullable Lease get(long leaseId) {
    return leases.get(LeaseRows.key(leaseId));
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
    return new Editor(leases.edit());
  }

  /**
   * A mutable table for use by one thread. A series of changes costs little more than a single one,
   * because a tree path is copied only on the first change after {@link #freeze}.
   */
  public static final class Editor {

    private final TreeEditor<Lease> leases;

    private Editor(TreeEditor<Lease> leases) {
      this.leases = leases;
    }

    /** Returns a lease, or null if it does not exist. */
    public @Nullable Lease get(long leaseId) {
      return leases.get(LeaseRows.key(leaseId));
    }

    /** Adds a lease, and returns the one that it replaces, or null. */
    public @Nullable Lease put(Lease lease) {
      return leases.put(LeaseRows.key(lease.id()), lease);
    }

    /** Removes a lease, and returns it, or null if it did not exist. */
    public @Nullable Lease remove(long leaseId) {
      return leases.remove(LeaseRows.key(leaseId));
    }

    /** Returns the current content as an immutable table. */
    public LeaseTable freeze() {
      return new LeaseTable(leases.freeze());
    }
  }
}
