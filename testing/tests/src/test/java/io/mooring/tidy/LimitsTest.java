package io.mooring.tidy;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.base.BackPressure;
import io.mooring.base.Limits;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.config.Flag;
import io.mooring.config.FlagCatalogue;
import io.mooring.dialect.consul.http.ConsulLimits;
import io.mooring.testing.Sources;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * docs/reference/limits.md says the same as {@link Limits}: it has each constant with its value,
 * and the flags, metrics and errors that it names exist. A row names its constant in a hidden
 * comment.
 *
 * <pre>
 *   WATCH_RESPONSE_BYTES = 8L << 20     | size<!--WATCH_RESPONSE_BYTES--> | 8 MiB, 1/8 of the heap
 *   WATCH_RESPONSE_BYTES_HEAP_PART = 8
 * </pre>
 */
class LimitsTest {

  private static final String HEAP_PART = "_HEAP_PART";
  private static final String SECONDS = "_SECONDS";
  private static final Pattern KEY = Pattern.compile("<!--(\\w+)-->");
  private static final Pattern QUOTED = Pattern.compile("`([^`]+)`");

  /** A row of the page without its first column. */
  private record Row(String value, String flag, String effect, String metric) {}

  private final Map<String, Row> rows = rows();

  private static Map<String, Row> rows() {
    Map<String, Row> rows = new TreeMap<>();
    String page = Sources.read(Sources.root().resolve("docs/reference/limits.md"));
    for (String line : page.lines().toList()) {
      Matcher key = KEY.matcher(line);
      if (key.find()) {
        String[] cells = line.split("\\|", -1);
        String[] value = cells[2].strip().split("; ", 2);
        String flag = value.length > 1 ? value[1] : "";
        rows.put(key.group(1), new Row(value[0], flag, cells[3], cells[4]));
      }
    }
    return rows;
  }

  /** Returns the value of each limit in the words of the page, by its key. */
  private static Map<String, String> limits() throws IllegalAccessException {
    Map<String, String> limits = new TreeMap<>();
    addLimits(limits, "", Limits.class);
    addLimits(limits, "CONSUL_", ConsulLimits.class);
    return limits;
  }

  private static void addLimits(Map<String, String> limits, String prefix, Class<?> constants)
      throws IllegalAccessException {
    for (Field field : constants.getFields()) {
      String name = prefix + field.getName();
      long number = ((Number) field.get(null)).longValue();
      boolean part = name.endsWith(HEAP_PART);
      limits.merge(
          name.replace(HEAP_PART, ""),
          part ? "1/" + number + " of the heap" : shown(name, number),
          (size, share) -> size + ", " + share);
    }
  }

  private static String shown(String name, long number) {
    if (name.endsWith("_BYTES")) {
      return number >= 1 << 20
          ? "%s MiB".formatted(number / (double) (1 << 20)).replace(".0 ", " ")
          : number / 1024 + " KiB";
    }
    return String.format(Locale.ROOT, "%,d", number) + (name.endsWith(SECONDS) ? " s" : "");
  }

  @Test
  void thePageHasEachLimitWithItsValue() throws IllegalAccessException {
    Map<String, String> documented =
        rows.entrySet().stream()
            .collect(Collectors.toMap(Map.Entry::getKey, row -> row.getValue().value()));
    assertThat(documented).containsExactlyInAnyOrderEntriesOf(limits());
  }

  @Test
  void thePageHasEachAccountOfMemory() {
    String page = Sources.read(Sources.root().resolve("docs/internals/memory.md"));
    for (MemoryUse use : MemoryUse.values()) {
      String kind = use.kind().name().toLowerCase(Locale.ROOT).replace('_', ' ');
      assertThat(page)
          .contains(
              "| `%s` | %s | %s | %s |"
                  .formatted(use.label(), kind, use.describeGuarantee(), use.describeLimit()));
    }
  }

