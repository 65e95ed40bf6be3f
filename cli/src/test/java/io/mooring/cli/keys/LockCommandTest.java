package io.mooring.cli.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mooring.cli.Terminal;
import io.mooring.client.Get;
import io.mooring.client.Hold;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.testing.TestNode;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code lock} and {@code elect}. */
@Tag("gate")
@Timeout(60)
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs sh")
class LockCommandTest {

  /** Starts a grandchild that ignores SIGTERM, and writes its PID to the file "ready". */
  private static final String STUBBORN_CHILD =
      "sh -c 'trap \"\" TERM; echo $$ >pid; mv pid ready; exec sleep 600' & wait";

  @TempDir Path files;
  private TestNode node;
  private String endpoint;
  private MooringClient client;
  private Terminal terminal;

  @BeforeEach
  void start(@TempDir Path directory) {
    node = TestNode.start(directory, "memory");
    endpoint = "127.0.0.1:" + node.clientPort();
    client = MooringClient.connect(endpoint);
    terminal = terminal();
  }

  @AfterEach
  void stop() {
    client.close();
    node.close();
  }

  private Terminal terminal() {
    return new Terminal().environment(Map.of("ETCDCTL_ENDPOINTS", endpoint));
  }

  private static CompletableFuture<Integer> background(Terminal on, String line, String... more) {
    return CompletableFuture.supplyAsync(
        () -> on.run(line, more), task -> new Thread(task).start());
  }

  private CompletableFuture<Integer> runLocked(String options, String script) {
    return background(
        terminal, "lock /l " + options + " sh -c", "cd \"$0\"; " + script, files.toString());
  }

  private String awaitFile(String name) throws IOException {
    await().until(() -> Files.exists(files.resolve(name)));
    return Files.readString(files.resolve(name)).strip();
  }

  private ProcessHandle awaitChild() throws IOException {
    return ProcessHandle.of(Long.parseLong(awaitFile("ready"))).orElseThrow();
  }

  /** A zombie has no command. */
  private static void awaitExit(ProcessHandle process) {
    await().until(() -> process.info().command().isEmpty());
  }

  private List<KeyValue> queue() {
    return client
        .blocking()
        .execute(Get.prefix("/l/").ascending(Get.Sort.CREATE_REVISION))
        .keyValues();
  }

  @Test
  void theCommandWaitsForTheLockAndReceivesTheToken() throws IOException {
    Hold first = client.blocking().acquire(client.lock("/l"));
    var exit =
        runLocked("--", "echo $ETCD_LOCK_KEY $MOORING_LOCK_TOKEN $ETCD_LOCK_REV >env; exit 7");
    KeyValue waiter = await().until(this::queue, keys -> keys.size() == 2).get(1);
    assertThat(files).isEmptyDirectory();
    first.close();
    assertThat(exit.join()).isEqualTo(7);
    long token = waiter.createRevision();
    assertThat(awaitFile("env")).isEqualTo(waiter.key() + " " + token + " " + (token + 1));
    assertThat(queue()).isEmpty();
  }

  @Test
  void aMissingProgramOrAnInterruptedWaitLeavesNoKey() {
    assertThatThrownBy(() -> terminal.run("lock /l", files.resolve("none").toString()))
        .hasMessageContaining("Cannot run program");
    try (Hold first = client.blocking().acquire(client.lock("/l"))) {
      var exit = runLocked("--", "touch ran");
      await().until(() -> queue().size() == 2);
      terminal.signal("INT");
      assertThatThrownBy(exit::join).hasMessageContaining("interrupted by SIGINT");
      assertThat(queue()).extracting(KeyValue::createRevision).containsExactly(first.token());
    }
    assertThat(files).isEmptyDirectory();
  }

  @Test
  void givingUpOnAHeldLockLeavesNoKeyOrLease() {
    try (Hold first = client.blocking().acquire(client.lock("/l"))) {
      String leases = terminal().output("lease list");
      assertThat(runLocked("--no-wait --", "touch ran").join()).isEqualTo(75);
      assertThat(runLocked("--wait 100ms --", "touch ran").join()).isEqualTo(75);
      assertThat(queue()).extracting(KeyValue::createRevision).containsExactly(first.token());
      assertThat(terminal().output("lease list")).hasLineCount((int) leases.lines().count());
      assertThat(files).isEmptyDirectory();
    }
    assertThat(runLocked("--no-wait --", "exit 7").join()).isEqualTo(7);
    assertThatThrownBy(() -> terminal.run("lock /l --no-wait --wait 1"))
        .hasMessageContaining("mutually exclusive");
  }

  @Test
  void afterASignalTheLockIsHeldUntilTheChildrenExit() throws IOException {
    var exit = runLocked("--", "trap 'touch signaled; exit 9' TERM; " + STUBBORN_CHILD);
    ProcessHandle child = awaitChild();
    ProcessHandle shell = child.parent().orElseThrow();
    terminal.signal("TERM");
    awaitFile("signaled");
    awaitExit(shell);
    assertThat(queue()).hasSize(1);
    assertThat(exit).isNotDone();
    terminal.signal("HUP");
    assertThat(exit.join()).isEqualTo(9);
    assertThat(queue()).isEmpty();
  }

  @Test
  void losingTheLockKillsTheCommandAndItsChildren() throws IOException {
    var exit = runLocked("--", STUBBORN_CHILD);
    ProcessHandle child = awaitChild();
    client.blocking().delete(queue().get(0).key().toString());
    assertThatThrownBy(exit::join).hasMessageContaining("the lock was lost");
    awaitExit(child);
  }

  @Test
  void anOutageTerminatesTheCommandAndThenKillsItsChildren() throws IOException {
    var exit = runLocked("--ttl 5 --", "trap 'touch signaled; exit' TERM; " + STUBBORN_CHILD);
    ProcessHandle child = awaitChild();
    node.close();
    assertThatThrownBy(exit::join).hasMessageContaining("could not be renewed");
    assertThat(files.resolve("signaled")).exists();
    awaitExit(child);
  }

  @Test
  void withoutACommandTheLockIsHeldUntilASignal() {
    var exit = background(terminal, "lock /l -w json");
    await().until(() -> terminal.out().endsWith("\n"));
    assertThat(new JsonObject(terminal.out()).getString("key"))
        .isEqualTo(queue().get(0).key().toString());
    terminal.signal("TERM");
    assertThat(exit.join()).isZero();
    assertThat(queue()).isEmpty();
  }

  @Test
  void anObserverSeesEachLeader() {
    Terminal observer = terminal();
    Terminal second = terminal();
    var observing = background(observer, "elect -l /l");
    var firstExit = background(terminal, "elect /l one");
    await()
        .until(() -> terminal.out().endsWith("\none\n") && observer.out().equals(terminal.out()));
    var secondExit = background(second, "elect --ttl 77 /l", "two\033");
    await().until(() -> queue().size() == 2);
    assertThat(second.out()).isEmpty();
    assertThat(terminal().output("lease timetolive " + Long.toHexString(queue().get(1).lease())))
        .containsPattern("\\b77s?\\b|1m ?17s");

    terminal.signal("INT");
    assertThat(firstExit.join()).isZero();
    String leader = queue().get(0).key() + "\n\"two\\x1b\"\n";
    await()
        .until(() -> second.out().equals(leader) && observer.out().equals(terminal.out() + leader));

    client.leases().revoke(queue().get(0).lease()).join();
    assertThatThrownBy(secondExit::join).hasMessageContaining("the leadership was lost");
    observer.signal("INT");
    assertThat(observing.join()).isZero();
  }
}
