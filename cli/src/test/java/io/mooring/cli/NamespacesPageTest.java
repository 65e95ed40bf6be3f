package io.mooring.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.testing.Sources;
import io.mooring.testing.TestNode;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of docs/guides/namespaces.md, and compares their output apart from numbers. */
@Tag("gate")
class NamespacesPageTest {

  private static final Pattern EXAMPLE =
      Pattern.compile("(?m)^ {4}(?:\\$ )?mooring (.+?)(?: < \\S+)?\n((?: {4}(?!mooring ).+\n)*)");

  @Test
  void theCommandsSetUpATeam(@TempDir Path data) {
    try (TestNode member = TestNode.start(data, "memory", "--bcrypt-cost=4")) {
      Terminal root = terminal(member, "root");
      root.output("user add root:pw");
      root.output("user grant-role root root");
      root.output("auth enable");
      root.output("put -n shop /config/pay/application.yml", "x".repeat(1_000));
      root.output("put -n shop /services/orders/1 {} --ttl 1h");
      String page = Sources.read(Sources.root().resolve("docs/guides/namespaces.md"));
      List<MatchResult> examples = EXAMPLE.matcher(page).results().toList();
      assertThat(examples).hasSizeGreaterThan(8);
      for (MatchResult example : examples) {
        String command = example.group(1);
        if (command.startsWith("namespace delete")) {
          checkTeam(member);
        }
        root.typing("pw", "pw").input("shop\n".getBytes(UTF_8));
        assertThat(shape(root.output(command))).as(command).contains(shape(example.group(2)));
        if (example.group(2).isEmpty()) {
          assertThat(root.typing("pw", "pw").output(command)).as("rerun of " + command).isEmpty();
        }
      }
      assertThat(root.output("quota")).doesNotContain("shop");
    }
  }

  private static void checkTeam(TestNode member) {
    Terminal pay = terminal(member, "pay");
    pay.output("put -n shop /services/pay/1 {}");
    assertThat(pay.output("quota")).contains("namespace shop").doesNotContain("/registry/");
    assertThatThrownBy(() -> pay.run("del -n shop /config/pay/application.yml"))
        .hasMessageContaining("permission denied");
    Terminal ann = terminal(member, "ann");
    ann.output("put -n shop /config/pay/application.yml changed");
    assertThatThrownBy(() -> ann.run("quota delete -n shop")).hasMessageContaining("root role");
  }

  private static Terminal terminal(TestNode member, String user) {
    return new Terminal()
        .environment(
            Map.of(
                "ETCDCTL_ENDPOINTS",
                "127.0.0.1:" + member.clientPort(),
                "ETCDCTL_USER",
                user + ":pw"));
  }

  private static String shape(String output) {
    return output.replaceAll("\\d[\\d.]*( (?:[KMG]i)?B)?", "N").replaceAll("\\s+", " ").strip();
  }
}
