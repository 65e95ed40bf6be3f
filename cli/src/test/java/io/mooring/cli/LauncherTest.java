package io.mooring.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.api.testing.Covers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The script {@code mooring}, with stand-ins for Java and Maven whose pace the test decides. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs sh")
class LauncherTest {

  /** A training notes its process and priority, and lasts until the file "exit" has its status. */
  private static final String JAVA =
      """
      #!/bin/sh
      case " $* " in *' rehearse '*) ;; *) umask >"$TEST_HOME/umask"; echo "$$ $*"; exit ;; esac
      echo half >"${1#*=}"
      echo "$*" >"$TEST_HOME/training-options"
      echo "$PPID $(nice 2>/dev/null || ps -o nice= -p $$)" >>"$TEST_HOME/trainings"
      until [ -s "$TEST_HOME/exit" ]; do sleep 0.02; done
      for word; do
        case $word in -XX:AOTCacheOutput=*) echo whole >"${word#*=}" ;; esac
      done
      exit "$(cat "$TEST_HOME/exit")"
      """;

  private static final String MAVEN =
      """
      #!/bin/sh
      case $* in *--version) echo "Apache Maven ${TEST_MAVEN:-3.10.0} (1234)"; exit ;; esac
      echo "$JAVA_HOME" >>"$TEST_HOME/builds"
      echo 'WARNING: sun.misc.Unsafe has been called' >&2
      echo '[INFO] Building Mooring API 0.1.0-SNAPSHOT    [2/9]'
      echo '[INFO] Building jar: /a/b.jar'
      [ "$(cat "$TEST_HOME/exit")" = 0 ] || { printf '[ERROR] A.java is wrong\\033[0m'; exit 1; }
      touch cli/target/mooring.jar
      printf '\\033[0m'
      """;

  private static final String USES_ARCHIVE = "-XX:AOTCache=";

  @TempDir Path home;
  private Path jar;
  private final Map<String, String> environment = new HashMap<>();

  @BeforeEach
  void install() throws IOException {
    Path launcher = Path.of("").toAbsolutePath().resolveSibling("mooring");
    Files.copy(launcher, home.resolve("mooring"), StandardCopyOption.COPY_ATTRIBUTES);
    jar = Files.createFile(home.resolve("mooring.jar"));
    Files.setLastModifiedTime(jar, ago(Duration.ofDays(1)));
    Files.createDirectories(home.resolve("jdk/bin"));
    Files.writeString(home.resolve("jdk/release"), "JAVA_VERSION=\"25.0.1\"\n");
    for (String program : List.of("java", "javac", "mvn")) {
      Path file = home.resolve("jdk/bin").resolve(program);
      Files.writeString(file, program.equals("mvn") ? MAVEN : JAVA).toFile().setExecutable(true);
    }
  }

  @AfterEach
  void finishTraining() throws IOException {
    if (!Files.exists(home.resolve("exit"))) {
      letExit(0);
    }
    awaitNoTraining();
  }

  @Test
  @Covers("J3")
  void theJvmEndsWhenItIsOutOfMemoryAndTheLauncherBecomesTheServer() throws Exception {
    Process process = start("off");
    assertThat(output(process)).startsWith(process.pid() + " ").contains("+ExitOnOutOfMemoryError");
  }

  @Test
  void serversStartAtOnceWhileOneTrainingRunsAtTheLowestPriority() throws Exception {
    // Reading to the end also proves that the training does not hold their output.
    assertThat(run("")).containsOnlyOnce("in the background").doesNotContain(USES_ARCHIVE);
    until(() -> !trainings().isEmpty());
    assertThat(run("", "cluster", "start")).doesNotContain(USES_ARCHIVE, "in the background");
    assertThat(files(".aot")).isEmpty();
    letExit(0);
    awaitNoTraining();
    assertThat(trainings()).singleElement().asString().endsWith(" 19");
    assertThat(files(".aot")).hasSize(2).allSatisfy(it -> assertThat(it).hasContent("whole"));
    assertThat(run("", "--name=a")).contains(USES_ARCHIVE);
    assertThat(run("off", "get", "a")).contains(USES_ARCHIVE);
  }

