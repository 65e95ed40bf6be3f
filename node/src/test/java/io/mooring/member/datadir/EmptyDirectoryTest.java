package io.mooring.member.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.internalpb.DirectoryIds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EmptyDirectoryTest {

  @TempDir Path root;

  private long id() {
    try (EmptyDirectory directory = EmptyDirectory.open(root, null, Syncs.OFF)) {
      return directory.id();
    }
  }

  @Test
  void theIdOutlastsARestartButNotTheDataThatItStoodFor() throws IOException {
    long id = id();
    assertThat(id()).isEqualTo(id);
    DirectoryIds served = DirectoryIds.newBuilder().setOwn(id).putServed(-1, id).build();
    new DirectoryFile(served, true).write(root, Syncs.OFF);
    assertThat(DirectoryFile.read(root)).isEqualTo(new DirectoryFile(served, true));
    assertThat(id()).isNotEqualTo(id);
  }

  @Test
  void aDamagedIdIsRefused() throws IOException {
    String hex = Long.toHexString(id());
    Path file = DataFile.DIRECTORIES.in(root);
    Files.writeString(file, Files.readString(file).replace(hex, "2"));
    assertThatThrownBy(this::id).hasMessageContaining("member/DIRECTORIES is corrupted");
  }
}
