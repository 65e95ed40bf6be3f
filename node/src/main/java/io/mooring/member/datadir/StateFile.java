package io.mooring.member.datadir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The text of a small state file, which has one {@code key=value} per line. Keys may repeat. Each
 * file's class decides which lines it requires and which it ignores.
 */
final class StateFile {

  /** One line. The key is empty if the line has no equals sign. */
  record Line(String key, String value) {

    private static Line parse(String line) {
      int equals = line.indexOf('=');
      return new Line(line.substring(0, Math.max(0, equals)), line.substring(equals + 1));
    }
  }

  private final StringBuilder text = new StringBuilder();

  /** Reads a file. Invalid UTF-8 is replaced, so that corruption is left to the caller's checks. */
  static StateFile read(Path file) throws IOException {
    StateFile read = new StateFile();
    read.text.append(new String(Files.readAllBytes(file), StandardCharsets.UTF_8));
    return read;
  }

  /** Appends a line. The value must not contain a line break. */
  StateFile add(String key, Object value) {
    text.append(key).append('=').append(value).append('\n');
    return this;
  }

  List<Line> lines() {
    return text().lines().map(Line::parse).toList();
  }

  /** Returns the last value of each key. */
  Map<String, String> values() {
    return lines().stream()
        .collect(Collectors.toMap(Line::key, Line::value, (first, last) -> last));
  }

  String text() {
    return text.toString();
  }

  byte[] bytes() {
    return text().getBytes(StandardCharsets.UTF_8);
  }
}