  @Test
  void onlyABenchmarkWaitsAndShortCommandsDoNotTrain() throws Exception {
    letExit(0);
    for (String line : List.of("--version", "get a", "cluster status", "bench --help")) {
      run("", line.split(" ", -1));
    }
    run("", "bench", "--quick");
    run("", "bench", "put", "--quick", "--keys=100");
    run("off", "bench");
    assertThat(trainings()).isEmpty();
    assertThat(run("", "bench")).contains(USES_ARCHIVE);
    assertThat(trainings()).hasSize(1);
  }

  @Test
  void shortCommandsHaveTheirOwnArchiveAndCollector() throws Exception {
    letExit(0);
    assertThat(run("wait", "get", "a"))
        .contains(".short.aot ", "+UseSerialGC")
        .doesNotContain("+UseParallelGC");
    // Its members inherit the options.
    assertThat(run("", "cluster", "start"))
        .contains(USES_ARCHIVE, "+UseParallelGC")
        .doesNotContain(".short.aot", "+UseSerialGC");
    environment.put("MOORING_JAVA_OPTS", "-XX:+UseG1GC");
    assertThat(run("", "get", "a")).doesNotContain("+UseSerialGC");
  }

  @Test
  void onlyChoosingACollectorReplacesTheDefaultOne() throws Exception {
    environment.put("MOORING_JAVA_OPTS", "-XX:+UseNUMA -XX:+DisableExplicitGC");
    assertThat(run("off")).contains("+UseParallelGC");
    environment.put("MOORING_JAVA_OPTS", "-XX:+UseZGC -XX:+DisableExplicitGC");
    assertThat(run("off")).doesNotContain("+UseParallelGC");
  }

  @Test
  void trainingReplacesAMissingArchiveForShortCommands() throws Exception {
    letExit(0);
    run("only");
    Files.delete(files(".short.aot").get(0));
    assertThat(run("", "get", "a")).doesNotContain(USES_ARCHIVE);
    assertThat(run("wait", "get", "a")).contains(".short.aot ");
  }

  @Test
  void globalOptionsBeforeACommandDoNotMakeItAServer() throws Exception {
    String shortLived = "-XX:TieredStopAtLevel=1";
    assertThat(run("off", "--endpoints", "a:1", "-w=json", "get", "a")).contains(shortLived);
    assertThat(run("off", "--insecure-skip-tls-verify", "defrag")).contains(shortLived);
    assertThat(run("off", "--certs-dir", "get")).doesNotContain(shortLived);
    assertThat(run("off", "--name", "get")).doesNotContain(shortLived);
    assertThat(run("off", "--auto-tls", "--name", "get")).doesNotContain(shortLived);
    assertThat(run("off", "--password", "", "get", "a")).contains(shortLived);
    assertThat(run("off", "--password", "-x", "status")).contains(shortLived);
    assertThat(run("off", "--name", "a", "--help")).contains(shortLived);
  }

  @Test
  void aMemberNamedLockStartsWithAPrivateUmask() throws Exception {
    run("off", "--name", "lock");
    assertThat(home.resolve("umask")).content().endsWith("077\n");
  }

  @Test
  void onlyATrainedJvmWarmsUpAndThatCanBeTurnedOff() throws Exception {
    String warmsUp = "-Dmooring.warmUp=true";
    letExit(0);
    assertThat(run("off")).doesNotContain(warmsUp);
    assertThat(run("wait")).contains(warmsUp);
    environment.put("MOORING_WARM_UP", "off");
    assertThat(run("wait")).doesNotContain(warmsUp);
    environment.put("MOORING_WARM_UP", "no");
    assertThat(output(start("wait"))).contains("MOORING_WARM_UP must be on or off");
  }

  @Test
  void neitherArchiveHoldsMachineCode() throws Exception {
    letExit(0);
    run("only");
    assertThat(Files.readString(home.resolve("training-options")).split(" -- ", -1))
        .hasSize(2)
        .allSatisfy(jvm -> assertThat(jvm).contains("-XX:-AOTAdapterCaching"));
  }

  @Test
  void theUsersClassSharingOptionsReplaceTheArchive() throws Exception {
    letExit(0);
    assertThat(run("wait")).contains(USES_ARCHIVE);
    environment.put("JAVA_TOOL_OPTIONS", "-Xshare:off");
    assertThat(run("wait")).doesNotContain(USES_ARCHIVE);
  }

