package io.mooring.raft.core;

import java.util.ArrayList;
import java.util.List;

/**
 * The durable state of a simulated member: a log that is written in whole groups, and the state of
 * the machine at some applied index.
 */
final class SimDisk {

  HardState hardState;
  long commitIndex;

  /** The log begins here; the machine contains all earlier entries. */
  EntryId base;

  final List<Entry> entries = new ArrayList<>();
  MachineState machine;

  /**
   * The state of a machine, represented by a hash over all applied entries.
   *
   * @param last the last applied entry
   */
  record MachineState(EntryId last, long hash, Configuration configuration) {
    MachineState after(Entry entry, Configuration next) {
      long mixed = hash * 0x9E3779B97F4A7C15L + java.util.Arrays.hashCode(entry.data());
      return new MachineState(EntryId.of(entry), mixed * 31 + entry.term(), next);
    }
  }

  SimDisk(HardState hardState, MachineState machine) {
    this.hardState = hardState;
    this.machine = machine;
    this.base = machine.last();
  }

  long lastIndex() {
    return base.index() + entries.size();
  }

  /** Writes a group, which replaces the tail at its first entry. */
  void write(Append append) {
    hardState = append.persisted().hardState();
    commitIndex = Math.max(commitIndex, append.commitIndex());
    if (!append.entries().isEmpty()) {
      long first = append.entries().get(0).index();
      while (lastIndex() >= first) {
        entries.remove(entries.size() - 1);
      }
      entries.addAll(append.entries());
    }
  }

  /** Entries behind an index; none when the log does not have all of them. */
  List<Entry> read(long previousIndex, long lastIndex) {
    int from = (int) (previousIndex - base.index());
    return from < 0
        ? List.of()
        : List.copyOf(entries.subList(from, (int) (lastIndex - base.index())));
  }

  EntryId idAt(long index) {
    return index == base.index() ? base : EntryId.of(entries.get((int) (index - base.index() - 1)));
  }

  /** Whether an entry is durable, in the log or only in the machine. */
  boolean holds(EntryId id) {
    if (id.index() <= base.index()) {
      return id.index() < base.index() || base.term() == id.term();
    }
    return id.index() <= lastIndex() && get(id.index()).term() == id.term();
  }

  Entry get(long index) {
    return entries.get((int) (index - base.index() - 1));
  }

  void install(MachineState state) {
    machine = state;
    base = state.last();
    entries.clear();
    commitIndex = state.last().index();
  }

  /** Drops entries that the durable state of the machine contains. */
  void truncateBefore(long index) {
    while (base.index() < Math.min(index, machine.last().index()) && !entries.isEmpty()) {
      base = EntryId.of(entries.remove(0));
    }
  }

  RaftStart start() {
    int from = (int) (machine.last().index() - base.index());
    return new RaftStart(
        hardState,
        machine.last(),
        machine.configuration(),
        entries.subList(from, entries.size()),
        commitIndex);
  }
}
