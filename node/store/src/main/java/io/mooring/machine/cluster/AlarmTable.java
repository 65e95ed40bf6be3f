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
 * The active alarms at one applied index. Immutable and thread-safe. They are stored in {@link
 * Table#ALARM}:
 *
 * <pre>
 * | member id, 8 | alarm type, 4 |  ->  nothing
 * </pre>
 */
public final class AlarmTable {

  public static final AlarmTable EMPTY = new AlarmTable(PersistentTree.empty());

  private final PersistentTree<AlarmMember> alarms;
  private final boolean noSpace;
  private final boolean corrupt;

  private AlarmTable(PersistentTree<AlarmMember> alarms) {
    this.alarms = alarms;
    this.noSpace = containsType(alarms, AlarmType.NOSPACE);
    this.corrupt = containsType(alarms, AlarmType.CORRUPT);
  }

  /** Reads all alarms from an engine. */
  public static AlarmTable restore(VersionReader reader) {
    AlarmTable table = EMPTY;
    try (TableCursor rows = reader.tableScan(Table.ALARM, new byte[0], null)) {
      while (rows.next()) {
        Check.that(rows.key().length == 12, "invalid alarm row key size", rows.key().length);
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

  /** Returns the row key for an alarm. */
  public static byte[] key(AlarmMember alarm) {
    return ByteBuffer.allocate(12)
        .putLong(alarm.getMemberID())
        .putInt(alarm.getAlarmValue())
        .array();
  }

  /**
   * Returns whether any member has a NOSPACE alarm, in which case puts and lease grants are
   * rejected.
   */
  public boolean noSpace() {
    return noSpace;
  }

  /** Returns whether any member has a CORRUPT alarm, in which case all writes are rejected. */
  public boolean corrupt() {
    return corrupt;
  }

  /** Returns the number of active alarms. */
  public long size() {
    return alarms.size();
  }

  /** Returns whether an alarm with this member and type is active. */
  public boolean contains(AlarmMember alarm) {
    return alarms.get(key(alarm)) != null;
  }

  /** Returns the name of an alarm's type, or its number if this version does not know the type. */
  public static String typeName(AlarmMember alarm) {
    return alarm.getAlarm() == AlarmType.UNRECOGNIZED
        ? Integer.toString(alarm.getAlarmValue())
        : alarm.getAlarm().name();
  }

  /** Returns the active alarms of one type, or all of them for {@link AlarmType#NONE}. */
  public List<AlarmMember> list(AlarmType type) {
    return list(type.getNumber());
  }

  /**
   * Returns active alarms, ordered by unsigned member ID and then by type.
   *
   * @param type the type's number. The number of {@link AlarmType#NONE} selects all alarms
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

  /** Returns a copy with an alarm added. */
  public AlarmTable with(AlarmMember alarm) {
    return new AlarmTable(alarms.put(key(alarm), alarm));
  }

  /** Returns a copy with an alarm removed. */
  public AlarmTable without(AlarmMember alarm) {
    return new AlarmTable(alarms.remove(key(alarm)));
  }

  private static boolean containsType(PersistentTree<AlarmMember> alarms, AlarmType type) {
    TreeCursor<AlarmMember> cursor = alarms.cursor();
    while (cursor.next()) {
      if (cursor.value().getAlarm() == type) {
        return true;
      }
    }
    return false;
  }
}
