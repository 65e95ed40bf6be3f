package io.mooring.member.datadir;

import io.mooring.damage.Dispute;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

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

  private static final String MEMBER = "member-";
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
      for (StateFile.Line line : StateFile.read(file).lines()) {
        if (line.key().equals("index") && line.value().matches("[0-9]{1,18}")) {
          index = Long.parseLong(line.value());
        } else if (line.key().matches(MEMBER + "[0-9a-f]{1,16}") && line.value().matches("\\w+")) {
          long id = Long.parseUnsignedLong(line.key().substring(MEMBER.length()), 16);
          dissenters.put(id, line.value().equals(VERIFIED));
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
    StateFile file = new StateFile().add("index", dispute.index());
    new TreeMap<>(dispute.dissenters())
        .forEach(
            (id, verified) ->
                file.add(MEMBER + Long.toHexString(id), verified ? VERIFIED : "unverified"));
    syncs.replace(DataFile.DISPUTED.in(root), file.bytes());
  }
}
