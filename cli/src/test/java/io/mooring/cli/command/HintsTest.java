package io.mooring.cli.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class HintsTest {

  @Test
  void aShellReadsASuggestedCommandBackAsItWasMeant() throws Exception {
    assumeTrue(Files.isExecutable(Path.of("/bin/bash")), "needs bash");
    String[] words = {"a/b:1", "", "it's", "a b", "$HOME", "*", "~", "\"", "a\nb\u001b", "-ü"};
    String line = Hints.command("get", words);
    assertThat(line).hasLineCount(1).startsWith("mooring get -- a/b:1 ");

    Process bash = new ProcessBuilder("/bin/bash").start();
    try (OutputStream script = bash.getOutputStream()) {
      script.write(("mooring() { shift 2; printf '%s|' \"$@\"; }; " + line).getBytes(UTF_8));
    }
    assertThat(new String(bash.getInputStream().readAllBytes(), UTF_8))
        .isEqualTo(String.join("|", words) + "|");
  }
}
