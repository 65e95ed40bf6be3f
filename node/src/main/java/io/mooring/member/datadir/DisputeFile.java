package io.mooring.member.datadir;

import io.mooring.damage.Dispute;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The file DISPUTED, which exists while the member has a {@link Dispute}. Releases that do not know
 * it leave it alone. All methods block.
 *
 * <pre>
 *   index=2048
 *   member-8e9e05c52164694d=verified      one line for each dissenter; or unverified
 * </pre>
 */
public final class DisputeFile {

  private static final Pattern INDEX = Pattern.compile("index=([0-9]{1,18})");
  private static final Pattern DISSENTER = Pattern.compile("member-([0-9a-f]{1,16})=(\\w+)");
  private static final String VERIFIED = "verified";

  private final Path root;
  private final Syncs syncs;

  DisputeFile(Path root, Syncs syncs) {
    this.root = root;
    this.syncs = syncs;
  }

  /** Reads the dispute, and skips the lines that it does not know. */
  public Dispute read() {
    Path file = DataFile.DISPUTED.in(root);
    if (!Files.exists(file)) {
      return Dispute.NONE;
    }
    long index = 0;
    Map<Long, Boolean> dissenters = new HashMap<>();
    try {
      for (String line : Files.readAllLines(file, StandardCharsets.ISO_8859_1)) {
        Matcher checkpoint = INDEX.matcher(line);
        Matcher dissenter = DISSENTER.matcher(line);
        if (checkpoint.matches()) {
          index = Long.parseLong(checkpoint.group(1));
        } else if (dissenter.matches()) {
          dissenters.put(
              Long.parseUnsignedLong(dissenter.group(1), 16), dissenter.group(2).equals(VERIFIED));
        }
      }
    } catch (IOException e) {
      throw DataDirectory.refuse(root, e);
    }
    return new Dispute(index, dissenters);
  }

  /** Replaces the file atomically, or deletes it if the dispute has ended. One thread at a time. */
  public void write(Dispute dispute) throws IOException {
    if (!dispute.isOpen()) {
      if (Files.deleteIfExists(DataFile.DISPUTED.in(root))) {
        syncs.directory(DataFile.MEMBER.in(root));
      }
      return;
    }
    StringBuilder lines = new StringBuilder("index=" + dispute.index() + "\n");
    new TreeMap<>(dispute.dissenters())
        .forEach(
            (id, verified) ->
                lines.append(
                    String.format(
                        Locale.ROOT, "member-%x=%s\n", id, verified ? VERIFIED : "unverified")));
    syncs.replace(DataFile.DISPUTED.in(root), lines.toString().getBytes(StandardCharsets.US_ASCII));
  }
}
