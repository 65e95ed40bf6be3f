package io.mooring.cli.keys;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mooring.api.os.ProcessTree;
import io.mooring.client.Get;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.server.Main;
import io.mooring.testing.TestNode;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code lock} through the launcher, in a session of its own as under cron. */
@Tag("gate")
@Timeout(240)
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs setsid and GNU env")
class LockLauncherTest {

  /** Leaves an orphan that ignores signals and runs until the file "finish" exists. */
  private static final String ORPHAN =
      """
      (trap '' HUP INT QUIT TERM USR1 USR2 ALRM PIPE IO VTALRM 40 TSTP
       sh -c 'echo $$ >pid; mv pid orphan; until [ -e finish ]; do sleep 0.1; done' &)
      """;

  private static Path launcher;
  private static TestNode node;
  private static MooringClient client;

  @TempDir Path files;
  @TempDir Path temporary;
  private Process lock;

  @BeforeAll
  static void install(@TempDir Path home) throws Exception {
    assumeTrue(
        new ProcessBuilder("env", "--default-signal", "setsid", "true").start().waitFor() == 0,
        "needs setsid and GNU env");
    launcher = home.resolve("mooring");
    Files.copy(Path.of("").toAbsolutePath().resolveSibling("mooring"), launcher);
    Manifest manifest = new Manifest();
    Attributes attributes = manifest.getMainAttributes();
    attributes.put(Attributes.Name.MANIFEST_VERSION, "1.0");
    attributes.put(Attributes.Name.MAIN_CLASS, Main.class.getName());
    attributes.put(
        Attributes.Name.CLASS_PATH,
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .map(entry -> Path.of(entry).toUri().toString())
            .collect(joining(" ")));
    new JarOutputStream(Files.newOutputStream(home.resolve("mooring.jar")), manifest).close();
    node = TestNode.start(Files.createDirectory(home.resolve("data")), "memory");
    client = MooringClient.connect("127.0.0.1:" + node.clientPort());
  }

  @AfterAll
  static void stop() {
    if (node != null) {
      client.close();
      node.close();
    }
  }

  @AfterEach
  void nothingIsLeftBehind() throws Exception {
    Files.writeString(files.resolve("finish"), "");
    if (lock.isAlive()) {
      signal("KILL", -lock.pid());
    }
    for (KeyValue left : queue()) {
      client.leases().revoke(left.lease()).join();
    }
    assertThat(temporary).isEmptyDirectory();
  }

  /** Runs a caller's script, in which {@code "$@"} is the lock command up to {@code --}. */
  private void call(String script) throws IOException {
    List<String> line = new ArrayList<>(List.of("env", "--default-signal", "setsid", "sh", "-c"));
    line.addAll(List.of(script, "sh", "sh", launcher.toString()));
    line.addAll(List.of("--endpoints", "127.0.0.1:" + node.clientPort()));
    line.addAll(List.of("lock", "/l", "--ttl", "60", "--"));
    ProcessBuilder builder = new ProcessBuilder(line).directory(files.toFile());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().put("TMPDIR", temporary.toString());
    lock = builder.redirectErrorStream(true).redirectOutput(files.resolve("out").toFile()).start();
  }

  private void runLocked(String script) throws IOException {
    Files.writeString(files.resolve("job"), script);
    call("exec \"$@\" sh job");
  }

  private static void until(Callable<Boolean> condition) {
    await().atMost(Duration.ofMinutes(2)).until(condition);
  }

  private String read(String name) throws IOException {
    until(() -> Files.exists(files.resolve(name)));
    return Files.readString(files.resolve(name)).strip();
  }

  private ProcessHandle awaitOrphan() throws IOException {
    return ProcessHandle.of(Long.parseLong(read("orphan"))).orElseThrow();
  }

  private static void signal(String name, long pid) throws Exception {
    String kill = "kill -s " + name + " -- " + pid;
    assertThat(new ProcessBuilder("sh", "-c", kill).start().waitFor()).isZero();
  }

  private static List<KeyValue> queue() {
    return client.blocking().execute(Get.prefix("/l/")).keyValues();
  }

  @Test
  void theCommandStartsAsItWouldWithoutTheLock() throws Exception {
    Files.writeString(
        files.resolve("job"),
        """
        tr '\\0' '\\n' </proc/$$/environ | grep -Eav '^(_|SHLVL|OLDPWD)=|_LOCK_[TKR]' | sort
        grep ^SigIgn /proc/$$/status
        umask; pwd; cat; ls /proc/self/fd
        printf %s "$1" | od -c >&9
        echo "$MOORING_LOCK_TOKEN $ETCD_LOCK_KEY" >token
        exit 7
        """);
    call(
        """
        umask 027; trap '' PIPE
        run() {
          echo input | env home=mine jar=mine LC_ALL=C MOORING_TRAINING=off a.b="it's" \\
            "$@" sh job "$(printf 'a \\377')" 9>&1
          echo "exit $?"
        }
        run env >expected 2>&1
        run "$@" >actual 2>&1
        """);
    assertThat(lock.waitFor()).isZero();
    assertThat(read("actual")).isEqualTo(read("expected")).contains("a.b=it's", "input", "exit 7");
    assertThat(read("token")).matches("\\d+ /l/.+");
    assertThat(queue()).isEmpty();
  }

