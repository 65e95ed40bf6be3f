package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.admission.DiskSpaceMonitor;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.WriteBatch;
import io.mooring.api.testing.Covers;
import io.mooring.base.Resources;
import io.mooring.base.StartupException;
import io.mooring.config.CommandLineParser;
import io.mooring.config.NodeConfig;
import io.mooring.config.Settings;
import io.mooring.member.datadir.Engines;
import io.mooring.member.datadir.MemberFolder;
import io.mooring.testing.Calls;
import io.mooring.testing.JsonClient;
import io.mooring.testing.RandomHistory;
import io.mooring.testing.RawClient;
import io.mooring.testing.StoreContent;
import io.mooring.testing.TestNode;
import io.mooring.testing.Tools;
import io.mooring.testing.Users;
import java.io.File;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A start with another engine converts the store. {@code ConversionCrashIT} interrupts it. */
@Tag("gate")
class EngineConversionTest {

  private static final long MEBIBYTE = 1 << 20;
  private static final String PASSWORD = "secret";

  @TempDir Path data;
  private final int metricsPort = Tools.freePort();

  @AfterEach
  void removePlugIns() {
    Engines.registerPlugins(List.of());
  }

  @Test
  @Covers("F24")
  void aMemberKeepsAllItHasInEachOfTheSixDirections() {
    StoreContent before = null;
    for (String engine :
        List.of("lmdb", "rocksdb", "memory", "lmdb", "memory", "rocksdb", "lmdb")) {
      try (TestNode member = TestNode.start(data, engine, "--bcrypt-cost=4");
          RawClient client = new RawClient(member.clientPort())) {
        if (before == null) {
          Users.enable(client, PASSWORD);
        }
        RawClient root = client.as(Users.logIn(client, "root", PASSWORD));
        if (before == null) {
          new RandomHistory(root, 1).write(300);
        } else {
          assertThat(StoreContent.of(root)).as(engine).isEqualTo(before);
        }
        assertThat(Calls.put(client, "without", "a login").ok()).isFalse();
        Calls.put(root, "written by", engine).value();
        before = StoreContent.of(root);
        assertHoldsOnly(engine);
      }
    }
    assertThat(before.leases()).isNotEmpty();
  }

  @Test
  void withoutTheSettingAMemberKeepsItsEngine() {
    StoreContent before = fill("memory", 1);
    assertServes("memory", before);
    assertThat(data.resolve("member/engine-1")).isDirectory();
  }

  /** So it is with {@code memory} after a kill, until its first checkpoint. */
  @ParameterizedTest
  @ValueSource(strings = {"lmdb", "rocksdb"})
  void aStoreThatIsOnlyInTheLogIsConverted(String engine) {
    StoreContent before = fill("memory", 1);
    assertThat(data.resolve("member/engine-1").toFile().listFiles())
        .allMatch(checkpoint -> checkpoint.delete());
    for (String next : List.of(engine, "memory")) {
      TestNode.start(data, next).close();
      assertServes(next, before);
    }
  }

  @Test
  void optionsWithoutAnEngineAreThoseOfTheNewOne() {
    StoreContent before = fill("lmdb", 1);
    TestNode.start(data, "rocksdb", "--engine-option=compression=zstd,lmdb.read-ahead=false")
        .close();
    assertServes("rocksdb", before);
  }

  @Test
  void aHeapThatIsTooSmallIsRefusedWithTheFigures() {
    StoreContent before = fill("lmdb", 6);
    Resources small = new Resources(32 * MEBIBYTE, 1);
    assertThatThrownBy(() -> start("memory", small, disk -> disk, () -> false))
        .isInstanceOf(StartupException.class)
        .hasMessage(
            "storage-engine: cannot convert the store from lmdb to memory: the store needs about 6"
                + " MiB of heap, but memory can use only 4 MiB of this member's 32 MiB; increase"
                + " the heap to at least 64 MiB (-Xmx), or compact the history first. The store is"
                + " unchanged; to keep using it, restart with storage-engine lmdb");
    assertUnchanged("lmdb", before);
  }

