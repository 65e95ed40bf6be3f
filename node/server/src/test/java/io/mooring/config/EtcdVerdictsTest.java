package io.mooring.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.Sources;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the reading of settings with what etcd did, as etcd-verdicts.tsv records it. */
class EtcdVerdictsTest {

  private static final String SEE = "see ";

  @TempDir Path directory;

  /** A row of the table, which explains its columns. */
  private record Row(String etcd, String mooring, boolean isFile, String input, String remark) {}

  @BeforeEach
  void createFiles() throws IOException {
    Files.createDirectories(directory.resolve("used/member"));
  }

  @Test
  void eachRowHasItsVerdict() throws IOException {
    List<String> wrong = new ArrayList<>();
    for (Row row : rows()) {
      String verdict = "accepts";
      List<String> messages;
      try {
        messages = NodeConfig.read(settings(row), ConfigTestKit.ENGINES).warnings();
        verdict = messages.isEmpty() ? verdict : "warns";
      } catch (ConfigException refusal) {
        messages = List.of(refusal.getMessage());
        verdict = "refuses";
      }
      if (!verdict.equals(row.mooring)) {
        wrong.add(row + ": " + verdict + " " + messages);
      }
      assertThat(String.join("", messages)).doesNotContainPattern("\\p{Cc}");
    }
    assertThat(wrong).isEmpty();
  }

  @Test
  void whereOnlyEtcdStartsTheManualSaysWhy() throws IOException {
    String manual = Files.readString(Sources.root().resolve("docs/reference/differences.md"));
    for (Row row : rows()) {
      if (row.etcd.equals("starts") && row.mooring.equals("refuses")) {
        assertThat(row.remark).as(row.input).startsWith(SEE);
      }
      if (row.remark.startsWith(SEE)) {
        assertThat(manual).contains("\n| " + row.remark.substring(SEE.length()));
      }
    }
  }

  @Test
  void valuesMeanWhatTheyMeanToEtcd() throws IOException {
    List<Row> rows = rows().stream().filter(row -> row.remark.matches("[a-z-]+=.*")).toList();
    assertThat(rows).hasSizeGreaterThan(100);
    for (Row row : rows) {
      String flag = row.remark.substring(0, row.remark.indexOf('='));
      assertThat(flag + "=" + value(settings(row), flag)).as(row.input).isEqualTo(row.remark);
    }
  }

  private static Object value(Settings settings, String flag) {
    Setting setting = settings.get(flag);
    return switch (setting.flag().kind()) {
      case SWITCH -> setting.isTrue();
      case DURATION -> setting.durationNs();
      case TEXT -> NodeConfig.read(settings, ConfigTestKit.ENGINES).compaction().retention();
      default -> setting.number();
    };
  }

  private Settings settings(Row row) throws IOException {
    Map<String, String> environment = new HashMap<>();
    List<String> args = new ArrayList<>();
    if (row.isFile) {
      args.add("--config-file=" + Files.write(directory.resolve("c.yml"), bytes(row.input)));
    } else {
      for (String escaped : row.input.split(" ", -1)) {
        String word = new String(bytes(escaped), UTF_8);
        int equals = word.indexOf('=');
        if (word.startsWith("ETCD_")) {
          environment.put(word.substring(0, equals), word.substring(equals + 1));
        } else {
          args.add(word);
        }
      }
    }
    return ConfigTestKit.settings(environment, args.toArray(String[]::new));
  }

  private byte[] bytes(String escaped) {
    String used = directory.resolve("used").toString();
    return escaped.translateEscapes().replace("used", used).getBytes(ISO_8859_1);
  }

  private static List<Row> rows() throws IOException {
    try (InputStream in = EtcdVerdictsTest.class.getResourceAsStream("etcd-verdicts.tsv")) {
      return new String(in.readAllBytes(), UTF_8)
          .lines()
          .filter(line -> !line.isEmpty() && !line.startsWith("#"))
          .map(line -> (line + "\t").split("\t", -1))
          .map(cells -> new Row(cells[0], cells[1], cells[2].equals("file"), cells[3], cells[4]))
          .toList();
    }
  }
}
