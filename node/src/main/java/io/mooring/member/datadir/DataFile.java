package io.mooring.member.datadir;

import java.nio.file.Path;

/**
 * Every entry of a data directory. The names are stored, so they never change. The log and the
 * engines name the files inside their own directories. While {@link Syncs#replace} writes a file,
 * it has the suffix {@code .tmp}.
 */
public enum DataFile {

  /** Held by the process that uses the directory, see {@link DirectoryLock}. */
  LOCK("LOCK"),

  /** A copy of {@link #FORMAT}, see {@link MemberFolder}. */
  FORMAT_COPY("FORMAT"),

  /** Exists until a clean stop; tells a start whether to verify a large store. */
  RUNNING("RUNNING"),

  /** Asks the next start to verify the store. It is empty, so that a full disk can take it. */
  VERIFY("VERIFY"),

  /** The directory for the certificates of auto-tls and peer-auto-tls. */
  FIXTURES("fixtures"),

  /** The directory in which a restore prepares the member, if the data directory exists already. */
  RESTORING(".restoring"),

  /** The directory with all that follows, see {@link MemberFolder}. */
  MEMBER("member"),

  /** Engine, versions, owner and the mark of damage, see {@link FormatFile}. */
  FORMAT("member/FORMAT"),

  /** Distinguishes a first start that was killed from a member that has lost its FORMAT. */
  FIRST_START("member/FIRST-START"),

  /** The segments of the log, or a link to wal-dir, see {@link LogDirectory}. */
  LOG("member/log"),

  /** The former directory of the log, while it moves to wal-dir. */
  MOVED_LOG("member/log.moved"),

  /** One generation of one engine, with its number, see {@link EngineGenerations}. */
  ENGINE("member/engine-"),

  /** Names the live generation. */
  CURRENT("member/CURRENT"),

  /** Names the generation that is about to become the live one, and on what condition. */
  INSTALL("member/INSTALL"),

  /** Where older releases store a snapshot that arrives; a start deletes it. */
  INCOMING("member/incoming"),

  /** The index of a received store, until a comparison has confirmed it. */
  INHERITED("member/INHERITED"),

  /** The ids of this directory and of those of other members, see {@link DirectoryFile}. */
  DIRECTORIES("member/DIRECTORIES"),

  /** See {@link KnownClusterFile#MET}. */
  MET_CLUSTER("member/MET-CLUSTER"),

  /** See {@link KnownClusterFile#FORMER_PEERS}. */
  FORMER_PEERS("member/FORMER-PEERS"),

  /** See {@link KnownClusterFile#PEERS}. */
  PEERS("member/PEERS"),

  /** The voters that have shown another state, until a majority has decided. */
  DISPUTED("member/DISPUTED"),

  /** The time of the last damage that was repaired, see {@link RepairRecords}. */
  REPAIRED("member/REPAIRED"),

  /** A damaged store, with the time of its mark, until its repair is complete. */
  DAMAGED("member/damaged-"),

  /** An outvoted store, with the time of its mark, until an operator deletes it. */
  OUTVOTED("member/outvoted-"),

  /** One of these two, while it is being set aside. */
  KEEPING("member/keeping.tmp"),

  /** The service that each DNS label stands for; only with listen-dns. */
  DNS_LABELS("member/dns-labels"),

  /** Past revisions, by which history is compacted; only with a retention time. */
  REVISIONS("member/revisions");

  private final String path;

  DataFile(String path) {
    this.path = path;
  }

  /** Returns its place in a data directory. */
  public Path in(Path root) {
    return root.resolve(path);
  }

  /**
   * Returns its path from the data directory, with slashes. One that ends with a hyphen is a
   * prefix.
   */
  public String path() {
    return path;
  }

  /** Returns the last part of its {@link #path}. */
  public String fileName() {
    return path.substring(path.lastIndexOf('/') + 1);
  }
}
