package io.mooring.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.Sources;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MemberLogsTest {

  @Test
  void theOutputOfAClosedProcessIsKept(@TempDir Path kept) throws IOException {
    List<String> command = List.of(ServerProcess.jvm().get(0), "--last-words");
    try (ServerProcess process = ServerProcess.run(command, Map.of(), 0)) {
      process.awaitEnd();
    }
    MemberLogs.saveTo(kept);
    assertThat(kept).isDirectoryContaining(file -> Sources.read(file).contains("--last-words"));
  }
}
