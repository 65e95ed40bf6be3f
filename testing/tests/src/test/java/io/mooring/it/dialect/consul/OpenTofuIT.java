package io.mooring.it.dialect.consul;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.it.ServerProcess;
import io.mooring.testing.JsonClient;
import io.mooring.testing.Tools;
import io.mooring.testkit.MooringCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** OpenTofu keeps and locks its state in Mooring. Its only resource needs no provider. */
@Tag("gate")
class OpenTofuIT {

  private static final long LIMIT_SECONDS = 180;

  /** An empty file that takes the place of the user's own settings. */
  private static final String SETTINGS = "tofurc";

  /** A line of padding adds 2 kB to the state. */
  @SuppressWarnings("InlineFormatString") // a long template
  private static final String MODULE =
      """
      terraform {
        backend "consul" {
          address = "%s"
          path    = "tofu/state"
        }
      }
      variable "word" {}
      variable "lines" { default = 0 }
      resource "terraform_data" "word" { input = var.word }
      resource "terraform_data" "padding" {
        input = sensitive(join("", [for i in range(var.lines) : format("%%01000d", i)]))
      }
      output "word" { value = terraform_data.word.output }
      """;

  private final Path program = Tools.needFromCondaForge("tofu", "opentofu");

  @TempDir Path temp;

  @Test
  void itSavesAndLocksItsState() throws IOException {
    try (MooringCluster mooring = MooringCluster.builder().consul().start()) {
      JsonClient consul = new JsonClient(mooring.member(0).consulUrl().resolve("/v1/"));
      Files.writeString(temp.resolve("main.tf"), MODULE.formatted(consul.url().getAuthority()));
      Files.createFile(temp.resolve(SETTINGS));
      run(0, "init");
      run(0, "apply", "-auto-approve", "-var=word=anchor");
      assertThat(consul.get("kv/tofu/state?raw").body()).contains("anchor");

      try (ServerProcess holder = start("apply", "-var=word=rope")) {
        holder.awaitOutput("Enter a value"); // it has the lock while it waits for approval
        assertThat(run(1, "plan", "-var=word=buoy")).contains("Error acquiring the state lock");
        holder.sigterm();
        holder.awaitEnd(LIMIT_SECONDS);
      }

      // It splits a state that is too large for one value, and joins it when it is small again.
      run(0, "apply", "-auto-approve", "-var=word=buoy", "-var=lines=400");
      assertThat(consul.get("kv/tofu/state?raw").body()).contains("chunks");
      assertThat(run(0, "output", "-raw", "word")).isEqualTo("buoy");
      run(0, "apply", "-auto-approve", "-var=word=pier");
      assertThat(consul.get("kv/tofu/state?raw").body()).contains("pier");
      assertThat(consul.get("kv/?keys").body()).isEqualTo("[\"tofu/state\"]");
    }
  }

  /** Runs a command to its end, and returns its output. */
  private String run(int exitCode, String command, String... arguments) {
    try (ServerProcess tofu = start(command, arguments)) {
      assertThat(tofu.awaitEnd(LIMIT_SECONDS)).as(tofu::output).isEqualTo(exitCode);
      return tofu.output();
    }
  }

  private ServerProcess start(String command, String... arguments) {
    List<String> words =
        new ArrayList<>(List.of(program.toString(), "-chdir=" + temp, command, "-no-color"));
    words.addAll(List.of(arguments));
    String directory = temp.toString();
    Map<String, String> environment =
        Map.ofEntries(
            Map.entry("HOME", directory),
            Map.entry("TMPDIR", directory),
            Map.entry("TF_CLI_CONFIG_FILE", temp.resolve(SETTINGS).toString()),
            Map.entry("CHECKPOINT_DISABLE", "1"));
    return ServerProcess.run(words, environment, 0);
  }
}
