package io.mooring.bench;

import io.mooring.api.mvccpb.KeyValue;
import io.mooring.bench.load.BackupData;
import io.mooring.bench.load.Dataset;
import io.mooring.bench.options.Program;
import io.mooring.bench.report.Unit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/** Reads the file of {@code --from}, once for all steps of a growth curve. */
final class Backups implements Function<Path, Dataset> {

  /** Bytes of heap for each byte of the file, which suffice unless the values are tiny. */
  private static final int HEAP_FACTOR = 2;

  private final Program program;
  private final Map<Path, Dataset> known = new HashMap<>();

  Backups(Program program) {
    this.program = program;
  }

  /**
   * Returns the keys and values of a backup.
   *
   * @throws IllegalArgumentException says why the file cannot be used
   */
  @Override
  public Dataset apply(Path file) {
    return known.computeIfAbsent(file, this::read);
  }

  private Dataset read(Path file) {
    Collection<KeyValue> entries;
    try {
      checkHeap(file);
      entries = program.readBackup(file);
    } catch (IOException e) {
      throw new IllegalArgumentException(
          "--from: %s is not a complete backup of Mooring or etcd: %s"
              .formatted(file, e.getMessage()),
          e);
    }
    if (entries.isEmpty()) {
      throw new IllegalArgumentException("--from: the backup " + file + " has no keys");
    }
    return new BackupData(entries);
  }

  /** The program exits when its heap is full, so this cannot be left to an attempt. */
  private static void checkHeap(Path file) throws IOException {
    long neededBytes = HEAP_FACTOR * Files.size(file);
    long heapBytes = Runtime.getRuntime().maxMemory();
    if (neededBytes > heapBytes) {
      throw new IllegalArgumentException(
          ("--from: %s is too large for the load generator's heap of %s;"
                  + " set MOORING_JAVA_OPTS=-Xmx%sg")
              .formatted(file, Unit.BYTES.format((double) heapBytes), (neededBytes >> 30) + 2));
    }
  }
}