  @Test
  void aDiskThatIsFullIsRefusedBeforeAnythingIsWritten() {
    StoreContent before = fill("memory", 3);
    UnaryOperator<DiskSpaceMonitor.Disk> tight =
        real -> {
          assertThat(data.resolve("member/engine-2")).doesNotExist();
          return new DiskSpaceMonitor.Disk(0, 32 * MEBIBYTE);
        };
    assertThatThrownBy(() -> start("lmdb", Resources.PROCESS, tight, () -> false))
        .hasMessageContaining("not enough disk space for a second store: 0 MiB are free");
    assertUnchanged("memory", before);
  }

  @Test
  void aStoreAboveTheLimitOfTheHeapIsConvertedFromItsFile() {
    StoreContent before = fill("memory", 6);

    start("lmdb", new Resources(32 * MEBIBYTE, 1), disk -> disk, () -> false).close();

    assertServes("lmdb", before);
  }

  @Test
  void aStoreThatFitsTheDiskOnlyWhenCompressedIsConverted() {
    StoreContent before = fill("lmdb", 40);
    File copy = data.resolve("member/engine-2").toFile();
    UnaryOperator<DiskSpaceMonitor.Disk> tight =
        real -> new DiskSpaceMonitor.Disk(36 * MEBIBYTE - sizeOf(copy), 128 * MEBIBYTE);

    start("rocksdb", Resources.PROCESS, tight, () -> false).close();

    assertServes("rocksdb", before);
  }

  private static long sizeOf(File file) {
    File[] inside = file.listFiles();
    return inside == null
        ? file.length()
        : Stream.of(inside).mapToLong(EngineConversionTest::sizeOf).sum();
  }

  @Test
  void aDiskThatFillsMeanwhileEndsTheConversion() {
    StoreContent before = fill("memory", 1);
    UnaryOperator<DiskSpaceMonitor.Disk> filling =
        real -> isCopying() ? new DiskSpaceMonitor.Disk(0, real.totalBytes()) : real;
    assertThatThrownBy(() -> start("lmdb", Resources.PROCESS, filling, () -> false))
        .hasMessageContaining("MiB of disk space in addition to the old one");
    assertUnchanged("memory", before);
  }

  @Test
  void aMemberThatIsClosedMeanwhileKeepsTheOldStore() {
    StoreContent before = fill("memory", 1);
    assertThatThrownBy(() -> start("lmdb", Resources.PROCESS, disk -> disk, this::isCopying))
        .hasMessageContaining("the member was closed");
    assertUnchanged("memory", before);
  }

  @Test
  void probesFindTheMemberAliveAndNotReady() {
    fill("memory", 1);
    List<String> answers = new ArrayList<>();
    AtomicBoolean asked = new AtomicBoolean();
    UnaryOperator<DiskSpaceMonitor.Disk> probing =
        real -> {
          if (isCopying() && !asked.getAndSet(true)) {
            answers.addAll(List.of(probe("/livez"), probe("/readyz")));
          }
          return real;
        };
    try (RunningMember member = start("lmdb", Resources.PROCESS, probing, () -> false)) {
      assertThat(member.core().opened.info.engine()).isEqualTo("lmdb");
      assertThat(probe("/readyz")).startsWith("200");
    }
    assertThat(answers)
        .containsExactly(
            "200 ok",
            "503 [-]storage failed: converting the store from memory to lmdb: copying 1 key");
  }

  @Test
  void aPlugInThatStoresSomethingElseDoesNotReplaceTheStore() {
    StoreContent before = fill("lmdb", 1);
    Engines.registerPlugins(List.of(new PlugIn(true)));
    assertThatThrownBy(() -> TestNode.start(data, "acme"))
        .hasMessageMatching(".*the new store has hash \\w{64}, expected \\w{64}.*");
    assertUnchanged("lmdb", before);
  }

