package io.mooring.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.os.FileOps;
import io.mooring.cli.Terminal;
import io.mooring.damage.Corruption;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.datadir.FormatFile;
import io.mooring.member.datadir.MemberFolder;
import io.mooring.testing.TestNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("gate")
class VerifyCommandTest {

  private static final String VALUE = "find-this-value";

  @TempDir private Path directory;
  private final Terminal terminal = new Terminal();

  @ParameterizedTest
  @CsvSource({"engine-1, a record in, STORE", "log, .seg is corrupted, LOG"})
  void findsDamageAndRemovesOnlyTheMarkOfAStore(String folder, String finding, Corruption.Kind kind)
      throws IOException {
    try (TestNode node = TestNode.start(directory, "lmdb")) {
      terminal.output("put key " + VALUE, "--endpoints=127.0.0.1:" + node.clientPort());
      assertThatThrownBy(this::verify).hasMessageContaining("in use");
    }
    assertThat(verify()).contains("are intact up to revision 2");

    String damaged = VALUE.replace('f', 'g');
    replace(folder, VALUE, damaged);
    assertThatThrownBy(this::verify).hasMessageContaining(finding);

    replace(folder, damaged, VALUE);
    FormatFile format = Objects.requireNonNull(MemberFolder.format(directory));
    assertThat(format.corruptionMarker()).isNull();
    try (DataDirectory opened = DataDirectory.open(directory, format)) {
      opened.markCorrupt(new Corruption(kind, finding), 1);
    }
    assertThatThrownBy(() -> TestNode.start(directory, "lmdb"))
        .hasMessageContaining("marked as corrupted");
    if (folder.equals("log")) {
      assertThatThrownBy(this::verify)
          .hasMessageContaining("its files passed verification, but it remains marked");
      terminal.output("recover --confirm default --data-dir " + directory);
    } else {
      assertThat(verify()).contains("Cleared the corruption marker.");
    }
    TestNode.start(directory, "lmdb").close();
  }

  /** A kill right after the first start may leave so little. */
  @ParameterizedTest
  @MethodSource("io.mooring.testing.TestNode#engines")
  void aStoreWithoutFilesIsSoundIfTheLogIsWhole(String engine) throws IOException {
    try (TestNode node = TestNode.start(directory, engine)) {
      terminal.output("put key " + VALUE, "--endpoints=127.0.0.1:" + node.clientPort());
    }
    Path store = directory.resolve("member/engine-1");
    FileOps.deleteTree(store);
    Files.createDirectory(store);

    assertThat(verify()).contains("are intact up to revision 2");
    assertThat(store).isEmptyDirectory();
  }

  private void replace(String folder, String text, String by) throws IOException {
    try (Stream<Path> files = Files.list(directory.resolve("member").resolve(folder))) {
      for (Path file : files.toList()) {
        String content = Files.readString(file, StandardCharsets.ISO_8859_1);
        Files.writeString(file, content.replace(text, by), StandardCharsets.ISO_8859_1);
      }
    }
  }

  @Test
  void aDirectoryWithoutAMemberIsRefusedAndLeftAlone() {
    assertThatThrownBy(this::verify).hasMessageContaining("nothing to verify");
    assertThat(directory).isEmptyDirectory();
  }

  private String verify() {
    return terminal.output("verify --data-dir " + directory);
  }
}
