package io.mooring.member.datadir;

import java.nio.file.Path;

/**
 * All entries in a data directory. The names are persisted, so they must never change. The Raft log
 * and the engines name the files inside their own directories. A file has the suffix {@code .tmp}
 * while {@link Syncs#replace} is writing it.
 */
public enum DataFile {

  /** Locked by the process that is using the directory; see {@link DirectoryLock}. */
  LOCK("LOCK"),

  /** A copy of {@link #FORMAT}; see {@link MemberFolder}. */
  FORMAT_COPY("FORMAT"),

  /** Exists until a clean shutdown. Startup uses it to decide whether to verify a large store. */
  RUNNING("RUNNING"),

  /**
   * Tells the next startup to verify the store. Empty, so that it can be created on a full disk.
   */
  VERIFY("VERIFY"),

  /** The directory for the auto-tls and peer-auto-tls certificates. */
  FIXTURES("fixtures"),

  /** The staging directory for a restore into an existing data directory. */
  RESTORING(".restoring"),

  /** The directory that contains all the following entries; see {@link MemberFolder}. */
  MEMBER("member"),

  /** The engine, format versions, owner and corruption marker; see {@link FormatFile}. */
  FORMAT("member/FORMAT"),

  /** Distinguishes a first startup that was killed from a member that has lost its FORMAT. */
  FIRST_START("member/FIRST-START"),

  /** The Raft log segments, or a link to wal-dir; see {@link LogDirectory}. */
  LOG("member/log"),

  /** The Raft log's previous directory, while the log is being moved to wal-dir. */
  MOVED_LOG("member/log.moved"),

  /** The prefix of a numbered engine generation; see {@link EngineGenerations}. */
  ENGINE("member/engine-"),

  /** Names the live generation. */
  CURRENT("member/CURRENT"),

  /** Names the generation that is about to become live, and the condition that commits it. */
  INSTALL("member/INSTALL"),

  /** Where older releases stored an incoming snapshot. Deleted at startup. */
  INCOMING("member/incoming"),

  /** The index of a store received from a peer, until a state hash comparison confirms it. */
  INHERITED("member/INHERITED"),

  /** The IDs of this data directory and those of its peers; see {@link DirectoryFile}. */
  DIRECTORIES("member/DIRECTORIES"),

  /** See {@link KnownClusterFile#MET}. */
  MET_CLUSTER("member/MET-CLUSTER"),

  /** See {@link KnownClusterFile#FORMER_PEERS}. */
  FORMER_PEERS("member/FORMER-PEERS"),

  /** See {@link KnownClusterFile#PEERS}. */
  PEERS("member/PEERS"),

  /** The voters whose state hash differs, until a majority resolves the mismatch. */
  DISPUTED("member/DISPUTED"),

  /** The time of the last repaired corruption; see {@link RepairRecords}. */
  REPAIRED("member/REPAIRED"),

  /** A corrupt store, suffixed with its marker's time. Kept until the repair is complete. */
  DAMAGED("member/damaged-"),

  /** A diverged store, suffixed with its marker's time. Kept until an operator deletes it. */
  OUTVOTED("member/outvoted-"),

  /** A corrupt or diverged store while it is being set aside. */
  KEEPING("member/keeping.tmp"),

  /** When the state was last known to be up to date; see {@link StateAgeFile}. */
  STATE_AGE("member/up-to-date"),

  /** Empty. Exists from a read replica's promotion until its first startup as a member. */
  PROMOTED("member/PROMOTED"),

  /** The instances that left in the hour before the last clean shutdown, if there were any. */
  DEPARTURES("member/departures"),

  /** The regions that the leader knows. Exists only in a cluster with regions or read replicas. */
  REGIONS("member/regions"),

  /** Revision samples for time-based compaction. Exists only if a retention period is set. */
  REVISIONS("member/revisions");

  private final String path;

  DataFile(String path) {
    this.path = path;
  }

  /** Returns this entry's path in the given data directory. */
  public Path in(Path root) {
    return root.resolve(path);
  }

  /**
   * Returns the slash-separated path relative to the data directory. A path that ends with a hyphen
   * is a prefix.
   */
  public String path() {
    return path;
  }

  /** Returns the last component of {@link #path}. */
  public String fileName() {
    return path.substring(path.lastIndexOf('/') + 1);
  }
}
