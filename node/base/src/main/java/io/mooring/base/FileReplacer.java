package io.mooring.base;

import java.io.IOException;
import java.nio.file.Path;

/** Atomically replaces the content of a file in the data directory. Blocks. */
@FunctionalInterface
public interface FileReplacer {
  void replace(Path file, byte[] content) throws IOException;
}
