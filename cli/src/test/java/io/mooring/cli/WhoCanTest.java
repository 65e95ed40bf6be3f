package io.mooring.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.mooring.api.internalpb.AuthCommand;
import io.mooring.base.StartException;
import io.mooring.config.ConfigException;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The command {@code mooring auth who-can}, against a member in this process. */
class WhoCanTest {

  @TempDir Path directory;

  private static String run(int port, String... words) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    List<String> arguments = new java.util.ArrayList<>(List.of("who-can", "--endpoints"));
    arguments.add("127.0.0.1:" + port);
    arguments.addAll(List.of(words));
    WhoCanCommand.run(
        arguments,
        Map.of("ETCDCTL_USER", "root:p"),
        new PrintStream(out, true, StandardCharsets.UTF_8));
    return out.toString(StandardCharsets.UTF_8);
  }

  /** Sends a request that is written as a part of {@link AuthCommand}, whose parts are requests. */
  private static void send(RawClient client, String method, String command) throws Exception {
    AuthCommand.Builder parsed = AuthCommand.newBuilder();
    TextFormat.merge(command, parsed);
    Message request = (Message) parsed.getAllFields().values().iterator().next();
    assertThat(client.call("etcdserverpb.Auth/" + method, request, Empty.getDefaultInstance()).ok())
        .as(command)
        .isTrue();
  }

  @Test
  void listsTheUsersOfAKey() throws Exception {
    try (TestNode node = TestNode.start(directory, "memory", "--bcrypt-cost=4");
        RawClient client = new RawClient(node.clientPort())) {
      for (String user : List.of("root", "ann", "bob")) {
        send(client, "UserAdd", "user_add { name: '" + user + "' password: 'p' }");
      }
      send(client, "RoleAdd", "role_add { name: 'r' }");
      send(
          client,
          "RoleGrantPermission",
          "role_grant_permission { name: 'r' perm { key: 'a' range_end: 'c' } }");
      send(client, "UserGrantRole", "user_grant_role { user: 'root' role: 'root' }");
      send(client, "UserGrantRole", "user_grant_role { user: 'ann' role: 'r' }");
      send(client, "AuthEnable", "enable { }");
      String everyone = "ann                  read\nroot                 read, write\n";
      String onlyRoot = "root                 read, write\n";
      assertThat(run(node.clientPort(), "b")).isEqualTo(everyone);
      assertThat(run(node.clientPort(), "a", "c")).isEqualTo(everyone);
      assertThat(run(node.clientPort(), "--prefix", "b")).isEqualTo(everyone);
      assertThat(run(node.clientPort(), "--from-key", "b")).isEqualTo(onlyRoot);
      assertThat(run(node.clientPort(), "c")).isEqualTo(onlyRoot);
      assertThatThrownBy(() -> run(node.clientPort(), "--user", "root:x", "a"))
          .isInstanceOf(StartException.class)
          .hasMessageContaining("invalid user ID or password");
    }
  }

  @Test
  void wrongArgumentsAreNamed() {
    assertThatThrownBy(() -> run(1)).isInstanceOf(ConfigException.class);
    assertThatThrownBy(() -> run(1, "a", "--frm"))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("--frm");
    assertThatThrownBy(() -> run(1, "a", "b", "--prefix")).isInstanceOf(ConfigException.class);
  }
}
