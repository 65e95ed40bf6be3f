package io.mooring.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.bench.load.Distribution;
import io.mooring.bench.load.KeySpace;
import io.mooring.bench.load.Mix;
import io.mooring.bench.options.EngineChoice;
import io.mooring.bench.options.HostApplication;
import io.mooring.bench.report.Criterion;
import io.mooring.bench.report.JsonReport;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.target.Recipients;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector.Credentials;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/** From a command line to what a run is to do. */
class PlanTest {

  private static final List<String> ENGINES = List.of("lmdb", "memory", "rocksdb");

  /** Has three engines that take any option, a backup of 20 keys, and a server named busy. */
  private static final class FakeProgram implements HostApplication {
    private final String commit;

    FakeProgram(String commit) {
      this.commit = commit;
    }

    @Override
    public String version() {
      return "1";
    }

    @Override
    public String commit() {
      return commit;
    }

    @Override
    public List<String> command() {
      return List.of();
    }

    @Override
    public List<String> engines() {
      return ENGINES;
    }

    @Override
    public Map<String, String> engineSettings(String engine, List<String> options) {
      return Map.of();
    }

    @Override
    public Duration parseDuration(String text) {
      return text.endsWith("ms")
          ? Duration.ofMillis(Long.parseLong(text.replace("ms", "")))
          : Duration.parse("PT" + text);
    }

    @Override
    public Path makeCertificates(Path directory) {
      throw new AssertionError("a plan starts nothing");
    }

    @Override
    public void readBackup(Path file, Consumer<KeyValue> each) {
      for (int i = 10; i < 30; i++) {
        each.accept(KeyValue.newBuilder().setKey(ByteString.copyFromUtf8("key" + i)).build());
      }
    }

    @Override
    public String readPage(Endpoint server, String path, Credentials credentials)
        throws IOException {
      if (!server.host().equals("busy")) {
        throw new IOException("Connection refused");
      }
      return "etcd_server_has_leader 1\ngrpc_server_started_total{grpc_method=\"Put\"} 7\n";
    }
  }

  private static final HostApplication PROGRAM = new FakeProgram("0a1b2c3d");
  private static final CommandSyntax USAGE = new CommandSyntax(PROGRAM);
  private static final CommandLine COMMAND = command();

  private static CommandLine command() {
    CommandSpec command = CommandSpec.create();
    command.addPositional(PositionalParamSpec.builder().type(String[].class).build());
    USAGE.declare(command);
    for (String ofLogin : List.of("--user", "--cacert")) {
      command.addOption(OptionSpec.builder(ofLogin).type(String.class).build());
    }
    return new CommandLine(command);
  }

  private static Plan parse(String line) {
    return parse(line, PROGRAM);
  }

  private static Plan parse(String line, HostApplication program) {
    ParseResult parsed = COMMAND.parseArgs(line.isEmpty() ? new String[0] : line.split(" ", -1));
    List<String> loads = List.of(parsed.matchedPositionalValue(0, new String[0]));
    PrintStream nowhere =
        new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
    return new Plan(
        loads,
        USAGE.arguments(parsed),
        withUser -> Credentials.NONE,
        program,
        new ProgressDisplay(nowhere));
  }

  private static WorkloadContext setup(String line) {
    return parse(line).steps.get(0).context();
  }

  private static List<String> engines(String line) {
    return parse(line).engines.stream().map(EngineChoice::name).toList();
  }

  private static List<Section> sections(Plan plan) {
    return plan.steps.get(0).workloads().stream().map(Workload::report).toList();
  }

  @Test
  void comparesAllEnginesUnderTheLoadOfARegistryByDefault() {
    assertThat(engines("")).isEqualTo(ENGINES);
    assertThat(sections(parse("")))
        .extracting(Section::name)
        .containsExactly("Calls of a service registry");
    assertThat(engines("catalogue eureka")).containsExactly("lmdb");
  }

