package io.mooring.it.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mooring.client.MooringClient;
import io.mooring.client.ServiceInstance;
import io.mooring.client.Tls;
import io.mooring.it.ServerProcess;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.Sources;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows docs/operate/production.md, docs/operate/recovery.md and docs/operate/backup.md: it runs
 * every fenced block of commands and writes every file, in order. The first line of a block says
 * where it runs, or which file it is.
 *
 * <p>A machine is a directory and three ports on the loopback address. The test stands in for what
 * needs root or another host: {@code apt}, {@code scp}, {@code sudo}, {@code chown}, and systemd,
 * whose commands it takes from the package's units. The application is the Java client with the
 * page's properties.
 */
class ProductionPageIT {

  private static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final Path UNITS = Sources.root().resolve("conf/packages/deb");
  private static final Pattern BLOCK = Pattern.compile("(?s)```\\w*\n(?:# ([^\n]+)\n)?(.*?)```");
  private static final Pattern HOST =
      Pattern.compile("(10\\.0\\.0\\.([1-4])|0\\.0\\.0\\.0|127\\.0\\.0\\.1)(?::(2379|238[01]))?");
  private static final Pattern SCP = Pattern.compile("scp -r (\\S+) 10\\.0\\.0\\.([1-4]):(\\S+)");
  private static final Pattern POSITION = Pattern.compile("term (\\d+), index (\\d+)");
  private static final String RECOVER = "Recover from a loss of quorum";
  private static final String RESTORE = "Restore under systemd";
  private static final String OFFER = "/config/shop/shop/offer";

  @TempDir Path directory;

  private final List<Machine> machines = new ArrayList<>();
  private final List<String> sectionsLeft = new ArrayList<>();

  /** The lines whose effect lasts in the shell of the workstation. */
  private final StringBuilder session = new StringBuilder();

  /** The files of machines, by path, as the page has them. */
  private final Map<String, String> files = new HashMap<>();

  private Path workstation;

  /** The machines that a loss of the majority has left. */
  private List<Machine> survivors = List.of();

  @BeforeEach
  void prepare() throws IOException {
    workstation = Files.createDirectory(directory.resolve("workstation"));
    for (String name : List.of("a", "b", "c")) {
      machines.add(new Machine(name, machines.size() + 1));
    }
    for (String name : List.of("production.md", "recovery.md", "backup.md")) {
      String page = Sources.read(Sources.root().resolve("docs/operate").resolve(name));
      sectionsLeft.addAll(List.of(page.split("(?m)^## ", -1)));
    }
  }

  @AfterEach
  void stop() {
    machines.forEach(Machine::kill);
  }

  @Test
  @Tag("gate")
  void thePageLeadsFromEmptyMachinesToAClusterInOperation() throws Exception {
    Path promtool = Tools.need("promtool", "prometheus");
    assertThat(follow("Install").lines().filter(line -> line.contains("https://"))).hasSize(3);
    for (Machine machine : machines) {
      assertThat(machine.server.output())
          .doesNotContain("TLS connection")
          .doesNotContainPattern("TLS handshake with \\S+ failed");
    }

    follow("Enable authentication");
    assertThat(
            shell(
                workstation,
                session + "ETCDCTL_USER= ETCDCTL_PASSWORD= mooring get a 2>&1 || true"))
        .containsPattern("user name is empty|--user");

    follow("Connect an application");
    try (MooringClient shop = application()) {
      var _ = shop.blocking().register(ServiceInstance.builder("shop", "http://h:1").build());
      assertThat(shop.blocking().instances("shop")).hasSize(1);
      assertThat(shop.blocking().get(OFFER)).isPresent();
      assertThatThrownBy(() -> shop.blocking().put(OFFER, "pears"))
          .hasMessageContaining("permission denied");
    }

    follow("Schedule backups");
    assertThat(machines.get(0).onlyBackup()).isNotEmptyFile();

    follow("Set up alerts");
    Files.copy(
        Sources.root().resolve("conf/monitoring/alerts.yml"), workstation.resolve("alerts.yml"));
    shell(workstation, promtool + " check config prometheus.yml");
    for (Machine machine : machines) {
      assertThat(Files.readString(workstation.resolve("prometheus.yml")))
          .contains("127.0.0.1:" + machine.port("2381"));
      MetricsPage metrics = MetricsPage.of(machine.port("2381"));
      assertThat(metrics.value("mooring_backup_last_timestamp_seconds")).isPositive();
    }
    assertThat(shell(directory, "cat */var/log/mooring/audit.log"))
        .containsPattern("\"user\":\"shop\".*" + OFFER);

    Machine lost = machines.get(2);
    lost.kill();
    shell(lost.root, "rm -r var/lib/mooring/member");
    follow("Replace a failed member");
    awaitReady();
    await()
        .atMost(PATIENCE)
        .untilAsserted(() ->
            assertThat(shell(directory, "cat */var/log/mooring/audit.log"))
                .contains("member-remove", "member-add", "member-promote"));
    // Only with the new member's vote is there a majority now.
    machines.get(0).stop();
    atWorkstation("mooring put " + OFFER + " plums --command-timeout 60s");
    machines.get(0).start();
    awaitReady();

    String forgotten = password("root");
    follow("Reset the root password");
    assertThat(password("root")).isNotEqualTo(forgotten);
    assertThat(atWorkstation("mooring get " + OFFER + " --command-timeout 60s")).contains("plums");

    assertThat(sectionsLeft)
        .as("sections with blocks, which the other test follows")
        .filteredOn(text -> text.contains("```"))
        .extracting(text -> text.substring(0, text.indexOf('\n')))
        .containsExactly(RECOVER, RESTORE);
  }

