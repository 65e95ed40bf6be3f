package io.mooring.it.faults;

import io.mooring.base.Check;
import io.mooring.it.faults.DiskRecorder.Call;
import io.mooring.it.faults.DiskRecorder.Kind;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Builds what a disk may hold after the power has failed at some position of a {@link
 * DiskRecorder}'s journal. It follows these rules:
 *
 * <ul>
 *   <li>A write is safe after a sync of its file. Until then it is kept, lost, or torn at sectors,
 *       whatever happens to the writes around it. Or the file ends exactly after one such write,
 *       whatever happens to the other files.
 *   <li>A name is safe after a sync of its directory, not of its file. Of the later changes to a
 *       directory only the first ones are kept. A rename within one directory is atomic.
 * </ul>
 */
final class CrashImages {

  private static final int SECTOR_BYTES = 512;
  private static final byte[] ZEROS = new byte[64 << 10];

  private final Path recorded;
  private final Directory root = new Directory();
  private final Map<Long, Inode<?>> inodes = new HashMap<>();
  private final List<Long> changesOfNames = new ArrayList<>();
  private final Map<Inode<?>, List<Long>> tearableWrites = new LinkedHashMap<>();

  /** Replays the calls below a directory that was empty before them. */
  CrashImages(Path recorded, List<Call> calls) throws IOException {
    this.recorded = recorded;
    inodes.put((Long) Files.getAttribute(recorded, "unix:ino"), root);
    calls.forEach(this::replay);
  }

  /** The positions at which a file or directory was created, renamed or removed. */
  List<Long> changesOfNames() {
    return changesOfNames;
  }

  /** By file, the positions of the writes that span sectors of a file which was durable before. */
  List<List<Long>> tearableWrites() {
    return List.copyOf(tearableWrites.values());
  }

  /**
   * Writes an image.
   *
   * @param target must not exist; takes the place of the recorded directory
   * @param survival chance, from 0 to 1, that a change is kept although it was not synced
   */
  void write(Path target, long position, double survival, Random random) throws IOException {
    root.write(target, new PowerLoss(position, survival, random));
  }

  private record PowerLoss(long position, double survival, Random random) {
    boolean keepsChange() {
      return random.nextDouble() < survival;
    }

    boolean cutsFile() {
      return survival > 0 && survival < 1 && random.nextBoolean();
    }
  }

  private void replay(Call call) {
    switch (call.kind()) {
      case CREATE, MKDIR -> {
        Inode<?> created = call.kind() == Kind.MKDIR ? new Directory() : new File();
        inodes.put(call.inode(), created); // the number may be that of a deleted file
        Path path = call.paths().get(0);
        change(call, path, names -> names.put(nameOf(path), created));
      }
      case REMOVE -> {
        Path path = call.paths().get(0);
        change(call, path, names -> names.remove(nameOf(path)));
      }
      case RENAME -> rename(call, call.paths().get(0), call.paths().get(1));
      case WRITE, SYNCED_WRITE, RESIZE -> {
        Change<Call> change = ((File) inodeOf(call)).add(call.position(), call);
        boolean spansSectors = call.number() % SECTOR_BYTES + call.bytes().length > SECTOR_BYTES;
        if (spansSectors && inodeOf(call).synced > 0) {
          tearableWrites
              .computeIfAbsent(inodeOf(call), file -> new ArrayList<>())
              .add(call.position());
        }
        if (call.kind() == Kind.SYNCED_WRITE) {
          change.syncedAt = call.position();
        }
      }
      case SYNC -> inodeOf(call).sync(call.number(), call.position());
    }
  }

  private void rename(Call call, Path from, Path to) {
    Inode<?> moved = inodeAt(from);
    Consumer<Map<String, Inode<?>>> remove = names -> names.remove(nameOf(from));
    Consumer<Map<String, Inode<?>>> add = names -> names.put(nameOf(to), moved);
    if (parentOf(from) == parentOf(to)) {
      change(call, from, remove.andThen(add));
    } else {
      change(call, from, remove);
      change(call, to, add);
    }
  }

  private void change(Call call, Path path, Consumer<Map<String, Inode<?>>> edit) {
    Directory parent = parentOf(path);
    parent.add(call.position(), edit);
    edit.accept(parent.newest);
    changesOfNames.add(call.position());
  }

  private Inode<?> inodeOf(Call call) {
    return Check.present(inodes.get(call.inode()), "a file whose creation was not recorded");
  }

  private Inode<?> inodeAt(Path path) {
    return path.equals(recorded)
        ? root
        : Check.present(parentOf(path).newest.get(nameOf(path)), "a name that was not recorded");
  }

