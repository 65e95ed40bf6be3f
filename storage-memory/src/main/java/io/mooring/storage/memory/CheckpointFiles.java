package io.mooring.storage.memory;

import io.mooring.api.os.FileOps;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineException.Kind;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.FileCheck;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.transfer.TransferReader;
import io.mooring.api.storage.transfer.TransferSource;
import io.mooring.api.storage.transfer.TransferWriter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;

/**
 * Manages the checkpoint files in a directory. Each file is in the {@link TransferWriter} format,
 * and is named after its applied index in hexadecimal.
 *
 * <pre>
 *   00000000000f4240.snapshot    complete, verified, durable
 *   00000000000f4240.tmp         being written or deleted; ignored, and removed at startup
 * </pre>
 *
 * <p>A file gets its final name only after it has been synced and successfully read back. The two
 * newest files are kept, so that if the newest is corrupt, the member replays more of the Raft log
 * instead of losing the store.
 */
final class CheckpointFiles {

  private static final String SUFFIX = ".snapshot";
  private static final String TEMPORARY_SUFFIX = ".tmp";
  private static final Pattern NAME = Pattern.compile("[0-9a-f]{16}\\.snapshot");
  private static final int RETAINED_FILES = 2;
  private static final int CHUNK_BYTES = 256 << 10;

  /**
   * How much a file may grow or shrink between syncs. Every put waits for a sync of the Raft log,
   * which is on the same disk. Without this limit, those syncs would queue behind a write or
   * discard of the whole store.
   */
  static final int BYTES_PER_SYNC = 4 << 20;

  /** A chunk contains at least one record, and no record is larger than the largest request. */
  private static final long MAX_CHUNK_BYTES = 1L << 30;

  private final Path directory;
  private final CheckpointDisk disk;
  private volatile long bytesOnDisk;
  private volatile long unfinishedBytes;

  CheckpointFiles(Path directory, CheckpointDisk disk) {
    this.directory = directory;
    this.disk = disk;
  }

  Path directory() {
    return directory;
  }

  long bytesOnDisk() {
    return bytesOnDisk;
  }

  /** Returns the number of bytes written so far to the file in progress. */
  long unfinishedBytes() {
    return unfinishedBytes;
  }

  /** Deletes the files left by interrupted writes and deletions. */
  void removeTemporaries() throws IOException {
    try (DirectoryStream<Path> files =
        Files.newDirectoryStream(directory, "*" + TEMPORARY_SUFFIX)) {
      for (Path file : files) {
        FileOps.delete(file);
      }
    }
  }