  @Test
  @Tag("deployments")
  void aClusterThatHasGrownIsRecoveredAndRestored() throws Exception {
    follow("Install");
    follow("Enable authentication");
    atWorkstation("mooring put " + OFFER + " pears --command-timeout 60s");
    atWorkstation("mooring snapshot save backup.db");
    Path backup = workstation.resolve("backup.db");

    Machine late = addMachine("d");
    machines.get(2).stop();
    atWorkstation("mooring put " + OFFER + " quinces --command-timeout 60s");
    survivors = List.of(machines.get(2), late);
    for (Machine machine : machines.subList(0, 2)) {
      machine.kill();
      shell(machine.root, "rm -r var/lib/mooring/member");
    }
    for (Machine machine : machines.subList(0, 2)) {
      machine.start();
      machine.server.awaitOutput("waiting for");
    }
    follow(RECOVER);
    assertThat(newestSurvivor()).as("which is no founder").isSameAs(late);
    awaitReady();
    assertOneClusterServes("quinces");

    for (Machine machine : machines) {
      Files.copy(backup, machine.path("/var/backups/mooring/restore.db"));
    }
    follow(RESTORE);
    awaitReady();
    assertOneClusterServes("pears");
  }

  /** Repeats the installation for a machine that initial-cluster does not list. */
  private Machine addMachine(String name) throws Exception {
    awaitReady();
    Machine added = new Machine(name, machines.size() + 1);
    machines.add(added);
    added.install();
    atWorkstation("mooring cert member %s=10.0.0.%s".formatted(name, added.number));
    atWorkstation("scp -r certs/%s 10.0.0.%s:etc/mooring/certs".formatted(name, added.number));
    for (String file : files.keySet()) {
      writeFile(added, file);
    }
    added.start();
    added.awaitReady();
    return added;
  }

  /** Chooses as the page says, by what {@code mooring recover} has shown. */
  private Machine newestSurvivor() {
    return survivors.stream()
        .max(Comparator.comparingLong((Machine it) -> it.term).thenComparingLong(it -> it.index))
        .orElseThrow();
  }

  /** The login shows that the cluster has its users, and the list that all members are in it. */
  private void assertOneClusterServes(String offer) throws Exception {
    assertThat(atWorkstation("mooring get " + OFFER + " --command-timeout 60s")).contains(offer);
    assertThat(atWorkstation("mooring member list --command-timeout 60s").lines())
        .filteredOn(line -> line.contains("https://"))
        .hasSameSizeAs(machines);
  }