  @Test
  void eachSignalArrivesOnceAndTheLockOutlastsTheChildren() throws Exception {
    List<String> names =
        List.of("HUP", "INT", "QUIT", "TERM", "USR1", "USR2", "ALRM", "PIPE", "IO", "VTALRM", "40");
    runLocked(
        "ulimit -c 0; : >received\n"
            + names.stream()
                .map(name -> "trap 'echo " + name + " >>received' " + name + "\n")
                .collect(joining())
            + ORPHAN
            + "echo $$ >command; until [ -e stop ]; do sleep 0.1; done; exit 9");
    ProcessHandle orphan = awaitOrphan();
    List<String> expected = new ArrayList<>();
    for (long target : List.of(lock.pid(), -lock.pid())) {
      for (String name : names) {
        signal(name, target);
        expected.add(name);
        until(() -> read("received").lines().count() >= expected.size());
      }
    }
    // Signals are forwarded in order, so any duplicate precedes this one.
    signal("HUP", lock.pid());
    expected.add("HUP");
    until(() -> read("received").lines().count() >= expected.size());
    assertThat(read("received").lines()).isEqualTo(expected);

    Files.createFile(files.resolve("stop"));
    until(() -> read("out").contains("until these processes exit: [" + orphan.pid()));
    assertThat(queue()).hasSize(1);
    Files.createFile(files.resolve("finish"));
    assertThat(lock.waitFor()).isEqualTo(9);
    assertThat(queue()).isEmpty();
  }

  @Test
  void signalsAndTheExitCodeSurviveACleanupOfTheTemporaryDirectory() throws Exception {
    runLocked(
        """
        trap 'exit 7' TERM
        rm -r "$TMPDIR"/mooring-lock-* && : >cleaned
        for i in $(seq 300); do sleep 0.1; done
        """);
    read("cleaned");
    signal("TERM", lock.pid());
    assertThat(lock.waitFor()).isEqualTo(7);
    assertThat(queue()).isEmpty();
  }

  @Test
  void terminatingTheProcessGroupAlsoStopsAChildThatLeftIt() throws Exception {
    runLocked(
        """
        setsid sh -c 'trap ": >stopped; exit" TERM; : >ready
          for i in $(seq 300); do sleep 0.1; done' &
        wait
        """);
    read("ready");
    signal("TERM", -lock.pid());
    assertThat(lock.waitFor()).isEqualTo(143);
    assertThat(files.resolve("stopped")).exists();
  }

  @Test
  void losingTheLockKillsEvenAnOrphan() throws Exception {
    runLocked(ORPHAN + "sleep 600");
    ProcessHandle orphan = awaitOrphan();
    client.blocking().delete(queue().get(0).key().toString());
    assertThat(lock.waitFor()).isEqualTo(1);
    assertThat(read("out")).startsWith("mooring: lock: the command was stopped").hasLineCount(1);
    until(() -> !ProcessTree.isRunning(orphan));
  }

  @Test
  void theCommandDoesNotOutliveTheJvm() throws Exception {
    runLocked(ORPHAN + "sleep 600");
    ProcessHandle orphan = awaitOrphan();
    lock.children()
        .filter(child -> child.info().command().orElse("").endsWith("/java"))
        .forEach(ProcessHandle::destroyForcibly);
    assertThat(lock.waitFor()).isEqualTo(1);
    assertThat(read("out")).contains("the JVM that held the lock has died");
    until(() -> !ProcessTree.isRunning(orphan));
  }

  @Test
  void theCommandDoesNotOutliveAKillOfTheProcessTree() throws Exception {
    runLocked("rm -r \"$TMPDIR\"/mooring-lock-*; echo $$ >command\n" + ORPHAN + "sleep 600");
    ProcessHandle orphan = awaitOrphan();
    ProcessHandle command = ProcessHandle.of(Long.parseLong(read("command"))).orElseThrow();
    Stream.concat(Stream.of(lock.toHandle()), lock.descendants())
        .toList()
        .forEach(ProcessHandle::destroyForcibly);
    until(() -> !ProcessTree.isRunning(command) && !ProcessTree.isRunning(orphan));
    assertThat(queue()).as("the lease has not expired yet").hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"sh", "bash --posix"})
  void inheritedLimitsOptionsAndSignalSettingsDoNoHarm(String shell) throws Exception {
    String options = "allexport:errexit:keyword:monitor:noclobber:noglob:nounset:pipefail";
    call(
        """
        shift; ulimit -v 2000000
        export MALLOC_ARENA_MAX=2 MOORING_JAVA_OPTS='-Xmx64m -XX:CompressedClassSpaceSize=64m'
        exec env --block-signal --ignore-signal=URG,CHLD SHELLOPTS=%s \\
          %s "$@" awk 'BEGIN { print ENVIRON["SHELLOPTS"]; exit 7 }'
        """
            .formatted(options, shell));
    until(() -> !lock.isAlive());
    assertThat(read("out").split(":", -1)).contains(options.split(":", -1));
    assertThat(lock.exitValue()).isEqualTo(7);
  }

  @Test
  void aJvmThatCannotStartSaysWhy() throws Exception {
    call("ulimit -c 0; ulimit -v 200000; exec \"$@\" true");
    assertThat(lock.waitFor()).isEqualTo(1);
    assertThat(read("out")).isNotEmpty();
  }

  @Test
  void anInterruptedWaitLeavesNoKey() throws Exception {
    try (var first = client.blocking().acquire(client.lock("/l"))) {
      runLocked("touch ran");
      until(() -> queue().size() == 2);
      signal("INT", -lock.pid());
      assertThat(lock.waitFor()).isEqualTo(1);
      assertThat(queue()).extracting(KeyValue::createRevision).containsExactly(first.token());
    }
    assertThat(files.resolve("ran")).doesNotExist();
  }
}
