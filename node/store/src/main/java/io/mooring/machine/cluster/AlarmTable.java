package io.mooring.machine.cluster;

import io.mooring.api.etcdserverpb.AlarmMember;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.TableCursor;
import io.mooring.api.storage.VersionReader;
import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.base.Check;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The active alarms at one applied index. Immutable; any thread. Rows of {@link Table#ALARM}:
 *
 * <pre>
 * | member id, 8 | alarm type, 4 |  ->  nothing
 * </pre>
 */
public final class AlarmTable {

  /** A table without alarms. */
  public static final AlarmTable EMPTY = new AlarmTable(PersistentTree.empty());

  private final PersistentTree<AlarmMember> alarms;
  private final boolean noSpace;
  private final boolean corrupt;

  private AlarmTable(PersistentTree<AlarmMember> alarms) {
    this.alarms = alarms;
    this.noSpace = holds(alarms, AlarmType.NOSPACE);
    this.corrupt = holds(alarms, AlarmType.CORRUPT);
  }

  /** Reads all alarms from an engine. */
  public static AlarmTable restore(VersionReader reader) {
    AlarmTable table = EMPTY;
    try (TableCursor rows = reader.tableScan(Table.ALARM, new byte[0], null)) {
      while (rows.next()) {
        Check.that(rows.key().length == 12, "alarm row key size", rows.key().length);
        ByteBuffer fields = ByteBuffer.wrap(rows.key());
        table =
            table.with(
                AlarmMember.newBuilder()
                    .setMemberID(fields.getLong())
                    .setAlarmValue(fields.getInt())
                    .build());
      }
    }
    return table;
  }

  /** Returns the key of an alarm's row. */
  public static byte[] key(AlarmMember alarm) {
    return ByteBuffer.allocate(12)
        .putLong(alarm.getMemberID())
        .putInt(alarm.getAlarmValue())
        .array();
  }

  /** Returns whether some member is out of space, so that puts and grants are refused. */
  public boolean noSpace() {
    return noSpace;
  }

  /** Returns whether some member's data is corrupt, so that all writes are refused. */
  public boolean corrupt() {
    return corrupt;
  }

  /** Returns the number of active alarms. */
  public long size() {
    return alarms.size();
  }

  /** Returns whether exactly this alarm is active. */
  public boolean contains(AlarmMember alarm) {
    return alarms.get(key(alarm)) != null;
  }

  /** Returns the name of an alarm's type, or its number if this version does not know the type. */
  public static String typeName(AlarmMember alarm) {
    return alarm.getAlarm() == AlarmType.UNRECOGNIZED
        ? Integer.toString(alarm.getAlarmValue())
        : alarm.getAlarm().name();
  }

  /** Returns the active alarms of a type, or all for {@link AlarmType#NONE}. */
  public List<AlarmMember> list(AlarmType type) {
    return list(type.getNumber());
  }

  /**
   * Returns active alarms, ordered by unsigned member id, then type.
   *
   * @param type number of the type; that of {@link AlarmType#NONE} for all
   */
  public List<AlarmMember> list(int type) {
    List<AlarmMember> found = new ArrayList<>();
    TreeCursor<AlarmMember> cursor = alarms.cursor();
    while (cursor.next()) {
      if (type == AlarmType.NONE_VALUE || cursor.value().getAlarmValue() == type) {
        found.add(cursor.value());
      }
    }
    return found;
  }

  /** Returns this table with an alarm added. */
  public AlarmTable with(AlarmMember alarm) {
    return new AlarmTable(alarms.put(key(alarm), alarm));
  }

  /** Returns this table without an alarm. */
  public AlarmTable without(AlarmMember alarm) {
    return new AlarmTable(alarms.remove(key(alarm)));
  }

  private static boolean holds(PersistentTree<AlarmMember> alarms, AlarmType type) {
    TreeCursor<AlarmMember> cursor = alarms.cursor();
    while (cursor.next()) {
      if (cursor.value().getAlarm() == type) {
        return true;
      }
    }
    return false;
  }
}
