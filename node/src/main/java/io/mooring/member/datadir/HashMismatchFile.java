package io.mooring.member.datadir;

import io.mooring.damage.HashMismatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * The DISPUTED file, which exists while the member has an unresolved state hash mismatch ({@link
 * HashMismatch}). Older releases ignore it. All methods block.
 *
 * <pre>
 *   index=2048
 *   member-8e9e05c52164694d=verified      or unverified; one line per disagreeing member
 * </pre>
 */
public final class HashMismatchFile {

  private static final String MEMBER = "member-";
  private static final String VERIFIED = "verified";

  private final Path root;
  private final Syncs syncs;

  HashMismatchFile(Path root, Syncs syncs) {
    this.root = root;
    this.syncs = syncs;
  }

  /** Reads the mismatch, skipping unknown lines. */
  public HashMismatch read() {
    Path file = DataFile.DISPUTED.in(root);
    if (!Files.exists(file)) {
      return HashMismatch.NONE;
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
      throw DataDirectory.error(root, e);
    }
    return new HashMismatch(index, dissenters);
  }

  /**
   * Replaces the file atomically, or deletes it if the mismatch is resolved. Calls must not
   * overlap.
   */
  public void write(HashMismatch hashMismatch) throws IOException {
    if (!hashMismatch.isUnresolved()) {
      if (Files.deleteIfExists(DataFile.DISPUTED.in(root))) {
        syncs.syncDirectory(DataFile.MEMBER.in(root));
      }
      return;
    }
    StateFile file = new StateFile().add("index", hashMismatch.index());
    new TreeMap<>(hashMismatch.dissenters())
        .forEach((id, verified) ->
            file.add(MEMBER + Long.toHexString(id), verified ? VERIFIED : "unverified"));
    syncs.replace(DataFile.DISPUTED.in(root), file.bytes());
  }
}