  /** Runs the blocks of a section, and returns the output of its last command. */
  private String follow(String heading) throws Exception {
    String section =
        sectionsLeft.stream()
            .filter(text -> text.startsWith(heading + "\n"))
            .findAny()
            .orElseThrow();
    sectionsLeft.remove(section);
    String output = "";
    for (MatchResult block : BLOCK.matcher(section).results().toList()) {
      String where = block.group(1);
      assertThat(where).as("the first line of %s", block.group()).isNotNull();
      if (!where.startsWith("on ")) {
        writeFile(where, block.group(2));
        continue;
      }
      for (String command : block.group(2).replace("\\\n", "").lines().toList()) {
        switch (where) {
          case "on your workstation" -> output = atWorkstation(command);
          case "on the replaced machine" -> machines.get(2).run(command);
          case "on one machine" -> machines.get(0).run(command);
          case "on each survivor" -> {
            for (Machine machine : survivors) {
              machine.run(command);
            }
          }
          case "on the chosen survivor" ->
              newestSurvivor()
                  .run(command.replace("--confirm c", "--confirm " + newestSurvivor().name));
          case "on each other machine" -> {
            for (Machine machine : machines) {
              if (machine != newestSurvivor()) {
                machine.run(command);
              }
            }
          }
          case "on each machine" -> {
            for (Machine machine : machines) {
              machine.run(command);
            }
          }
          default -> throw new AssertionError("no such place: " + where);
        }
      }
    }
    return output;
  }

  private void writeFile(String name, String text) throws IOException {
    if (!name.startsWith("/")) {
      Files.writeString(workstation.resolve(name), machines.get(0).withHosts(text));
      return;
    }
    files.put(name, text);
    for (Machine machine : machines) {
      writeFile(machine, name);
    }
  }

  private void writeFile(Machine machine, String name) throws IOException {
    String own =
        files
            .get(name)
            .replace("name: a\n", "name: " + machine.name + "\n")
            .replace("-urls: https://10.0.0.1:", "-urls: https://10.0.0." + machine.number + ":");
    if (own.contains("<contents of backup.password>")) {
      own = own.replace("<contents of backup.password>", password("backup"));
    }
    own = own.replace("<contents of cluster.token>", read("cluster.token"));
    Files.writeString(machine.path(name), machine.localized(own));
  }

  private String atWorkstation(String command) throws Exception {
    Matcher copy = SCP.matcher(command);
    if (copy.matches()) {
      Path home = machines.get(Integer.parseInt(copy.group(2)) - 1).root;
      return shell(workstation, "cp -r " + copy.group(1) + " " + home.resolve(copy.group(3)));
    }
    String line = machines.get(0).withHosts(command) + "\n";
    if (line.matches("(?s)(export|unset|umask) .*")) {
      session.append(line);
      return "";
    }
    if (line.startsWith("mooring status")) {
      awaitReady();
    }
    return shell(workstation, session + line);
  }

  private MooringClient application() throws IOException {
    Properties properties = new Properties();
    properties.load(
        new StringReader(Files.readString(workstation.resolve("application.properties"))));
    Path deployedCa = Path.of(properties.getProperty("mooring.tls.ca-file")).getFileName();
    String user = properties.getProperty("mooring.username");
    return MooringClient.builder()
        .endpoints(properties.getProperty("mooring.endpoints"))
        .tls(Tls.trusting(workstation.resolve("certs/a").resolve(deployedCa)))
        .user(user, password(user))
        .timeout(PATIENCE)
        .build();
  }

  private String password(String user) throws IOException {
    String password = read(user + ".password");
    assertThat(password).as("usable in a URL, as Eureka clients need").matches("\\p{Alnum}{12,}");
    return password;
  }

  private String read(String name) throws IOException {
    return Files.readString(workstation.resolve(name)).strip();
  }

  private void awaitReady() {
    machines.forEach(Machine::awaitReady);
  }

  /** Runs a script, which must succeed, and returns its output. */
  private static String shell(Path in, String script) throws Exception {
    String mooring =
        ServerProcess.javaCommand().stream()
            .collect(Collectors.joining("' '", "mooring() { '", "' \"$@\"; }\n"));
    ProcessBuilder builder =
        new ProcessBuilder("sh", "-ec", mooring + script)
            .directory(in.toFile())
            .redirectErrorStream(true);
    builder.environment().keySet().removeIf(name -> name.startsWith("ETCD"));
    Process process = builder.start();
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as("%s%n%s", script, output).isZero();
    return output;
  }