  @Test
  void theSizesOfTheManualFollowFromTheLedger() {
    List<MemoryLedger> ledgers =
        Stream.of(256L << 20, 1L << 30, 4L << 30).map(MemoryLedger::new).toList();
    AtomicLong keptBytes = new AtomicLong(Long.MAX_VALUE);
    AtomicLong catalogueBytes = new AtomicLong(Long.MAX_VALUE);
    for (MemoryLedger ledger : ledgers) {
      long revisionLimit = ledger.usedBytes(MemoryUse.REVISION);
      long catalogueLimit = ledger.usedBytes(MemoryUse.CATALOGUE);
      ledger.lendRevision(
          () -> Math.min(revisionLimit, keptBytes.get()), 3L * Limits.REQUEST_BYTES);
      ledger.lendIdle(MemoryUse.CATALOGUE, () -> Math.min(catalogueLimit, catalogueBytes.get()));
    }
    String page = Sources.read(Sources.root().resolve("docs/reference/sizing.md"));
    assertThat(page)
        .contains(
            cells(
                "Changes in one revision",
                ledgers,
                ledger -> ledger.account(MemoryUse.REVISION).capacityBytes()),
            cells(
                "Clients, with a large store and a full catalog",
                ledgers,
                MemoryLedger::lastingCapacityBytes));
    catalogueBytes.set(0);
    assertThat(page)
        .contains(
            cells("Clients, with a large store", ledgers, MemoryLedger::lastingCapacityBytes));
    keptBytes.set(0);
    assertThat(page)
        .contains(
            cells(
                "Clients, with a small store and catalog",
                ledgers,
                MemoryLedger::lastingCapacityBytes));
  }

  @Test
  void thePageHasEachReasonOfARefusal() {
    String page = Sources.read(Sources.root().resolve("docs/reference/limits.md"));
    String table =
        page.substring(page.indexOf("## Rejected requests"), page.indexOf("### How clients"));
    for (BackPressure.Reason reason : BackPressure.Reason.values()) {
      assertThat(table).contains("`" + reason.label() + "`");
    }
  }

  private static String cells(
      String title, List<MemoryLedger> ledgers, ToLongFunction<MemoryLedger> bytes) {
    return ledgers.stream()
        .map(ledger -> String.format(Locale.ROOT, "%,d MiB", bytes.applyAsLong(ledger) >> 20))
        .collect(Collectors.joining(" | ", "| " + title + " | ", " |"));
  }

  @Test
  void flagsHaveTheseDefaults() {
    rows.forEach((name, row) -> {
      if (!row.flag().isEmpty()) {
        Flag flag = FlagCatalogue.instance().find(row.flag().replace("`", ""));
        assertThat(flag).as(name).isNotNull();
        long value = Long.parseLong(flag.defaultValue());
        String size = row.value().split(", 1/", 2)[0];
        // A limit that is only a part of the heap has no default size.
        assertThat(size.startsWith("1/") ? "0" : size)
            .as(name)
            .isIn(shown("", value), shown("_BYTES", value));
      }
    });
  }

  @Test
  void errorsAndMetricsExist() {
    String code =
        Sources.javaFiles().stream()
            .filter(file -> Sources.name(file).matches("(api|node(/[\\w-]+)?|cli)/src/main/.*"))
            .filter(file -> !file.endsWith(Path.of("base", "Limits.java")))
            .map(Sources::read)
            .collect(Collectors.joining());
    List<String> missing = new ArrayList<>();
    rows.forEach((name, row) -> {
      for (String text : quoted(row.effect() + row.metric())) {
        if (!code.contains('"' + text) && !isComposed(code, text)) {
          missing.add(name + ": " + text);
        }
      }
    });
    assertThat(missing).isEmpty();
  }

  private static List<String> quoted(String cell) {
    Matcher matcher = QUOTED.matcher(cell);
    return matcher.results().map(result -> result.group(1)).toList();
  }

  /** Whether the code builds a metric's name from a common prefix and a rest. */
  private static boolean isComposed(String code, String text) {
    for (int i = text.indexOf('_'); i > 0; i = text.indexOf('_', i + 1)) {
      boolean prefix = code.contains('"' + text.substring(0, i + 1) + '"');
      if (prefix && code.contains('"' + text.substring(i + 1) + '"')) {
        return true;
      }
    }
    return false;
  }
}
