package io.mooring.it.faults;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The ways in which a disk damages a file at rest. */
enum FileDamage {
  FLIPPED_BIT,
  ZEROED_PAGE,
  CUT;

  private static final int PAGE_BYTES = 4096;

  /**
   * Damages the file of a directory that holds the most data, at a random byte that is not zero.
   *
   * @return the damaged file
   */
  Path applyIn(Path directory, Random random) throws IOException {
    Path file;
    try (Stream<Path> files = Files.list(directory)) {
      file =
          files
              .filter(each -> each.toString().matches(".*\\.(seg|mdb|sst|snapshot)"))
              .max(Comparator.comparingLong(each -> dataOffsets(read(each)).count()))
              .orElseThrow();
    }
    byte[] bytes = read(file);
    int at =
        dataOffsets(bytes)
            .skip(random.nextLong(dataOffsets(bytes).count()))
            .findFirst()
            .orElseThrow();
    int page = at - at % PAGE_BYTES;
    switch (this) {
      case FLIPPED_BIT -> bytes[at] = (byte) (bytes[at] ^ (1 << random.nextInt(Byte.SIZE)));
      case ZEROED_PAGE ->
          Arrays.fill(bytes, page, Math.min(bytes.length, page + PAGE_BYTES), (byte) 0);
      case CUT -> bytes = Arrays.copyOf(bytes, at);
    }
    return Files.write(file, bytes);
  }

  private static IntStream dataOffsets(byte[] bytes) {
    return IntStream.range(0, bytes.length).filter(at -> bytes[at] != 0);
  }

  private static byte[] read(Path file) {
    try {
      return Files.readAllBytes(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