  @ParameterizedTest
  @CsvSource({
    "'', 300000, records, 10000, true, 1, 4",
    "--keys 50, 50, records, 10000, true, 1, 4",
    "--production, 100000, records, 10000, true, 3, 4",
    "--production put, 100000, random, 200, false, 3, 4",
    "--quick, 80000, records, 10000, true, 1, 4",
    "--quick --keys 50, 50, records, 10000, true, 1, 4",
    "--quick --production, 80000, records, 10000, true, 3, 4",
    "--quick put, 10000, random, 200, false, 1, 4",
    "put --compaction 0.5s, 10000, random, 200, false, 1, 0.5",
    "put, 10000, random, 200, false, 1, 4",
    "put --versions 2, 10000, random, 200, false, 1, 0",
    "--endpoints a, 10000, random, 200, false, 1, 0",
    "--endpoints a --engines lmdb, 10000, random, 200, false, 1, 0"
  })
  void theDefaultsFollowTheKindOfRun(
      String line,
      int keys,
      String values,
      int leases,
      boolean leased,
      int members,
      double period) {
    WorkloadContext setup = setup(line);
    assertThat(setup.keySpace().count()).isEqualTo(keys);
    assertThat(setup.keySpace().data().describe()).contains(values);
    assertThat(setup.keySpace().leases()).isEqualTo(leases);
    assertThat(setup.keySpace().leased()).isEqualTo(leased);
    assertThat(setup.cluster().size()).isEqualTo(members);
    assertThat(setup.compaction().seconds()).isEqualTo(period);
    assertThat(ignored(line)).isEmpty();
  }

  @Test
  void aSectionNamesItsCompactionAndProduction() {
    assertThat(sections(parse("put watch cold failover --production --compaction 7")))
        .extracting(Section::description)
        .allSatisfy(text -> assertThat(text).contains("about every 7 s", "With --production"));
    List<Section> plain = sections(parse("put size --compaction off"));
    assertThat(plain.get(0).description()).endsWith("Compaction is off.");
    assertThat(plain.get(1).description()).doesNotContain("Compaction", "production");
  }

  @Test
  void everyOptionWithAValueHasAType() {
    assertThat(COMMAND.getCommandSpec().options())
        .filteredOn(option -> !option.typeInfo().isBoolean())
        .noneMatch(option -> option.paramLabel().startsWith("<"));
  }

  @Test
  void startsNoEngineWhenARunningServerIsNamed() {
    Plan plan = parse("put --endpoints https://db:2379,other");
    assertThat(plan.engines).isEmpty();
    assertThat(plan.run.endpoints())
        .containsExactly(new Endpoint("db", 2379, true), new Endpoint("other", 2379, false));
    assertThat(engines("--endpoints=a --engines=lmdb")).containsExactly("lmdb");
  }

  @Test
  void anEngineMayComeAgainWithOtherSettings() {
    Plan plan = parse("--engines RocksDB,rocksdb,rocksdb:compression=zstd:path=a:b");
    assertThat(plan.targetCount()).isEqualTo(2);
    assertThat(plan.engines.get(1).options(List.of("x=1")))
        .containsExactly("x=1", "rocksdb.compression=zstd", "rocksdb.path=a:b");
  }

  @Test
  void eachLoadHasItsOwnDefaultsAndTakesOptionsFromAnyPlace() {
    List<Section> usual = sections(parse("watch quiet"));
    assertThat(usual.get(0).description()).startsWith("1,000 watchers");
    assertThat(usual.get(1).description()).contains(" 2,000 watchers", "For 180 s");
    assertThat(sections(parse("--watchers 70 watch --seconds 2m quiet --idle 5s")))
        .allMatch(section -> section.description().contains("70 watchers"))
        .anyMatch(section -> section.description().matches(".*idle for 5 s.*For 120 s.*"));
  }

  @Test
  void warnsBeforeTheRunIfTheBuildHasNoCommit() {
    assertThat(parse("put").warnings).isEmpty();
    assertThat(parse("put", new FakeProgram(HostApplication.UNKNOWN_COMMIT)).warnings)
        .singleElement()
        .asString()
        .contains("Git checkout");
  }

