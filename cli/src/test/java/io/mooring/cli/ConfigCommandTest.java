package io.mooring.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.base.StartupException;
import io.mooring.cli.command.UsageException;
import io.mooring.config.ConfigException;
import io.mooring.config.ConfigTestKit;
import io.mooring.testing.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("gate")
class ConfigCommandTest {

  private static final Path MODULE = Path.of("").toAbsolutePath();

  private static final String HTTPS =
      "--listen-client-urls=https://127.0.0.1:1 --advertise-client-urls=https://a:1";

  @TempDir Path directory;

  private static String run(Map<String, String> environment, String... arguments) {
    return new Terminal().environment(environment).output("config", arguments);
  }

  @Test
  void showNamesValueOriginAndDefault() throws Exception {
    String file = ConfigTestKit.file(directory, "election-timeout: 2000\nmax-wals: 3\n");
    String shown =
        run(
            Map.of("ETCD_HEARTBEAT_INTERVAL", "200"),
            "show",
            "--name=m1",
            "--config-file",
            file,
            "--listen-client-urls=http://127.0.0.1:1",
            "--advertise-client-urls=http://a:1",
            "--discovery-password=hunter2");
    assertThat(shown.lines().map(line -> line.replaceAll(" +", " ")))
        .contains(
            "SETTING VALUE SET BY DEFAULT",
            "name m1 flag --name default",
            "data-dir m1.mooring default -",
            "heartbeat-interval 200 environment ETCD_HEARTBEAT_INTERVAL 100",
            "election-timeout 2000 " + file + " 1000",
            "max-txn-ops 128 default 128",
            "max-wals 3 " + file + " (no effect) 5");
    assertThat(shown).doesNotContain("hunter2");
  }

  @Test
  void showRefusesWhatAStartWouldRefuse() {
    assertThatThrownBy(() -> run(Map.of(), "show", "--heartbeat-interval=0"))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("heartbeat-interval");
  }

  @Test
  void theReferencePageIsUpToDate() throws Exception {
    assertThat(Files.readString(MODULE.resolveSibling("docs/reference/flags.md")))
        .as("write it again: ./mooring config reference > docs/reference/flags.md")
        .isEqualTo(run(Map.of(), "reference"));
  }

  @Test
  void theSampleFileIsUpToDateAndHasTheDefaults() throws Exception {
    String sample = run(Map.of(), "sample");
    assertThat(Files.readString(MODULE.resolveSibling("conf/all-settings.yml")))
        .as("write it again: ./mooring config sample > conf/all-settings.yml")
        .isEqualTo(sample);
    String all = ConfigTestKit.file(directory, sample.replaceAll("(?m)^#(?! )", ""));
    assertThat(ConfigTestKit.read("--config-file", all))
        .isEqualTo(ConfigTestKit.read("--storage-engine=lmdb"));
  }

  private static List<String> rows(String shown) {
    return shown.lines().map(line -> line.replaceAll(" +", " ")).toList();
  }

  @Test
  void showNamesTheEngineOfAStart() throws Exception {
    Path data = directory.resolve("data");
    String flag = "--data-dir=" + data;
    assertThat(rows(run(Map.of(), "show", flag))).contains("storage-engine lmdb default lmdb");
    TestNode.start(data, "memory").close();
    assertThat(rows(run(Map.of(), "show", flag)))
        .contains("storage-engine memory data directory lmdb");
    assertThat(rows(run(Map.of(), "show", flag, "--storage-engine=RocksDB")))
        .contains(
            "storage-engine rocksdb flag --storage-engine lmdb",
            "note: startup will convert the store from memory to rocksdb");

    Files.writeString(data.resolve("member/FORMAT"), "junk");
    assertThat(rows(run(Map.of(), "show", flag)))
        .contains("storage-engine unknown data directory lmdb")
        .anyMatch(row -> row.matches("warning: .*FORMAT is not a Mooring file"));
    assertThat(new Terminal().run("config check", flag)).isOne();
  }