  /** Returns the complete checkpoint files, newest first. */
  List<Path> list() throws IOException {
    List<Path> found = new ArrayList<>();
    long bytes = 0;
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*" + SUFFIX)) {
      for (Path file : files) {
        if (NAME.matcher(file.getFileName().toString()).matches()) {
          found.add(file);
          bytes += Files.size(file);
        }
      }
    }
    bytesOnDisk = bytes;
    found.sort(Comparator.comparing((Path file) -> file.getFileName().toString()).reversed());
    return found;
  }

  /** Writes an engine snapshot to a checkpoint file, which is durable when this method returns. */
  void write(Snapshot snapshot) throws IOException {
    String index = HexFormat.of().toHexDigits(snapshot.state().appliedIndex());
    Path temporary = directory.resolve(index + TEMPORARY_SUFFIX);
    Path complete = directory.resolve(index + SUFFIX);
    try (FileChannel channel = disk.create(temporary)) {
      TransferWriter writer = TransferWriter.ofFile(snapshot, CHUNK_BYTES);
      long syncedBytes = 0;
      for (byte[] chunk = writer.nextChunk(); chunk != null; chunk = writer.nextChunk()) {
        disk.write(channel, ByteBuffer.wrap(chunk));
        unfinishedBytes = channel.position();
        if (unfinishedBytes - syncedBytes >= BYTES_PER_SYNC) {
          disk.force(channel);
          syncedBytes = unfinishedBytes;
        }
      }
      disk.force(channel);
      try (TransferReader verifier = TransferReader.verifying()) {
        channel.position(0);
        EngineState readBack = read(channel, temporary, verifier, chunk -> {});
        if (!readBack.equals(writer.state().withLogicalBytes(0))) {
          throw new IOException(
              temporary + " was read back with a different state than was written");
        }
      }
    }
    disk.rename(temporary, complete);
    disk.forceDirectory(directory);
    prune();
    unfinishedBytes = 0;
  }

  /**
   * Reads a whole file.
   *
   * @return the state that the file contains
   * @throws EngineException if the file is corrupt; the message names the file
   */
  static EngineState read(Path file, TransferReader reader) throws IOException {
    return read(file, reader, chunk -> {});
  }

  /** Reads a whole file, and also passes each chunk that the reader accepts to {@code receiver}. */
  static EngineState read(Path file, TransferReader reader, TransferSource.Receiver receiver)
      throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      return read(channel, file, reader, receiver);
    }
  }

  private static EngineState read(
      FileChannel channel, Path file, TransferReader reader, TransferSource.Receiver receiver)
      throws IOException {
    try {
      while (channel.position() < channel.size()) {
        byte[] chunk = readChunk(channel);
        reader.accept(chunk);
        receiver.accept(chunk);
      }
      return reader.finish();
    } catch (EngineException e) {
      throw withFileName(file, e);
    }
  }

  /**
   * Starts a check of the file for an applied index, which verifies one chunk per step.
   *
   * @param superseded whether a newer file is durable or being written, in which case this one may
   *     be deleted
   */
  FileCheck check(long appliedIndex, BooleanSupplier superseded) {
    Path file = directory.resolve(HexFormat.of().toHexDigits(appliedIndex) + SUFFIX);
    return new FileCheck() {
      private final TransferReader verifier = TransferReader.verifying();
      private long position;

      @Override
      public boolean step() {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
          verifier.accept(readChunk(channel.position(position)));
          position = channel.position();
          return !verifier.complete();
        } catch (IOException | EngineException e) {
          if (superseded.getAsBoolean()) {
            return false; // the newer file is read back after it is written
          }
          throw withFileName(file, e);
        }
      }
    };
  }

  private static EngineException withFileName(Path file, Exception cause) {
    if (cause instanceof NoSuchFileException) {
      return new EngineException(Kind.CORRUPT, file + " is missing", cause);
    }
    Kind kind = cause instanceof EngineException fault ? fault.kind() : Kind.IO;
    return new EngineException(kind, file + ": " + cause.getMessage(), cause);
  }

  private static byte[] readChunk(FileChannel channel) throws IOException {
    boolean first = channel.position() == 0;
    long remainingBytes = channel.size() - channel.position();
    ByteBuffer lengthPrefix = ByteBuffer.allocate(Integer.BYTES);
    readFully(channel, lengthPrefix);
    long length = TransferReader.chunkBytes(first, lengthPrefix.getInt(0));
    if (length > remainingBytes || length > MAX_CHUNK_BYTES) {
      throw new EngineException(
          Kind.CORRUPT,
          "a chunk announces " + length + " bytes but only " + remainingBytes + " are left",
          null);
    }
    ByteBuffer whole = ByteBuffer.allocate((int) length).putInt(lengthPrefix.getInt(0));
    readFully(channel, whole);
    return whole.array();
  }

  private static void readFully(FileChannel channel, ByteBuffer into) throws IOException {
    while (into.hasRemaining()) {
      if (channel.read(into) < 0) {
        throw new EngineException(Kind.CORRUPT, "the file ends inside a chunk", null);
      }
    }
  }

  private void prune() throws IOException {
    List<Path> files = list();
    for (Path old : files.subList(Math.min(RETAINED_FILES, files.size()), files.size())) {
      deleteInSteps(old);
    }
    list();
  }

  private void deleteInSteps(Path file) throws IOException {
    if (Files.size(file) <= BYTES_PER_SYNC || !mayTruncate(file)) {
      FileOps.delete(file);
      return;
    }
    // Rename first, so that a crash cannot leave a truncated file under the name of a complete one.
    Path temporary =
        directory.resolve(file.getFileName().toString().replace(SUFFIX, TEMPORARY_SUFFIX));
    disk.rename(file, temporary);
    disk.forceDirectory(directory);
    try (FileChannel channel = FileChannel.open(temporary, StandardOpenOption.WRITE)) {
      while (channel.size() > BYTES_PER_SYNC) {
        channel.truncate(channel.size() - BYTES_PER_SYNC);
        disk.force(channel);
      }
    }
    FileOps.delete(temporary);
  }

  /**
   * Whether a file is writable and known to have no other links to it, such as those from a
   * hard-linked copy of the directory.
   */
  private static boolean mayTruncate(Path file) throws IOException {
    return Files.isWritable(file) && !Files.isSymbolicLink(file) && FileOps.hasSingleHardLink(file);
  }
}
