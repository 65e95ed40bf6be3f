package io.mooring.tidy;

import io.mooring.testing.Sources;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;

/** Lists the files of the project, with or without a Git repository. */
final class ProjectFiles {

  private ProjectFiles() {}

  /** Leaves out what builds and tests write, which may change meanwhile. */
  static List<Path> list() throws IOException {
    List<Path> files = new ArrayList<>();
    Files.walkFileTree(
        Sources.root(),
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
            boolean written =
                Sources.name(directory)
                    .matches("\\.(?!ci$|github$).*|(?!.*/src/)(.*/)?target|.*\\.(mooring|cluster)");
            return written ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            files.add(file);
            return FileVisitResult.CONTINUE;
          }
        });
    return files;
  }
}
