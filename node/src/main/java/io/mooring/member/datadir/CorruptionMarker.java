package io.mooring.member.datadir;

import io.mooring.damage.Corruption;
import java.time.Instant;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The corruption marker, which is stored in the {@link FormatFile}:
 *
 * <pre>
 *   damage=STORE
 *   damage-found=1798681200000      Unix time in milliseconds; identifies the incident
 *   damage-finding=...              one line for the operator
 * </pre>
 */
public record CorruptionMarker(Corruption corruption, long foundUnixMs) {

  private static final int MAX_FINDING_CHARS = 800;

  /**
   * Parses the marker's lines, or returns null if there are none.
   *
   * @throws IllegalArgumentException if they are malformed
   */
  static @Nullable CorruptionMarker parse(Map<String, String> values) {
    String kind = values.get("damage");
    if (kind == null) {
      return null;
    }
    return new CorruptionMarker(
        new Corruption(Corruption.Kind.valueOf(kind), values.getOrDefault("damage-finding", "")),
        Long.parseLong(values.getOrDefault("damage-found", "")));
  }

  void addTo(StateFile file) {
    String finding = corruption.finding().replaceAll("\\p{Cntrl}", " ");
    file.add("damage", corruption.kind())
        .add("damage-found", foundUnixMs)
        .add("damage-finding", finding.substring(0, Math.min(finding.length(), MAX_FINDING_CHARS)));
  }

  /** Describes what was found, and when. */
  public String describe() {
    return "marked as corrupted at "
        + Instant.ofEpochSecond(foundUnixMs / 1_000)
        + ": "
        + corruption.finding();
  }
}