  private Directory parentOf(Path path) {
    return (Directory) inodeAt(Check.present(path.normalize().getParent(), "a relative path"));
  }

  private static String nameOf(Path path) {
    return path.getFileName().toString();
  }

  private static final class Change<T> {
    final long position;
    final T edit;
    long syncedAt = Long.MAX_VALUE;

    Change(long position, T edit) {
      this.position = position;
      this.edit = edit;
    }
  }

  /** A file or a directory with all its changes, in their order. */
  private abstract static class Inode<T> {
    private final List<Change<T>> changes = new ArrayList<>();
    private int synced;

    Change<T> add(long position, T edit) {
      Change<T> change = new Change<>(position, edit);
      changes.add(change);
      return change;
    }

    void sync(long covered, long position) {
      for (; synced < changes.size() && changes.get(synced).position <= covered; synced++) {
        changes.get(synced).syncedAt = Math.min(changes.get(synced).syncedAt, position);
      }
    }

    List<Change<T>> before(PowerLoss loss) {
      return changes.stream().takeWhile(change -> change.position <= loss.position).toList();
    }

    abstract void write(Path target, PowerLoss loss) throws IOException;
  }

  private static final class Directory extends Inode<Consumer<Map<String, Inode<?>>>> {

    /** The entries after the calls that were replayed so far. */
    final Map<String, Inode<?>> newest = new HashMap<>();

    @Override
    void write(Path target, PowerLoss loss) throws IOException {
      Map<String, Inode<?>> entries = new TreeMap<>();
      for (Change<Consumer<Map<String, Inode<?>>>> change : before(loss)) {
        if (change.syncedAt > loss.position && !loss.keepsChange()) {
          break;
        }
        change.edit.accept(entries);
      }
      Files.createDirectory(target);
      for (Map.Entry<String, Inode<?>> entry : entries.entrySet()) {
        entry.getValue().write(target.resolve(entry.getKey()), loss);
      }
    }
  }

  private static final class File extends Inode<Call> {

    @Override
    void write(Path target, PowerLoss loss) throws IOException {
      boolean cut = loss.cutsFile();
      List<Change<Call>> changes = cut ? cut(before(loss), loss) : before(loss);
      byte[] content =
          new byte[changes.stream().mapToInt(change -> endOf(change.edit)).max().orElse(0)];
      int size = 0;
      for (Change<Call> change : changes) {
        Call call = change.edit;
        boolean whole = cut || change.syncedAt <= loss.position || loss.keepsChange();
        if (call.kind() != Kind.RESIZE && (whole || loss.keepsChange())) {
          copySectors(call, content, whole, loss.random);
          size = Math.max(size, endOf(call));
        } else if (call.kind() == Kind.RESIZE && whole) {
          Arrays.fill(content, Math.min(size, endOf(call)), size, (byte) 0);
          size = endOf(call);
        }
      }
      writeSparse(target, content, size);
    }

    /** Returns the changes up to one at which a log of commits looks whole, and all synced ones. */
    private static List<Change<Call>> cut(List<Change<Call>> changes, PowerLoss loss) {
      List<Change<Call>> unsynced =
          changes.stream().filter(change -> change.syncedAt > loss.position).toList();
      int kept = loss.random.nextInt(unsynced.size() + 1);
      long end = kept == 0 ? 0 : unsynced.get(kept - 1).position;
      return changes.stream()
          .filter(change -> change.position <= end || change.syncedAt <= loss.position)
          .toList();
    }

    private static int endOf(Call call) {
      return Math.toIntExact(call.number() + call.bytes().length);
    }

    private static void copySectors(Call write, byte[] content, boolean all, Random random) {
      int begin = (int) write.number();
      int from = begin;
      while (from < endOf(write)) {
        int to = Math.min(endOf(write), (from / SECTOR_BYTES + 1) * SECTOR_BYTES);
        if (all || random.nextBoolean()) {
          System.arraycopy(write.bytes(), from - begin, content, from, to - from);
        }
        from = to;
      }
    }

    /** The segments of the log are mostly zeros. */
    private static void writeSparse(Path target, byte[] content, int size) throws IOException {
      try (RandomAccessFile file = new RandomAccessFile(target.toFile(), "rw")) {
        file.setLength(size);
        for (int from = 0; from < size; from += ZEROS.length) {
          int length = Math.min(ZEROS.length, size - from);
          if (!Arrays.equals(content, from, from + length, ZEROS, 0, length)) {
            file.seek(from);
            file.write(content, from, length);
          }
        }
      }
    }
  }
}
