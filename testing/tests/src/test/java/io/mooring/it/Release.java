package io.mooring.it;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The releases whose stored data this build must open. {@code .ci/releases DIRECTORY} builds their
 * jars from the history, and {@code -Dreleases=DIRECTORY} gives them to the tests.
 */
public enum Release {

  /** The first with format 1 of the data directory. */
  FIRST_FORMAT("a24b5fe"),

  /** The first whose backups stay readable. */
  FIRST_PROTOCOL("a915225d"),

  /** Version 0.1.0, the first that can separate values from their keys, in engine format 3. */
  SEPARATE_VALUES("fd4ad8f6"),

  /** The first with health checks and namespaces in the registry's values, and with dialects. */
  DIALECTS("0b211f89"),

  /** The first whose members found a cluster and join it by themselves, in the state "auto". */
  AUTO_MEMBERSHIP("eca7e0e8"),

  /** The last whose followers trust the hash of their leader, and that repairs no damage. */
  LEADER_HASH("728e54ad"),

  /** The first that marks and repairs damage, and the last whose RocksDB writes a log. */
  REPAIRS("a7cd60e4"),

  /** The first whose log names its owner, and whose RocksDB writes no log of its own. */
  LOG_OWNER("05921620"),

  /** The first that serves TLS with BoringSSL. It adds no format. */
  BORING_SSL("642677bf"),

  /** Version 0.1.1, the first whose followers forward renewals on their Raft stream. */
  STREAMED_RENEWALS("2009057b"),

  /** Version 0.2.0, the first with follower commit and the file {@code member/departures}. */
  FOLLOWER_COMMIT("6be12e19"),

  /** Version 0.3.0, the first with quotas and read replicas, and the last that runs on Java 17. */
  READ_REPLICAS("2431b8393"),

  /** Version 0.4.0, the first with regions, promoted replicas and revision jumps. */
  REGIONS("feb8af472");

  /**
   * The only release that can share a cluster with this build, and the only one in the gate. A test
   * that needs another has the tag "releases".
   */
  public static final Release NEWEST = REGIONS;

  private final String commit;

  Release(String commit) {
    this.commit = commit;
  }

  /**
   * Returns the command that runs this release. Skips the test if its jar is missing.
   *
   * @param temporary for its temporary files, which a release that is killed may leave
   */
  public List<String> command(Path temporary) {
    Path jar = jar();
    List<String> command = new ArrayList<>(ServerProcess.jvm());
    if (this == NEWEST) { // the others start too rarely to make up for creating an archive
      command.addAll(ClassArchive.flags(jar));
    }
    command.addAll(List.of("-Djava.io.tmpdir=" + temporary, "-jar", jar.toString()));
    return command;
  }

  /** Returns the program of this release. Skips the test if it is missing. */
  public Path jar() {
    Path jar = Path.of(System.getProperty("releases", ""), commit + ".jar").toAbsolutePath();
    assumeTrue(Files.exists(jar), "SKIPPED no jar of " + commit + ": see .ci/releases");
    return jar;
  }
}
