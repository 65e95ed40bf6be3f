package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.mooring.api.etcdserverpb.AuthUserChangePasswordResponse;
import io.mooring.api.testing.Covers;
import io.mooring.net.grpc.CallMetadata;
import io.mooring.service.call.Credentials;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import io.mooring.testing.Users;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.core.LogEvent;
import org.apache.logging.log4j.core.Logger;
import org.apache.logging.log4j.core.appender.AbstractAppender;
import org.apache.logging.log4j.core.config.Configurator;
import org.apache.logging.log4j.core.config.Property;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Passwords and tokens are neither in the files of a member nor in its log. */
@Tag("gate")
class LoginSecretsTest {

  private static final String FIRST = "first-Password-7531";
  private static final String SECOND = "second-Password-8642";

  @Test
  @Covers({"X11", "X12", "B53", "B58"})
  void secretsLeaveNoTrace(@TempDir Path directory) throws Exception {
    String token;
    String last;
    try (EverythingLogged log = new EverythingLogged()) {
      try (TestNode node = TestNode.start(directory, "lmdb");
          RawClient client = new RawClient(node.clientPort())) {
        Users.enable(client, FIRST);
        token = Users.logIn(client, "root", FIRST);
        assertThat(Users.read(node.clientPort(), token).isOk()).isTrue();
        assertRefused(client, "root", SECOND);
        assertRefused(client, "nobody", FIRST);
        try (RawClient root = RawClient.withToken(node.clientPort(), token)) {
          Users.call(
              root,
              "UserChangePassword",
              AuthUserChangePasswordRequest.newBuilder()
                  .setName("root")
                  .setPassword(SECOND)
                  .build(),
              AuthUserChangePasswordResponse.getDefaultInstance());
        }
        assertThat(Users.read(node.clientPort(), token).getDescription())
            .isEqualTo(EtcdError.INVALID_TOKEN.text());
        assertRefused(client, "root", FIRST);
        last = Users.logIn(client, "root", SECOND);
      }
      for (String secret : new String[] {FIRST, SECOND, token, last}) {
        String letters = secret.split("\\.")[0];
        assertThat(log.lines).isNotEmpty().noneMatch(line -> line.contains(letters));
        assertThat(filesWith(directory, letters)).isEmpty();
      }
      assertThat(filesWith(directory, "$2a$10$")).as("files with hashes").isNotEmpty();
    }
  }

  /** Values that have a token may end up in a message. */
  @Test
  @Covers("X20")
  void tokensAreNotPrinted() {
    assertThat(Credentials.of(FIRST, "alice").toString()).contains("alice").doesNotContain(FIRST);
    CallMetadata metadata = CallMetadata.of(name -> "token".contentEquals(name) ? FIRST : null);
    assertThat(metadata.token()).isEqualTo(FIRST);
    assertThat(metadata.toString()).doesNotContain(FIRST);
  }

  private static void assertRefused(RawClient client, String user, String password) {
    assertThat(Users.authenticate(client, user, password).status().getDescription())
        .isEqualTo(EtcdError.AUTH_FAILED.text());
  }

  private static List<Path> filesWith(Path directory, String text) throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      return all.filter(Files::isRegularFile).filter(file -> contains(file, text)).toList();
    }
  }

  private static boolean contains(Path file, String text) {
    try {
      return Files.readString(file, StandardCharsets.ISO_8859_1).contains(text);
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Collects the log of the server and its libraries, down to the finest level. */
  private static final class EverythingLogged extends AbstractAppender implements AutoCloseable {
    private final Queue<String> lines = new ConcurrentLinkedQueue<>();
    private final Logger root = (Logger) LogManager.getRootLogger();
    private final Level level = root.getLevel();

    EverythingLogged() {
      super("everything", null, null, true, Property.EMPTY_ARRAY);
      start();
      root.addAppender(this);
      Configurator.setRootLevel(Level.ALL);
    }

    @Override
    public void append(LogEvent event) {
      if (!event.getLoggerName().startsWith("io.grpc")) { // the test's own client
        lines.add(event.getMessage().getFormattedMessage() + " " + event.getThrown());
      }
    }

    @Override
    public void close() {
      Configurator.setRootLevel(level);
      root.removeAppender(this);
      stop();
    }
  }
}