  @Test
  void checkFailsAtAWarningThatAStartSurvives() throws Exception {
    String file =
        ConfigTestKit.file(
            directory, "data_dir: x\nstorageEngine: rocksdb\nallow-unknown-settings: true");
    Terminal terminal = new Terminal();
    assertThat(terminal.run("config check --config-file", file)).isOne();
    assertThat(terminal.out()).isEmpty();
    assertThat(terminal.err())
        .contains("did you mean data-dir?", "did you mean storage-engine?", "2 warnings");
    assertThat(run(Map.of(), "show", "--config-file", file)).contains("did you mean data-dir?");
    assertThat(new Terminal().environment(Map.of("MOORING_ENGINE", "x")).run("config check"))
        .isOne();
    assertThatThrownBy(() -> terminal.run("config check", file))
        .hasMessageContaining("to use a configuration file, pass --config-file");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        HTTPS + " --cert-file=/none/a --key-file=/none/b",
        "--audit-log=/none/a",
        "--auth-token=jwt,sign-method=HS256,priv-key=/none/a"
      })
  void aMissingFileFailsTheCheckOnlyWhereTheDataIs(String flags) throws Exception {
    Files.createDirectory(directory.resolve("member"));
    Terminal member = new Terminal();
    assertThat(member.run("config check " + flags, "--data-dir=" + directory)).isOne();
    Terminal pipeline = new Terminal();
    assertThat(pipeline.run("config check " + flags, "--data-dir=" + directory.resolve("absent")))
        .isZero();
    assertThat(pipeline.err()).containsPattern("note: .*(cert-file|key-file|audit-log|auth-token)");
  }

  @Test
  void checkRefusesWhatAStartFindsInItsFiles() throws Exception {
    Path junk =
        Files.createFile(Files.createDirectories(directory.resolve("member/snap")).resolve("db"));
    Terminal terminal = new Terminal();
    assertThat(terminal.run("config check", "--data-dir=" + directory)).isOne();
    assertThat(terminal.err()).contains("contains etcd data");
    assertThat(terminal.run("config check", "--data-dir=" + junk)).isOne();
    assertThat(terminal.err()).contains("is not a directory");
    assertThat(terminal.run("config check " + HTTPS, "--cert-file=" + junk, "--key-file=" + junk))
        .isOne();
    assertThat(terminal.err())
        .containsPattern("warning: (cert|key)-file")
        .doesNotContain("no effect");
  }

  @Test
  void checkMeasuresAStoppedStoreForTheHeap() {
    String[] flags = {"--data-dir=" + directory, "--storage-engine=memory"};
    Terminal running = new Terminal();
    TestNode member = TestNode.start(directory, "lmdb");
    try (member) {
      assertThat(running.run("config check", flags)).isZero();
    }
    assertThat(running.err()).contains("cannot determine whether the store fits in the heap");
    Terminal stopped = new Terminal();
    assertThat(stopped.run("config check", flags)).isZero();
    assertThat(stopped.err()).doesNotContain("cannot determine");
  }

  @Test
  void checkPassesWithNotesAndChangesNothing() throws Exception {
    Path data = directory.resolve("data");
    String file =
        ConfigTestKit.file(
            directory, "data-dir: " + data + "\nstorage-engine: memory\nmax-wals: 3");
    assertThat(run(Map.of("ETCD_PORT", "tcp://a:1"), "check", "--config-file", file))
        .isEqualTo(
            "the configuration is valid: member default, engine memory, data directory %s\n", data);
    assertThat(data).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(strings = {"verify", "recover", "init"})
  void otherCommandsThatReadTheFileNameAMisspeltSetting(String command) throws Exception {
    String file =
        ConfigTestKit.file(directory, "wal_dir: x\ndata-dir: " + directory.resolve("absent"));
    assertThatThrownBy(() -> new Terminal().run(command, "--config-file", file))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("did you mean wal-dir?");
    Terminal terminal =
        new Terminal().environment(Map.of("MOORING_ALLOW_UNKNOWN_SETTINGS", "true"));
    assertThatThrownBy(() -> terminal.run(command, "--config-file", file))
        .isInstanceOfAny(StartupException.class, UsageException.class);
    assertThat(terminal.err()).contains("did you mean wal-dir?");
  }

  @Test
  void aHeapThatLowersTheQuotaIsNoted() {
    String large = "--quota-backend-bytes=1024GiB";
    String note = "limits the whole cluster";
    assertThat(run(Map.of(), "show", "--storage-engine=memory", large)).contains(note);
    assertThat(run(Map.of(), "show", "--storage-engine=lmdb", large)).doesNotContain(note);
    assertThat(run(Map.of(), "show", "--storage-engine=memory", "--quota-backend-bytes=4MiB"))
        .doesNotContain(note);
  }
}
