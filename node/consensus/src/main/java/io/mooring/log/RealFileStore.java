package io.mooring.log;

import io.mooring.api.os.FileModes;
import io.mooring.api.os.FileOps;
import io.mooring.base.FileStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Set;

/**
 * A directory on disk whose files have mode 0600 (S17). A new directory is created with mode 0700.
 * An existing one keeps its mode, because it may be shared. Its methods block.
 */
public final class RealFileStore implements FileStore {

  private final Path directory;
  private final boolean fsyncEnabled;

  /** Opens a directory, creating it and its parents if necessary. */
  public RealFileStore(Path directory) throws IOException {
    this(directory, true);
  }

  /**
   * Opens a directory, creating it and its parents if necessary.
   *
   * @param fsyncEnabled false to skip fsync, which is fast and survives a process crash, but not a
   *     machine crash
   */
  public RealFileStore(Path directory, boolean fsyncEnabled) throws IOException {
    this.directory = directory;
    this.fsyncEnabled = fsyncEnabled;
    // createDirectories can fail on a symbolic link to a directory.
    if (!Files.isDirectory(directory)) {
      Files.createDirectories(directory, FileModes.privateDirectory());
    }
  }

  @Override
  public List<String> list() throws IOException {
    return FileOps.names(directory);
  }

  @Override
  public File open(String name) throws IOException {
    Path path = directory.resolve(name);
    FileModes.makePrivate(path);
    return new RealFile(
        FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE), fsyncEnabled);
  }

  @Override
  public File create(String name) throws IOException {
    return new RealFile(
        FileChannel.open(
            directory.resolve(name),
            Set.of(
                StandardOpenOption.READ, StandardOpenOption.WRITE, StandardOpenOption.CREATE_NEW),
            FileModes.privateFile()),
        fsyncEnabled);
  }

  @Override
  public void rename(String from, String to) throws IOException {
    Files.move(directory.resolve(from), directory.resolve(to));
  }

  @Override
  public void replace(String from, String to) throws IOException {
    FileOps.rename(directory.resolve(from), directory.resolve(to));
  }

  @Override
  public void delete(String name) throws IOException {
    FileOps.delete(directory.resolve(name));
  }

  @Override
  public long freeBytes() {
    java.io.File disk = directory.toFile();
    return disk.getTotalSpace() == 0 ? Long.MAX_VALUE : disk.getUsableSpace();
  }

  @Override
  public void syncDirectory() throws IOException {
    if (fsyncEnabled) {
      FileOps.syncDirectory(directory);
    }
  }

  @Override
  public String toString() {
    return directory.toString();
  }

  private record RealFile(FileChannel channel, boolean fsyncEnabled) implements File {

    @Override
    public long size() throws IOException {
      return channel.size();
    }

    @Override
    public int read(ByteBuffer to, long position) throws IOException {
      return channel.read(to, position);
    }

    @Override
    public int write(ByteBuffer from, long position) throws IOException {
      return channel.write(from, position);
    }

    @Override
    public void sync() throws IOException {
      // fdatasync: flushes the data and any size change, but not the file's timestamps.
      if (fsyncEnabled) {
        channel.force(false);
      }
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }
}
