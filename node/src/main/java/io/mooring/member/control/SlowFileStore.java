package io.mooring.member.control;

import io.mooring.base.FileStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/** A Raft log file store that can delay each fsync. Thread-safe. */
final class SlowFileStore implements FileStore {

  private final FileStore real;
  private final Runnable delay;

  /**
   * Wraps a file store.
   *
   * @param delay a blocking task that runs before each file sync
   */
  SlowFileStore(FileStore real, Runnable delay) {
    this.real = real;
    this.delay = delay;
  }

  @Override
  public File open(String name) throws IOException {
    return new SlowFile(real.open(name), delay);
  }

  @Override
  public File create(String name) throws IOException {
    return new SlowFile(real.create(name), delay);
  }

  @Override
  public List<String> list() throws IOException {
    return real.list();
  }

  @Override
  public void rename(String from, String to) throws IOException {
    real.rename(from, to);
  }

  @Override
  public void replace(String from, String to) throws IOException {
    real.replace(from, to);
  }

  @Override
  public void delete(String name) throws IOException {
    real.delete(name);
  }

  @Override
  public long freeBytes() {
    return real.freeBytes();
  }

  @Override
  public void syncDirectory() throws IOException {
    real.syncDirectory();
  }

  @Override
  public String toString() {
    return real.toString();
  }

  private record SlowFile(File real, Runnable delay) implements File {
    @Override
    public void sync() throws IOException {
      delay.run();
      real.sync();
    }

    @Override
    public long size() throws IOException {
      return real.size();
    }

    @Override
    public int read(ByteBuffer to, long position) throws IOException {
      return real.read(to, position);
    }

    @Override
    public int write(ByteBuffer from, long position) throws IOException {
      return real.write(from, position);
    }

    @Override
    public void close() throws IOException {
      real.close();
    }
  }
}
