package io.mooring.member.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mooring.api.os.CurrentProcess;
import io.mooring.api.os.FileModes;
import io.mooring.testing.TestNode;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@Tag("gate")
@EnabledOnOs(OS.LINUX)
class FileOwnershipTest {
  private static final int OWNER = 4242;

  @TempDir Path data;

  @BeforeEach
  void giveTheDirectoryAway() throws IOException {
    assumeTrue(CurrentProcess.userId() == FileModes.ROOT, "only root can give a file away");
    Files.setAttribute(data, "unix:uid", OWNER);
  }

  @Test
  void aMemberThatRootHasRunReturnsToItsOwner() throws IOException {
    TestNode.start(data, "rocksdb").close();
    assertThat(FileModes.ownerId(data.resolve("member"))).as("root's own member").isZero();
    FileOwnership.restore(data, null);

    TestNode.start(data, "rocksdb").close();
    try (Stream<Path> files = Files.walk(data)) {
      assertThat(files.toList())
          .allSatisfy(file -> assertThat(FileModes.ownerId(file)).isEqualTo(OWNER));
    }
  }

  @Test
  void otherFilesAndTheTargetsOfLinksStayRoots(@TempDir Path elsewhere) throws IOException {
    Path secret = Files.createFile(elsewhere.resolve("secret"));
    Path beside = Files.createFile(data.resolve("notes"));
    Path member = Files.createDirectory(data.resolve("member"));
    Files.createSymbolicLink(member.resolve("log"), elsewhere);
    Files.createSymbolicLink(data.resolve("FORMAT"), secret);

    FileOwnership.restore(data, null);
    assertThat(FileModes.ownerId(member)).isEqualTo(OWNER);
    assertThat(Stream.of(secret, elsewhere, beside))
        .allSatisfy(file -> assertThat(FileModes.ownerId(file)).isZero());
  }

  @Test
  void aRefusalNamesTheOwner() {
    var denied = new AccessDeniedException(data.resolve("member/FORMAT").toString());
    assertThat(DataDirectory.error(data, denied)).hasMessageContaining(data + " belongs to ");
  }
}
