package io.mooring.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.bench.client.Endpoint;
import io.mooring.bench.load.KeySpace;
import io.mooring.bench.load.Mix;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BenchOptionsTest {

  private static final List<String> ENGINES = List.of("lmdb", "memory", "rocksdb");

  private static BenchOptions parse(String line) {
    List<String> loads = new ArrayList<>();
    Map<String, String> values = new HashMap<>();
    String[] parts = line.split(" ?--", -1);
    if (!parts[0].isEmpty()) {
      loads.addAll(List.of(parts[0].split(" ", -1)));
    }
    for (int i = 1; i < parts.length; i++) {
      String[] option = parts[i].split("[ =]", 2);
      values.put(option[0], option[1]);
    }
    return BenchOptions.of(loads, values, ENGINES);
  }

  @Test
  void comparesAllEnginesUnderTheLoadOfARegistryByDefault() {
    BenchOptions options = parse("");
    assertThat(options.engines()).isEqualTo(ENGINES);
    assertThat(options.workloads()).containsExactly(BenchOptions.REGISTRY_CALLS);
    assertThat(options.endpoints()).isEmpty();
  }

  @Test
  void startsNoEngineWhenARunningServerIsNamed() {
    BenchOptions options = parse("put --endpoints https://db:2379,other");
    assertThat(options.engines()).isEmpty();
    assertThat(options.endpoints())
        .containsExactly(new Endpoint("db", 2379, true), new Endpoint("other", 2379, false));
    assertThat(parse("--endpoints=a --engines=lmdb").engines()).containsExactly("lmdb");
  }

  @Test
  void onlyTheQuietLoadHasAClusterByDefault() {
    assertThat(parse("quiet").members()).isEqualTo(3);
    assertThat(parse("quiet --members 1").members()).isOne();
    assertThat(parse("registry").members()).isOne();
  }

  @Test
  void sendsToAllMembersUnlessOthersAreChosen() {
    assertThat(parse("--members 3").recipients()).isEqualTo(Recipients.ALL);
    assertThat(parse("--members 3 --clients 1").recipients()).isEqualTo(Recipients.LEADER);
    assertThat(parse("--members 3 --to followers").recipients()).isEqualTo(Recipients.FOLLOWERS);
    assertThat(parse("--endpoints a,b,c --to leader").clusterSize()).isEqualTo(3);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--keys=                | --keys needs a value",
        "--keys many            | --keys: many is not a whole number from 10 to 100000000",
        "--members 9            | --members: 9 is not a whole number from 1 to 7",
        "--engines lmdb,foo     | --engines: foo is none of lmdb, memory, rocksdb",
        "--against redis        | --against: write etcd or etcd=/path/of/etcd, not redis",
        "--against etcd=/none   | --against: no program /none",
        "--keys 10,many         | --keys: many is not a whole number",
        "--keys 10,000          | commas separate values; write 10000",
        "--keys 10,20 --members 1,3 | only one option may have several values",
        "failover               | failover needs a cluster",
        "cold --endpoints a     | need servers that the benchmark starts",
        "quiet --endpoints a    | quiet measures members that it starts",
        "quiet-faults --members 1 | quiet-faults needs a cluster",
        "quiet --library rust   | --library: write go or java, not rust",
        "--user root            | --user is written NAME:PASSWORD",
        "--cert a               | --cert and --key belong together",
        "--data-dir /none      | --data-dir: no directory to write to: /none",
        "--output /none/a.html | --output: cannot write /none/a.html",
        "--to somebody         | --to: write leader, followers or all, not somebody",
        "--to followers        | --to followers needs a cluster: --members 3",
        "--endpoints ftp://x    | not an address like http://127.0.0.1:2379: ftp://x",
      })
  void namesWhatIsWrong(String line, String message) {
    assertThatThrownBy(() -> parse(line)).hasMessageContaining(message);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "fly        | unknown operation fly",
        "put=0      | put=0: a share is a whole number",
        "put,       | unknown operation",
        "range-0    | a range has 1 to 1000000 keys",
        "range-101  | a range of 101 keys needs at least as many: --keys 101",
      })
  void namesTheWrongPartOfALoad(String load, String message) {
    assertThatThrownBy(() -> Mix.parse(load, KeySpace.of(100, 256, 8)))
        .hasMessageContaining(message);
  }

  private static Map<String, String> ignored(String line) {
    return IgnoredOptions.find(parse(line), ENGINES);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          put --watchers 5 --idle 1           | --watchers, --idle
          put watch --watchers 5              | ''
          registry --members 3 --to leader    | --to
          quiet --keys 100 --warm-up 1        | --keys, --warm-up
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
          eureka --engines lmdb,memory | --engines: name only one for eureka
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
              .replaceAll(" ?--(against|output)[= ]\\S+", "")
              .replaceAll("--peer[= ]\\S+", "--peer=pom.xml"); // any file that exists
      assertThat(ignored(line)).as(command).isEmpty();
    }
  }

  @Test
  void describesTheSharesOfALoad() {
    Mix mix = Mix.parse("put=1,get=3", KeySpace.of(100, 256, 8));
    assertThat(mix.describe()).isEqualTo("25 % put, 75 % get");
    assertThat(mix.writes()).isTrue();
  }
}
