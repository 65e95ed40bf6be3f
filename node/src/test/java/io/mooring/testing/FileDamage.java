package io.mooring.testing;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Damages one file of a directory as a failing disk does, chosen by a seed. It writes in place, so
 * a running member sees the damage, too. It aims at blocks with content, never at preallocated
 * space, and leaves out files that hold no data, such as locks and RocksDB's text log.
 */
public final class FileDamage {

  private static final int BLOCK_BYTES = 4096;

  /** The structure of a page or a file is at its start, which a uniform choice would rarely hit. */
  private static final int HEAD_BYTES = 160;

  private static final Pattern WITHOUT_DATA =
      Pattern.compile("LOG.*|LOCK|lock\\.mdb|OPTIONS-.*|IDENTITY|lib.*");

  /** What happens to the file. */
  public enum Kind {
    FLIPPED_BIT,
    ZEROED_BLOCK,
    /** A write that the disk has acknowledged and lost. */
    STALE_BLOCK,
    CUT_FILE,
    MISSING_FILE
  }

  /** A block, of which all bytes after {@code usedBytes} are zero. */
  private record Block(Path file, long offset, int usedBytes) {}

  private final Path directory;
  private final @Nullable Path older;
  private final SplittableRandom random;

  /**
   * Prepares damage to the files in and below a directory.
   *
   * @param older an earlier {@link #copy} of it, for stale blocks; what it lacks was zero
   */
  public FileDamage(Path directory, @Nullable Path older, long seed) {
    this.directory = directory;
    this.older = older;
    this.random = new SplittableRandom(seed);
  }

  /** Copies a directory with all that is below it. */
  public static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> all = Files.walk(from)) {
      for (Path path : all.toList()) {
        Files.copy(path, to.resolve(from.relativize(path)), StandardCopyOption.COPY_ATTRIBUTES);
      }
    }
  }

  /** Does damage of any kind, and describes it. Kinds with more variety are more frequent. */
  public String inflict() throws IOException {
    return inflict(
        switch (random.nextInt(10)) {
          case 0 -> Kind.MISSING_FILE;
          case 1 -> Kind.CUT_FILE;
          case 2, 3 -> Kind.ZEROED_BLOCK;
          case 4, 5 -> Kind.STALE_BLOCK;
          default -> Kind.FLIPPED_BIT;
        });
  }

  /**
   * Does damage of one kind, and describes it; "nothing" if no block has content, or has changed.
   */
  public String inflict(Kind kind) throws IOException {
    List<List<Block>> files = candidates(kind == Kind.STALE_BLOCK);
    if (files.isEmpty()) {
      return "nothing";
    }
    // Half of the time each file has the same chance, so that small ones are hit as well.
    Block block =
        any(random.nextBoolean() ? any(files) : files.stream().flatMap(List::stream).toList());
    int span = random.nextBoolean() ? block.usedBytes : Math.min(HEAD_BYTES, block.usedBytes);
    int at = random.nextInt(span);
    byte[] content = read(block.file, block.offset);
    try (RandomAccessFile file = new RandomAccessFile(block.file.toFile(), "rw")) {
      file.seek(block.offset);
      switch (kind) {
        case FLIPPED_BIT -> {
          file.seek(block.offset + at);
          file.write(content[at] ^ (1 << random.nextInt(Byte.SIZE)));
        }
        case ZEROED_BLOCK -> file.write(new byte[block.usedBytes]);
        case STALE_BLOCK ->
            file.write(
                former(block.file, block.offset),
                0,
                (int) Math.min(BLOCK_BYTES, file.length() - block.offset));
        case CUT_FILE -> file.setLength(block.offset + at);
        case MISSING_FILE -> Files.delete(block.file);
      }
    }
    return "%s in %s at %s".formatted(kind, directory.relativize(block.file), block.offset + at);
  }

  /** The blocks with content, by file. */
  private List<List<Block>> candidates(boolean changedOnly) throws IOException {
    List<Path> paths;
    try (Stream<Path> all = Files.walk(directory)) {
      paths =
          all.filter(Files::isRegularFile)
              .filter(path -> !WITHOUT_DATA.matcher(path.getFileName().toString()).matches())
              .sorted()
              .toList();
    }
    List<List<Block>> files = new ArrayList<>();
    for (Path path : paths) {
      List<Block> blocks = new ArrayList<>();
      long length = path.toFile().length();
      for (long offset = 0; offset < length; offset += BLOCK_BYTES) {
        byte[] content = read(path, offset);
        int usedBytes = usedBytes(content);
        if (usedBytes > 0 && !(changedOnly && Arrays.equals(content, former(path, offset)))) {
          blocks.add(new Block(path, offset, usedBytes));
        }
      }
      if (!blocks.isEmpty()) {
        files.add(blocks);
      }
    }
    return files;
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private byte[] former(Path file, long offset) throws IOException {
    return older == null
        ? new byte[BLOCK_BYTES]
        : read(older.resolve(directory.relativize(file)), offset);
  }

  /** Reads a block; what does not exist is zero. */
  private static byte[] read(Path file, long offset) throws IOException {
    ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
    try (FileChannel channel = FileChannel.open(file)) {
      channel.read(block, offset);
      return block.array();
    } catch (NoSuchFileException absent) {
      return block.array();
    }
  }

  private static int usedBytes(byte[] block) {
    int used = block.length;
    while (used > 0 && block[used - 1] == 0) {
      used--;
    }
    return used;
  }
}