  @Test
  void eachJdkHasItsOwnArchivesUntilTheJarChanges() throws Exception {
    letExit(0);
    run("only");
    for (String release :
        List.of(
            "JAVA_VERSION=\"25.0.2\"\n",
            "JAVA_RUNTIME_VERSION=\"25.0.2+8-1-deb13u1\"\nJAVA_VERSION=\"25.0.2\"\n",
            "JAVA_RUNTIME_VERSION=\"25.0.2+8-1-deb13u2\"\nJAVA_VERSION=\"25.0.2\"\n")) {
      Files.writeString(home.resolve("jdk/release"), release);
      assertThat(run("off")).doesNotContain(USES_ARCHIVE);
      run("only");
    }
    assertThat(files(".aot")).hasSize(8);

    Files.setLastModifiedTime(jar, ago(Duration.ofHours(1)));
    run("only");
    assertThat(files(".aot")).hasSize(2);
  }

  /** The container image has no other programs. */
  @Test
  void aTrainedInstallationNeedsOnlyTheShell() throws Exception {
    letExit(0);
    run("only");
    environment.put("PATH", home + "/jdk/bin");
    assertThat(run("").lines()).singleElement().asString().contains(USES_ARCHIVE);
  }

  @Test
  void anOlderJavaGetsOneLineThatSaysWhatToInstall() throws Exception {
    // Hide this machine's JDKs.
    Path launcher = home.resolve("mooring");
    String script = Files.readString(launcher);
    Files.writeString(
        launcher, script.replaceFirst("for candidate in [^;]*;", "for candidate in;"));
    Files.writeString(home.resolve("jdk/release"), "JAVA_VERSION=\"24.0.2\"\n");
    assertThat(output(start("off")).lines())
        .singleElement()
        .asString()
        .contains("Java 25 or later is required", "/jdk (24)");

    Files.createFile(home.resolve("pom.xml"));
    Files.createDirectories(home.resolve("cli/src"));
    assertThat(output(start("off")).lines())
        .singleElement()
        .asString()
        .contains("requires JDK 25 or later");
  }

  @Test
  void anOlderMavenGetsOneLineThatSaysWhatToInstall() throws Exception {
    Files.createFile(home.resolve("pom.xml"));
    Files.createDirectories(home.resolve("cli/src"));
    letExit(0);
    environment.put("TEST_MAVEN", "3.9.16");
    assertThat(output(start("off")).lines())
        .singleElement()
        .asString()
        .contains("requires Maven 3.10 or later (found: 3.9.16)");

    environment.put("TEST_MAVEN", "4.0.0-rc-5");
    assertThat(run("off")).contains(" -jar ");
  }

  @Test
  void theArchiveOfAnotherJarIsNotUsed() throws Exception {
    run("");
    until(() -> !trainings().isEmpty());
    Files.setLastModifiedTime(jar, ago(Duration.ofHours(1)));
    letExit(0);
    awaitNoTraining();
    assertThat(run("off")).doesNotContain(USES_ARCHIVE);
    assertThat(run("wait")).contains(USES_ARCHIVE);
    Files.setLastModifiedTime(jar, ago(Duration.ofDays(2)));
    assertThat(run("off")).doesNotContain(USES_ARCHIVE);
  }

  @Test
  void aFailedTrainingIsTriedAgainAfterAnHour() throws Exception {
    letExit(1);
    Process only = start("only");
    assertThat(output(only)).contains("JVM training failed");
    assertThat(only.waitFor()).isEqualTo(1);
    assertThat(files(".aot")).isEmpty();
    letExit(0);
    run("");
    assertThat(trainings()).hasSize(1);
    Files.setLastModifiedTime(files(".failed").get(0), ago(Duration.ofMinutes(62)));
    run("");
    until(() -> files(".aot").size() == 2);
    assertThat(files(".failed")).isEmpty();
  }

  @Test
  void aTrainingThatIsStoppedLeavesNothing() throws Exception {
    run("");
    until(() -> !trainings().isEmpty());
    long script = Long.parseLong(trainings().get(0).split(" ", -1)[0]);
    ProcessHandle.of(script).orElseThrow().destroy();
    awaitNoTraining();
    assertThat(files("")).containsExactly(jar);
  }

