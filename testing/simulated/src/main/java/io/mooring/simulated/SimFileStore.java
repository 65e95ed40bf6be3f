package io.mooring.simulated;

import io.mooring.base.FileStore;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory directory that behaves like a disk behind a page cache. A write is pending until its
 * file is synced, and a name change is pending until the directory is synced. {@link #crash}
 * randomly decides which pending name changes, and which 512-byte sectors of pending writes,
 * survive. Tests schedule faults through the public fields.
 */
public final class SimFileStore implements FileStore {

  private static final int SECTOR_BYTES = 512;

  private final SplittableRandom random;
  private final Map<String, Inode> names = new TreeMap<>();
  private final Map<String, Inode> durableNames = new TreeMap<>();
  private final List<NameChange> pendingNames = new ArrayList<>();
  private long calls;
  private long syncs;

  /**
   * The number of the call, counting from 1, at which the process crashes. That call may or may not
   * take effect.
   */
  public long crashAtCall = Long.MAX_VALUE;

  /** The number of the file or directory sync, counting from 1, that fails with EIO. */
  public long failAtSync = Long.MAX_VALUE;

  /** Number of deletions that fail with EIO before the next one succeeds. */
  public int deletionsToFail;

  /** Number of writes that did not fit on the disk. */
  public long rejectedWrites;

  /** Capacity of the disk in bytes. */
  public long capacityBytes = Long.MAX_VALUE;

  /** Whether the disk reports unlimited free space, as a disk with per-user quotas may. */
  public boolean hidesCapacity;

  /** Whether writes are randomly cut short. */
  public boolean shortWrites;

  /** Creates an empty disk. */
  public SimFileStore(long seed) {
    this.random = new SplittableRandom(seed);
  }

  /**
   * Returns the number of writes, name changes and syncs so far, for setting {@link #crashAtCall}.
   */
  public long calls() {
    return calls;
  }

  /** Returns the number of syncs so far, for setting {@link #failAtSync}. */
  public long syncs() {
    return syncs;
  }

  /** Returns the disk as it would be after a power failure. */
  public SimFileStore crash() {
    SimFileStore image = new SimFileStore(random.nextLong());
    Map<String, Inode> found = new TreeMap<>(durableNames);
    for (NameChange change : pendingNames) {
      if (random.nextBoolean()) {
        change.applyTo(found);
      }
    }
    for (Map.Entry<String, Inode> entry : found.entrySet()) {
      Inode inode = entry.getValue().afterCrash(random);
      image.names.put(entry.getKey(), inode);
      image.durableNames.put(entry.getKey(), inode);
    }
    return image;
  }

  /** Returns the disk after {@code kill -9}: the page cache survives, so no write is lost. */
  public SimFileStore kill() {
    SimFileStore image = new SimFileStore(random.nextLong());
    image.names.putAll(names);
    image.durableNames.putAll(durableNames);
    image.pendingNames.addAll(pendingNames);
    return image;
  }

  // Direct access for tests that corrupt files.

  /** Returns a copy of a file's bytes. */
  public byte[] bytes(String name) {
    Inode inode = Objects.requireNonNull(names.get(name), name);
    return Arrays.copyOf(inode.bytes, inode.size);
  }

  /** Creates or replaces a file durably. */
  public void put(String name, byte[] bytes) {
    Inode inode = new Inode();
    inode.bytes = bytes.clone();
    inode.size = bytes.length;
    inode.durable = bytes.clone();
    names.put(name, inode);
    durableNames.put(name, inode);
  }

  /** Removes a file durably. */
  public void remove(String name) {
    names.remove(name);
    durableNames.remove(name);
  }

  // FileStore.

  @Override
  public List<String> list() throws IOException {
    return List.copyOf(names.keySet());
  }

  @Override
  public File open(String name) throws IOException {
    Inode inode = names.get(name);
    if (inode == null) {
      throw new FileNotFoundException(name);
    }
    return new SimFile(inode);
  }

  @Override
  public File create(String name) throws IOException {
    if (names.containsKey(name)) {
      throw new IOException(name + " exists");
    }
    Inode inode = new Inode();
    change(new NameChange(null, name, inode));
    return new SimFile(inode);
  }

  @Override
  public void rename(String from, String to) throws IOException {
    if (!names.containsKey(from) || names.containsKey(to)) {
      throw new IOException("cannot rename " + from + " to " + to);
    }
    change(new NameChange(from, to, names.get(from)));
  }

  @Override
  public void replace(String from, String to) throws IOException {
    if (!names.containsKey(from)) {
      throw new FileNotFoundException(from);
    }
    change(new NameChange(from, to, names.get(from)));
  }

  @Override
  public void delete(String name) throws IOException {
    if (!names.containsKey(name)) {
      throw new FileNotFoundException(name);
    }
    if (deletionsToFail > 0) {
      deletionsToFail--;
      throw new IOException("Input/output error");
    }
    change(new NameChange(name, null, null));
  }

  @Override
  public long freeBytes() {
    return hidesCapacity ? Long.MAX_VALUE : capacityBytes - usedBytes();
  }

  @Override
  public void syncDirectory() throws IOException {
    runCall(() -> {
      failSyncIfPlanned();
      durableNames.clear();
      durableNames.putAll(names);
      pendingNames.clear();
    });
  }

  @Override
  public String toString() {
    return "simulated disk";
  }

  private void change(NameChange change) throws IOException {
    runCall(() -> {
      change.applyTo(names);
      pendingNames.add(change);
    });
  }

  private void failSyncIfPlanned() throws IOException {
    if (++syncs == failAtSync) {
      throw new IOException("Input/output error");
    }
  }

  private void runCall(Effect effect) throws IOException {
    boolean crashes = ++calls >= crashAtCall;
    if (crashes && random.nextBoolean()) {
      throw new SimCrash();
    }
    effect.run();
    if (crashes) {
      throw new SimCrash();
    }
  }

  /** Returns the total size of all files. */
  public long usedBytes() {
    return names.values().stream().mapToLong(inode -> inode.size).sum();
  }

  private interface Effect {
    void run() throws IOException;
  }

  /** The creation, renaming or deletion of a file name. */
  private record NameChange(@Nullable String from, @Nullable String to, @Nullable Inode inode) {
    void applyTo(Map<String, Inode> map) {
      if (from != null && map.remove(from) == null) {
        return;
      }
      if (to != null && inode != null) {
        map.put(to, inode);
      }
    }
  }

  @SuppressWarnings("ArrayRecordComponent") // never modified, never compared
  private record Write(int position, byte[] bytes) {}

  /** A file's content, with and without its pending writes. */
  private static final class Inode {
    private byte[] bytes = new byte[0];
    private int size;
    private byte[] durable = new byte[0];
    private final List<Write> pending = new ArrayList<>();

    void write(Write write) {
      bytes = patched(bytes, write, 0, write.bytes.length);
      size = Math.max(size, write.position + write.bytes.length);
      pending.add(write);
    }

    void sync() {
      durable = Arrays.copyOf(bytes, size);
      pending.clear();
    }

    /**
     * Models a failed sync, after which the kernel discards the pending writes, so that a second
     * sync succeeds.
     */
    void dropPending(SplittableRandom random) {
      bytes = Arrays.copyOf(afterCrash(random).bytes, size);
      sync();
    }

    Inode afterCrash(SplittableRandom random) {
      byte[] kept = durable.clone();
      for (Write write : pending) {
        // The disk keeps all of the write, none of it, or some of its sectors.
        int fate = random.nextInt(3);
        int end = write.position + write.bytes.length;
        for (int at = write.position; at < end; ) {
          int next = Math.min(end, (at / SECTOR_BYTES + 1) * SECTOR_BYTES);
          if (fate == 0 || (fate == 1 && random.nextBoolean())) {
            kept = patched(kept, write, at - write.position, next - write.position);
          }
          at = next;
        }
      }
      Inode inode = new Inode();
      inode.bytes = kept;
      inode.size = kept.length;
      inode.durable = kept.clone();
      return inode;
    }

    private static byte[] patched(byte[] bytes, Write write, int from, int to) {
      int end = write.position + to;
      byte[] result = end > bytes.length ? Arrays.copyOf(bytes, end) : bytes;
      System.arraycopy(write.bytes, from, result, write.position + from, to - from);
      return result;
    }
  }

  private final class SimFile implements File {
    private final Inode inode;
    private boolean closed;

    SimFile(Inode inode) {
      this.inode = inode;
    }

    @Override
    public long size() throws IOException {
      checkOpen();
      return inode.size;
    }

    @Override
    public int read(ByteBuffer to, long position) throws IOException {
      checkOpen();
      if (position >= inode.size) {
        return -1;
      }
      int bytes = (int) Math.min(to.remaining(), inode.size - position);
      to.put(inode.bytes, (int) position, bytes);
      return bytes;
    }

    @Override
    public int write(ByteBuffer from, long position) throws IOException {
      checkOpen();
      int bytes = from.remaining();
      if (shortWrites && bytes > 1) {
        bytes = 1 + random.nextInt(bytes);
      }
      long growthBytes = Math.max(0, position + bytes - inode.size);
      if (growthBytes > 0 && usedBytes() + growthBytes > capacityBytes) {
        rejectedWrites++;
        throw new IOException("No space left on device");
      }
      byte[] copy = new byte[bytes];
      from.get(copy);
      runCall(() -> inode.write(new Write((int) position, copy)));
      return bytes;
    }

    @Override
    public void sync() throws IOException {
      checkOpen();
      runCall(() -> {
        if (syncs + 1 == failAtSync) {
          inode.dropPending(random);
        }
        failSyncIfPlanned();
        inode.sync();
      });
    }

    @Override
    public void close() {
      closed = true;
    }

    private void checkOpen() throws IOException {
      if (closed) {
        throw new IOException("file is closed");
      }
    }
  }
}