  /** Returns the value of a setting in a unit of the package. */
  private static String setting(String unit, String name) {
    return Sources.read(UNITS.resolve(unit))
        .lines()
        .filter(line -> line.startsWith(name + "="))
        .map(line -> line.substring(name.length() + 1))
        .findFirst()
        .orElseThrow(() -> new AssertionError(unit + " has no " + name));
  }

  private final class Machine {
    final String name;
    final int number;
    final Path root;
    private final Map<String, Integer> ports = new HashMap<>();
    private @Nullable ServerProcess server;

    // The end of the log, as mooring recover has shown it.
    private long term;
    private long index;

    Machine(String name, int number) throws IOException {
      this.name = name;
      this.number = number;
      this.root = Files.createDirectory(directory.resolve(name));
    }

    int port(String onPage) {
      return ports.computeIfAbsent(onPage, any -> Tools.freePort());
    }

    Path path(String absolute) {
      return root.resolve(absolute.substring(1));
    }

    /** Replaces the hosts and ports of the page; those without a number are this machine's. */
    String withHosts(String text) {
      return HOST.matcher(text.replace("10.0.0.0/16", "127.0.0.0/8"))
          .replaceAll(host -> {
            Machine meant =
                host.group(2) == null ? this : machines.get(Integer.parseInt(host.group(2)) - 1);
            return "127.0.0.1" + (host.group(3) == null ? "" : ":" + meant.port(host.group(3)));
          });
    }

    String localized(String text) {
      return withHosts(text).replaceAll("(?<=[ =])/(etc|var)/", root + "/$1/");
    }

    void run(String line) throws Exception {
      String command = line.replaceFirst("^sudo (-u mooring )?", "");
      if (command.startsWith("apt install ")) {
        install();
      } else if (command.matches("systemctl (start|enable --now)( --no-block)? mooring")) {
        start();
      } else if (command.equals("systemctl stop mooring")) {
        stop();
      } else if (command.equals("systemctl restart mooring")) {
        stop();
        start();
        awaitReady();
      } else if (command.matches("mooring recover --config-file \\S+")) {
        MatchResult position =
            POSITION.matcher(shell(root, localized(command))).results().findFirst().orElseThrow();
        term = Long.parseLong(position.group(1));
        index = Long.parseLong(position.group(2));
      } else if (command.equals("systemctl start mooring-backup")) {
        String unit = "mooring-backup.service";
        String environment = setting(unit, "EnvironmentFile").substring(1);
        String save = setting(unit, "ExecStart").replace("/usr/bin/", "");
        // The test must not depend on how full the disk of its machine is.
        String defaults = setting(unit, "Environment") + " BACKUP_MIN_FREE=0";
        shell(root, localized("set -a; " + defaults + "; . " + environment + "; " + save));
      } else if (!command.startsWith("chown ")) {
        shell(root, localized(command));
      }
    }

    private void install() throws IOException {
      for (String made :
          List.of(
              "/etc/mooring",
              "/etc/default",
              "/var/backups/mooring",
              "/var/lib/" + setting("mooring.service", "StateDirectory"),
              "/var/log/" + setting("mooring.service", "LogsDirectory"))) {
        Files.createDirectories(path(made));
      }
    }

    private void start() {
      List<String> command = List.of(localized(setting("mooring.service", "ExecStart")).split(" "));
      server = ServerProcess.bare(Map.of(), command.subList(1, command.size()));
    }

    void awaitReady() {
      server.awaitOutput("ready to serve client requests");
      await()
          .atMost(PATIENCE)
          .ignoreExceptions()
          .untilAsserted(() ->
              assertThat(MetricsPage.get(port("2381"), "/readyz"))
                  .as(server.output())
                  .isEqualToIgnoringWhitespace("ok"));
    }

    void stop() {
      if (server != null) {
        server.sigterm();
        assertThat(server.awaitEnd()).as(server.output()).isZero();
        kill();
      }
    }

    void kill() {
      if (server != null) {
        server.close();
        server = null;
      }
    }

    Path onlyBackup() throws IOException {
      try (Stream<Path> files = Files.list(path("/var/backups/mooring"))) {
        List<Path> backups = files.toList();
        assertThat(backups).hasSize(1);
        return backups.get(0);
      }
    }
  }
}
