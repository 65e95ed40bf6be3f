package io.mooring.log;

import io.mooring.api.os.FileOps;
import io.mooring.base.FileStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A read-only view of a log directory. Opening a log can delete files and overwrite a torn tail
 * with zeros. This store emulates those two changes in memory, so that readers see the log as a
 * starting member would, and rejects all other changes. Its methods block.
 */
public final class ReadOnlyFileStore implements FileStore {

  private final Path directory;
  private final Set<String> deleted = ConcurrentHashMap.newKeySet();

  /** For each file name, the offset from which the file reads as zeros. */
  private final Map<String, Long> zeroedFrom = new ConcurrentHashMap<>();

  /** Creates a view of an existing directory. */
  public ReadOnlyFileStore(Path directory) {
    this.directory = directory;
  }

  @Override
  public List<String> list() throws IOException {
    return FileOps.names(directory).stream().filter(name -> !deleted.contains(name)).toList();
  }

  @Override
  public File open(String name) throws IOException {
    return new ReadOnlyFile(
        name, FileChannel.open(directory.resolve(name), StandardOpenOption.READ));
  }

  @Override
  public File create(String name) throws IOException {
    throw readOnlyError(name);
  }

  @Override
  public void rename(String from, String to) throws IOException {
    throw readOnlyError(from);
  }

  @Override
  public void replace(String from, String to) throws IOException {
    throw readOnlyError(from);
  }

  @Override
  public void delete(String name) {
    deleted.add(name);
  }

  /** Returns 0, which keeps the log from preallocating segments. */
  @Override
  public long freeBytes() {
    return 0;
  }

  @Override
  public void syncDirectory() {}

  @Override
  public String toString() {
    return directory.toString();
  }

  private IOException readOnlyError(String name) {
    return new IOException(
        directory.resolve(name) + " cannot be modified: the Raft log is open read-only");
  }

  private final class ReadOnlyFile implements File {
    private final String name;
    private final FileChannel channel;

    ReadOnlyFile(String name, FileChannel channel) {
      this.name = name;
      this.channel = channel;
    }

    @Override
    public long size() throws IOException {
      return channel.size();
    }

    @Override
    public int read(ByteBuffer to, long position) throws IOException {
      int start = to.position();
      int read = channel.read(to, position);
      long zeroedOffset = zeroedFrom.getOrDefault(name, Long.MAX_VALUE);
      for (long i = Math.max(0, zeroedOffset - position); i < read; i++) {
        to.put(start + (int) i, (byte) 0);
      }
      return read;
    }

    @Override
    public int write(ByteBuffer from, long position) throws IOException {
      int bytes = from.remaining();
      while (from.hasRemaining()) {
        if (from.get() != 0) {
          throw readOnlyError(name);
        }
      }
      zeroedFrom.merge(name, position, Math::min);
      return bytes;
    }

    @Override
    public void sync() {}

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }
}
