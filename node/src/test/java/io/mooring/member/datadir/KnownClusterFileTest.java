package io.mooring.member.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.internalpb.KnownCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KnownClusterFileTest {

  @Test
  void itKeepsUsableUrlsAndNamesDamage(@TempDir Path root) throws IOException {
    Path file = Files.createDirectory(root.resolve("member")).resolve("MET-CLUSTER");
    assertThat(KnownClusterFile.MET.read(root).getClusterId()).isZero();

    KnownCluster known =
        KnownCluster.newBuilder().setClusterId(-2).addPeerUrls("http://d:2380").build();
    KnownClusterFile.MET.write(
        root, known.toBuilder().addPeerUrls("two\nlines").build(), Syncs.OFF);
    assertThat(file).hasContent("cluster=fffffffffffffffe\npeer-url=http://d:2380\n");
    assertThat(KnownClusterFile.MET.read(root)).isEqualTo(known);

    Files.write(file, new byte[] {(byte) 0xff, 0});
    assertThatThrownBy(() -> KnownClusterFile.MET.read(root))
        .hasMessageContaining("member/MET-CLUSTER is corrupted");
  }
}