  @Test
  void eachReplicaCountIsOneStep() {
    assertThat(parse("fleet --normal-load --replicas 0,16").steps)
        .extracting(step -> ((FleetBench) step.workloads().get(0)).replicas)
        .containsExactly(0, 16);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --replicas 17                               | --replicas: must be an integer from 0 to 16
          --normal-load --renewals-only --rate 5      | --renewals-only cannot be used with --rate
          --normal-load --restart-member --replicas 1 | cannot be used with --replicas
          """)
  void invalidFleetOptionsAreRejected(String options, String message) {
    assertThatThrownBy(() -> parse("fleet " + options))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(message);
  }

  @Test
  void theNormalLoadHasItsOwnDefaults() {
    Plan usual = parse("fleet --normal-load");
    assertThat(sections(usual).get(0).description())
        .contains("1,000 clients", "5 of 250 services", "180 to 240 s")
        .contains("15 s lease every 5 s", "2,000 renewals per second", "60 lists, 25 gets");
    assertThat(usual.steps.get(0).workloads().get(0).rounds.count()).isOne();

    assertThat(sections(parse("fleet --normal-load --rate 0")).get(0).description())
        .contains("2,000 renewals per second");
    assertThat(
            sections(parse("fleet --normal-load --renewals-only --instances 500"))
                .get(0)
                .description())
        .contains("100 renewals per second")
        .doesNotContain("lists");
    Plan given = parse("fleet --rounds 2 --normal-load --warm-up 20 --seconds 10 --rate 70");
    assertThat(given.ignoredOptions).isEmpty();
    assertThat(sections(given).get(0).description()).contains("70 per second", "20 to 30 s");
    assertThat(given.steps.get(0).workloads().get(0).rounds.count()).isEqualTo(2);
  }

  @Test
  void everyLoadCanReportBeforeItHasMeasured() {
    for (Workload load : Workloads.all(setup(""))) {
      assertThat(load.report().snapshot(text -> text).metrics()).as(load.name()).isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource({"'', 14", "watch, 14", "put --rounds 5, 5", "put --seconds 20, 3", "restart, 3"})
  void theRoundsFitTheTimeUnlessTheyAreGiven(String line, int rounds) {
    assertThat(parse(line).steps.get(0).workloads().get(0).rounds.count()).isEqualTo(rounds);
  }

  @ParameterizedTest
  @CsvSource({
    "--quick, 3, 0.5, 3",
    "watch --quick --rounds 5, 3, 0.5, 5",
    "--quick --seconds 0.25 --warm-up 1.5s, 1.5, 0.25, 3"
  })
  void explicitOptionsOverrideAQuickRun(String line, double warmUp, double seconds, int rounds) {
    Plan plan = parse(line);
    TwoPhaseWorkload load = (TwoPhaseWorkload) plan.steps.get(0).workloads().get(0);
    assertThat(load.warmUp.maxSeconds()).isEqualTo(warmUp);
    assertThat(load.seconds).isEqualTo(seconds);
    assertThat(load.rounds.count()).isEqualTo(rounds);
    assertThat(plan.ignoredOptions).isEmpty();
    assertThat(plan.warnings).singleElement().asString().contains("can't tell");
  }

  @Test
  void everyWorkloadAcceptsFractionalDurations() {
    for (Workload load : Workloads.all(setup(""))) {
      String members = load.scope.startsOwnMembers() ? "" : " --members 3";
      Plan plan = parse(load.name() + members + " --seconds 0.5s --warm-up 0.5s --idle 0.5s");
      assertThat(sections(plan).get(0).description()).doesNotContain(" 0 s", ".0 s");
      assertThat(load.report().description()).doesNotContain(".0 s");
    }
    assertThat(sections(parse("restart quiet --seconds 1.5s")))
        .extracting(Section::description)
        .satisfiesExactly(
            restart -> assertThat(restart).contains("after 1.5 s"),
            quiet -> assertThat(quiet).contains("For 2 s"));
  }

  @ParameterizedTest
  @CsvSource({"--keys 2000, small_store", "--quick, quick_run", "'', ''"})
  void sizesAreUnreliableForASmallStoreOrAQuickRun(String line, String doubts) {
    Plan plan = parse(line);
    Results results = new Results(plan, "", "");
    Plan.Step step = plan.steps.get(0);
    results.begin(
        step,
        new Workload(step.context(), Workload.Scope.ANY_SERVER) {
          @Override
          void measure(Turn turn) {
            throw new AssertionError("a report measures nothing");
          }

          @Override
          String describe() {
            return "";
          }

          @Override
          String name() {
            return "size";
          }

          @Override
          List<Metric> mainMetrics() {
            List<Metric> sizes =
                Stream.of(Criterion.MEMORY, Criterion.DISK)
                    .map(need -> Metric.bytes("", "").forCriterion(need))
                    .toList();
            ENGINES.forEach(engine -> sizes.forEach(size -> size.add(engine, 1)));
            return sizes;
          }
        });
    results.finish();
    JsonObject json = new JsonObject(JsonReport.of(results.report()));
    assertThat(json.getJsonObject("verdict").getJsonArray("doubts").encode())
        .isEqualTo(doubts.isEmpty() ? "[]" : "[\"" + doubts + "\"]");
    assertThat(json.getJsonArray("warnings").encode().contains("unflushed"))
        .isEqualTo(doubts.equals("small_store"));
  }

  @Test
  void eachTargetFollowsEachOtherEquallyOften() {
    assertThat(IntStream.range(0, 6).mapToObj(round -> Rounds.order(round, ENGINES)))
        .doesNotHaveDuplicates();
  }

  @Test
  void onlyACandidateThatMayNotBeAtFaultForbidsAdvice() {
    assertThat(doubtsAfterLosing("memory", "memory has ended by itself: cannot listen"))
        .containsExactly("lost_candidate");
    assertThat(doubtsAfterLosing("memory", Targets.TOO_LARGE + ": 9 GiB")).isEmpty();
    assertThat(doubtsAfterLosing("etcd", "etcd has ended by itself")).isEmpty();
  }

  private static JsonArray doubtsAfterLosing(String target, String cause) {
    Plan plan = parse("put");
    Results results = new Results(plan, "", "");
    MixBench load = (MixBench) plan.steps.get(0).workloads().get(0);
    load.throughput.add("lmdb", 100).add("rocksdb", 100);
    results.recordFailure(target, cause);
    load.throughput.add("memory", 100);
    results.begin(plan.steps.get(0), load);
    results.finish();
    return new JsonObject(JsonReport.of(results.report()))
        .getJsonObject("verdict")
        .getJsonArray("doubts");
  }

  @Test
  void aCurveOfSizesMayHaveUnits() {
    assertThat(parse("put --value-size 100,4KiB").steps)
        .extracting(step -> step.arguments().number("--value-size"))
        .containsExactly(100, 4_096);
  }

  @Test
  void choosesTheData() {
    assertThat(setup("put").keySpace().data().describe()).endsWith("random values of 256 bytes");
    assertThat(setup("--values records").keySpace().data().describe())
        .endsWith("records of 850 bytes");
    assertThat(setup("--from pom.xml").keySpace().count()).isEqualTo(20);
    assertThat(setup("--distribution zipfian").keySpace().distribution())
        .isEqualTo(Distribution.ZIPFIAN);
  }

  @Test
  void theMixOfAServerFollowsTheNamedLoadsWhichGoOnWithoutIt() {
    assertThat(sections(parse("size --like busy")))
        .extracting(Section::name)
        .containsExactly("size", "put=1000");
    Plan plan = parse("size --like gone");
    assertThat(sections(plan)).extracting(Section::name).containsExactly("size");
    assertThat(plan.warnings).singleElement().asString().contains("Connection refused");
  }

  @Test
  void onlyTheQuietLoadHasAClusterByDefault() {
    assertThat(setup("put quiet").cluster().size()).isEqualTo(3);
    assertThat(setup("quiet --members 1").cluster().size()).isOne();
    assertThat(setup("watch").cluster().size()).isOne();
  }

  @Test
  void sendsToAllMembersUnlessOthersAreChosen() {
    assertThat(setup("--members 3").cluster().recipients()).isEqualTo(Recipients.ALL);
    assertThat(setup("--members 3 --clients 1").cluster().recipients())
        .isEqualTo(Recipients.LEADER);
    assertThat(setup("--members 3 --to followers").cluster().recipients())
        .isEqualTo(Recipients.FOLLOWERS);
    assertThat(setup("--endpoints a,b,c --to leader").cluster().size()).isEqualTo(3);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--keys=                | --keys requires a value",
        "--keys many            | --keys: must be an integer from 10 to 100000000",
        "--members 9            | --members: must be an integer from 1 to 7",
        "--engines lmdb,foo     | --engines: unknown engine foo; available engines: lmdb, memory",
        "--against redis        | --against: must be etcd or etcd=/path/to/etcd",
        "--against etcd=/none   | --against: /none is not an executable file",
        "--keys 10,many         | --keys: must be an integer",
        "--keys 10,000          | commas separate multiple values; use 10000",
        "--keys 10,20 --members 1,3 | only one option can have multiple values",
        "failover               | failover requires a cluster",
        "cold --endpoints a     | cold cannot be used with --endpoints",
        "quiet --endpoints a    | quiet cannot be used with --endpoints",
        "--leases 5 --endpoints a | --leases cannot be used with --endpoints",
        "--members 3 --endpoints a | --members cannot be used with --endpoints",
        "--production --endpoints a | --production cannot be used with --endpoints",
        "--compaction 2s --endpoints a | --compaction cannot be used with --endpoints",
        "restart --production   | restart does not support --production",
        "sizing --members 3     | sizing starts its own Mooring members",
        "--engines rocksdb:zstd | --engines: settings must have the form NAME=VALUE",
        "--seconds 0.01s        | --seconds: must be a duration from 0.1s to 1h",
        "--quick soak           | --quick supports only request mixes, watch and size",
        "--value-size 2MiB      | --value-size: must be from 10 to 1MiB",
        "--values text          | --values: must be random or records",
        "range-21 --from pom.xml | at least that many: the backup has 20",
        "--like gone            | --like: http://gone:2379: Connection refused",
        "put purge | the purge workload was removed in 0.5.0; `mooring help bench all`",
        "capacity --max-instances 100 | --instances, so that must not exceed --max-instances",
        "quiet --library rust   | --library: must be go or java",
        "--data-dir /none      | --data-dir: /none is not a writable directory",
        "--output /none/a.html | --output: cannot write /none/a.html",
        "--to somebody         | --to: must be leader, followers or all",
        "--to followers        | --to followers requires a cluster; use --members 3",
        "--endpoints ftp://x    | --endpoints: not an address",
      })
  void namesWhatIsWrong(String line, String message) {
    assertThatThrownBy(() -> parse(line)).hasMessageContaining(message);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "fly        | unknown workload or operation",
        "put=0      | the weight of an operation must be an integer",
        "put,       | unknown workload or operation",
        "range-0    | N must be from 1 to 1000000",
        "range-101  | a range of 101 keys needs a store with at least that many: use --keys 101",
      })
  void namesTheWrongPartOfALoad(String load, String message) {
    assertThatThrownBy(() -> Mix.parse(load, KeySpace.of(100, 256, 8)))
        .hasMessageContaining(message);
  }

  private static Map<String, String> ignored(String line) {
    return parse(line).ignoredOptions;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          put --watchers 5 --idle 1           | --watchers, --idle
          put watch --watchers 5              | ''
          quiet --members 3 --to leader       | --to
          fleet --rate 5 --restart-member     | --rate, --restart-member
          fleet --renewals-only               | --renewals-only
          put --replicas 2                    | --replicas
          put --peer-delay 0.002s             | --peer-delay
          quiet --keys 100 --warm-up 1        | --keys, --warm-up
          failover --production --warm-up 2   | ''
          fill --compaction off               | --compaction
          size --rounds 2                     | --rounds
          consul --watchers 5                 | ''
          consul --watchers 5 --jobs writes   | --watchers
          put --to leader                     | --to
          put --to leader --members 1,3       | ''
          put --user a:b                      | --user
          put --endpoints a --cacert pom.xml  | --cacert
          put --endpoints https://a --cacert pom.xml --user a:b | ''
          put --endpoints a --engine-option a=1 | --engine-option
          catalogue --engine-option lmdb.a=1,rocksdb.b=2 | --engine-option for rocksdb
          size --distribution zipfian         | --distribution
          fill --leases 5 --versions 2        | --leases
          cold --order sorted                 | --order
          put --from pom.xml --keys 50        | --keys
          --like https://busy --cacert pom.xml | ''
          --engines lmdb,lmdb                 | a duplicate entry in --engines
          put eureka --engines lmdb,memory    | ''
          """)
  void namesTheOptionsWithoutEffect(String line, String options) {
    assertThat(String.join(", ", ignored(line).keySet())).isEqualTo(options);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          put --watchers 10,100        | --watchers has no effect: it is not used by put
          size --endpoints a           | --endpoints has no effect: it is not used by size
          quiet --from pom.xml         | --from has no effect: it is not used by quiet
          --from pom.xml --keys 10,20  | --keys has no effect: the data comes from --from
          eureka --engines lmdb,memory | --engines: only one engine can be used with eureka
          """)
  void refusesARunThatWouldNotShowWhatIsAskedFor(String line, String message) {
    assertThatThrownBy(() -> ignored(line)).hasMessage(message);
  }

  @Test
  void everyOptionOfThePublishedReportsHasAnEffect() throws IOException {
    List<Path> reports;
    try (Stream<Path> files = Files.list(Path.of("../docs/reports"))) {
      reports = files.filter(file -> file.toString().endsWith(".json")).toList();
    }
    assertThat(reports).isNotEmpty();
    for (Path report : reports) {
      String command = new JsonObject(Files.readString(report)).getString("command");
      String line =
          command
              .replaceFirst(".*mooring bench ?", "")
              .replaceAll(" ?--(against|output|markdown)[= ]\\S+", "")
              .replaceAll("--(peer|from)[= ]\\S+", "--$1=pom.xml") // any file that exists
              .strip();
      assertThat(ignored(line)).as(command).isEmpty();
    }
  }

  @Test
  void describesTheSharesOfALoad() {
    Mix mix = Mix.parse("put=1,get=3", KeySpace.of(100, 256, 8));
    assertThat(mix.describe()).isEqualTo("25% put, 75% get");
    assertThat(mix.writes()).isTrue();
  }
}