  @Test
  void theLockOfAKilledTrainingHoldsUpNoOther() throws Exception {
    Process killed = start("only");
    until(() -> !trainings().isEmpty());
    List<ProcessHandle> children = killed.descendants().toList();
    killed.destroyForcibly().waitFor();
    children.forEach(ProcessHandle::destroyForcibly);
    letExit(0);
    assertThat(run("wait")).contains(USES_ARCHIVE);
    assertThat(files("")).hasSize(3);
  }

  @Test
  void aBuildShowsItsModulesAndItsErrorsAndNothingElse() throws Exception {
    Files.createFile(home.resolve("pom.xml"));
    Files.createDirectories(home.resolve("cli/src"));
    letExit(1);
    assertThat(output(start("off")))
        .contains("[ERROR] A.java is wrong\n", "the build failed", "build.log")
        .doesNotContain("\u001b", "Unsafe");
    letExit(0);
    List<String> lines = run("off").lines().toList();
    assertThat(lines).hasSize(3).contains("mooring:   [2/9] Mooring API");
    assertThat(lines.get(2)).matches("\\d+ .* -jar .*/cli/target/mooring.jar");
  }

  /** As {@code /usr/bin/java} of a Mac. No JDK of this machine is newer than the stand-in. */
  @Test
  void mavenGetsTheHomeThatAShimLeadsTo() throws Exception {
    Files.createFile(home.resolve("pom.xml"));
    Files.createDirectories(home.resolve("cli/src"));
    Files.writeString(home.resolve("jdk/release"), "JAVA_VERSION=\"99\"\n");
    Path shims = Files.createDirectories(home.resolve("usr/bin"));
    String shim = "#!/bin/sh\necho \"    java.home = $TEST_HOME/jdk\nversion \\\"99\\\"\" >&2\n";
    for (String program : List.of("java", "javac")) {
      Files.writeString(shims.resolve(program), shim).toFile().setExecutable(true);
    }
    environment.put("PATH", shims + ":" + home + "/jdk/bin:" + System.getenv("PATH"));
    letExit(0);

    for (String javaHome : List.of("", home + "/usr")) {
      environment.put("JAVA_HOME", javaHome);
      run("off");
      Files.delete(home.resolve("cli/target/mooring.jar"));
    }

    assertThat(Files.readAllLines(home.resolve("builds"))).hasSize(2).containsOnly(home + "/jdk");
  }

  @Test
  void twoLaunchersAtOnceBuildOnce() throws Exception {
    Files.createFile(home.resolve("pom.xml"));
    Files.createDirectories(home.resolve("cli/src"));
    letExit(0);

    for (Process launcher : List.of(start("off"), start("off"))) {
      assertThat(output(launcher)).contains(" -jar ");
    }

    assertThat(Files.readAllLines(home.resolve("builds"))).hasSize(1);
  }

  private Process start(String training, String... words) throws IOException {
    List<String> command = new ArrayList<>(List.of(home.resolve("mooring").toString()));
    command.addAll(List.of(words));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put("JAVA_HOME", home.resolve("jdk").toString());
    builder.environment().put("TEST_HOME", home.toString());
    builder.environment().put("MOORING_TRAINING", training);
    builder.environment().merge("PATH", home + "/jdk/bin:", (path, first) -> first + path);
    builder.environment().putAll(environment);
    return builder.start();
  }

  private static String output(Process process) throws IOException {
    return new String(process.getInputStream().readAllBytes(), UTF_8);
  }

  private String run(String training, String... words) throws Exception {
    Process process = start(training, words);
    String output = output(process);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }

  private void letExit(int status) throws IOException {
    Files.writeString(home.resolve("exit"), Integer.toString(status));
  }

  private List<String> trainings() throws IOException {
    Path file = home.resolve("trainings");
    return Files.exists(file) ? Files.readAllLines(file) : List.of();
  }

  /** Returns the jar and what the launcher has put beside it. */
  private List<Path> files(String ending) throws IOException {
    try (Stream<Path> all = Files.list(home)) {
      return all.filter(it -> it.getFileName().toString().matches("mooring\\.jar.*"))
          .filter(it -> it.toString().endsWith(ending))
          .toList();
    }
  }

  private void awaitNoTraining() {
    until(() -> files(".lock").isEmpty());
  }

  private static void until(Callable<Boolean> condition) {
    await().pollInterval(Duration.ofMillis(10)).atMost(Duration.ofMinutes(2)).until(condition);
  }

  private static FileTime ago(Duration age) {
    return FileTime.from(Instant.now().minus(age));
  }
}
