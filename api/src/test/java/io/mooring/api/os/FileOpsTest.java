package io.mooring.api.os;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileOpsTest {

  private final AtomicInteger attempts = new AtomicInteger();

  private FileOps.Operation failing(int times, IOException failure) {
    return () -> {
      if (attempts.incrementAndGet() <= times) {
        throw failure;
      }
    };
  }

  @Test
  void aFileThatIsInUseForAMomentIsTriedAgain() throws IOException {
    FileOps.retry(5, failing(2, new AccessDeniedException("file")));
    assertThat(attempts).hasValue(3);
  }

  @Test
  void aLastingRefusalIsReported() {
    IOException refusal = new AccessDeniedException("file");
    assertThatThrownBy(() -> FileOps.retry(2, failing(9, refusal))).isSameAs(refusal);
    assertThat(attempts).hasValue(3);
  }

  @Test
  void aMissingFileIsReportedAtOnce() {
    IOException missing = new NoSuchFileException("file");
    assertThatThrownBy(() -> FileOps.retry(5, failing(1, missing))).isSameAs(missing);
  }

  @Test
  void aLockIsReleasedBetweenTheContentAndTheDirectory(@TempDir Path temp) throws IOException {
    Path tree = temp.resolve("tree");
    Files.createFile(Files.createDirectories(tree.resolve("a/b")).resolve("file"));

    FileOps.deleteTree(
        tree,
        () -> {
          assertThat(tree).isEmptyDirectory();
          attempts.incrementAndGet();
        });

    assertThat(attempts).hasValue(1);
    assertThat(tree).doesNotExist();
  }
}