  @Test
  @Covers("B73")
  void aPlugInIsNeededUntilItsStoreIsConverted() {
    StoreContent before = fill("lmdb", 1);
    Engines.registerPlugins(List.of(new PlugIn(false)));
    TestNode.start(data, "acme").close();
    assertServes("acme", before);

    Engines.registerPlugins(List.of());
    assertThatThrownBy(() -> TestNode.start(data, "lmdb"))
        .hasMessageContaining("to lmdb requires its current engine, acme, which is not installed");

    Engines.registerPlugins(List.of(new PlugIn(false)));
    TestNode.start(data, "lmdb").close();
    assertServes("lmdb", before);
  }

  /** {@code memory} under another name. A faulty one has a further row when it is opened again. */
  private static final class PlugIn implements EngineProvider {
    private final EngineProvider memory = Engines.find().provider("memory");
    private final AtomicInteger opened = new AtomicInteger();
    private final boolean faulty;

    PlugIn(boolean faulty) {
      this.faulty = faulty;
    }

    @Override
    public String name() {
      return "acme";
    }

    @Override
    public int formatVersion() {
      return 7;
    }

    @Override
    public MvccEngine open(EngineConfig config) {
      MvccEngine engine = memory.open(config);
      if (faulty && opened.incrementAndGet() == 2) {
        EngineState at = engine.state();
        WriteBatch batch = engine.begin();
        batch.tablePut(Table.META, new byte[] {1}, new byte[] {2});
        batch.commit(at.appliedIndex(), at.appliedTerm(), at.revision(), at.compactRevision());
      }
      return engine;
    }
  }

  /** Puts one key several times, with a value of nearly a mebibyte. */
  private StoreContent fill(String engine, int versions) {
    try (TestNode member = TestNode.start(data, engine);
        RawClient client = new RawClient(member.clientPort())) {
      for (int i = 0; i < versions; i++) {
        Calls.put(client, "key", "v".repeat(1_000_000)).value();
      }
      return StoreContent.of(client);
    }
  }

  private boolean isCopying() {
    return data.resolve("member/engine-2").toFile().exists();
  }

  private void assertUnchanged(String engine, StoreContent before) {
    assertHoldsOnly(engine);
    assertThat(data.resolve("member/engine-1")).isDirectory();
    assertServes(engine, before);
  }

  /** Starts the member without naming an engine. */
  private void assertServes(String engine, StoreContent expected) {
    try (TestNode member = TestNode.start(data, null);
        RawClient client = new RawClient(member.clientPort())) {
      assertThat(StoreContent.of(client)).isEqualTo(expected);
    }
    assertHoldsOnly(engine);
  }

  private void assertHoldsOnly(String engine) {
    assertThat(MemberFolder.format(data).engine()).isEqualTo(engine);
    assertThat(data.resolve("FORMAT")).hasSameTextualContentAs(data.resolve("member/FORMAT"));
    assertThat(data.resolve("member").toFile().list())
        .filteredOn(name -> name.startsWith("engine-") || name.equals("INSTALL"))
        .hasSize(1);
  }

  private RunningMember start(
      String engine,
      Resources resources,
      UnaryOperator<DiskSpaceMonitor.Disk> measured,
      BooleanSupplier closing) {
    String[] flags = {
      "--data-dir=" + data,
      "--storage-engine=" + engine,
      "--listen-client-urls=http://127.0.0.1:0",
      "--advertise-client-urls=http://127.0.0.1:0",
      "--listen-peer-urls=http://127.0.0.1:0",
      "--listen-metrics-urls=http://127.0.0.1:" + metricsPort,
      "--unsafe-no-fsync"
    };
    Settings settings = Settings.resolve(CommandLineParser.parse(flags).flags(), Map.of());
    Hooks hooks =
        new Hooks() {
          @Override
          public DiskSpaceMonitor.Disk disk(DiskSpaceMonitor.Disk real) {
            return measured.apply(real);
          }
        };
    Host host =
        new Host(resources, "", 4 * MEBIBYTE, (where, cause) -> {}, () -> {}, closing, hooks);
    return MemberStartup.run(NodeConfig.read(settings, Engines.find().names()), host, core -> {});
  }

  private String probe(String path) {
    HttpResponse<String> response = new JsonClient(metricsPort).get(path);
    return response.statusCode() + " " + response.body().strip();
  }
}
