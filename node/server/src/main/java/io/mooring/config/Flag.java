package io.mooring.config;

import java.util.Locale;

/**
 * A flag of the server.
 *
 * @param name the same as in etcd, if etcd has the flag
 * @param kind form of the value
 * @param defaultValue value when nothing sets the flag; empty for "not set"
 * @param group heading in the help
 * @param treatment what this version does with the flag
 * @param disclosure how much of the value messages may show
 * @param help complete sentences that make sense on their own, with the rules for the value
 */
public record Flag(
    String name,
    Kind kind,
    String defaultValue,
    Group group,
    Treatment treatment,
    Disclosure disclosure,
    String help) {

  /** Forms of values. */
  public enum Kind {
    TEXT("text"),
    /** A text that no message shows. */
    SECRET("text"),
    NUMBER("n"),
    BYTES("bytes"),
    MILLISECONDS("ms"),
    SWITCH("true|false"),
    DURATION("duration"),
    LIST("a,b"),
    /**
     * Entries with a name and a value. Each repetition of the flag adds a line; a file may have a
     * mapping.
     */
    PAIRS("name=value"),
    URLS("urls"),
    FILE("file"),
    /** Any value or none, for a flag that is ignored. */
    OPTIONAL("[text]");

    private final String label;

    Kind(String label) {
      this.label = label;
    }

    /** Stands for the value in the help. */
    public String label() {
      return label;
    }
  }

  /** How much of a value appears in errors, the server log and {@code config show}. */
  public enum Disclosure {
    /** Nothing, because the value is a secret. */
    NONE,
    /** Words and addresses, up to the first separator that may introduce a secret. */
    PLAIN_PART,
    /** A path, number or duration in full. */
    SINGLE_VALUE,
    /** Options up to the first one that is not known to be public. */
    PUBLIC_OPTIONS,
    /** Everything, because no entry can contain a secret. */
    ALL;

    /** Returns the disclosure of a flag that declares none. */
    static Disclosure of(Kind kind) {
      return switch (kind) {
        case SECRET -> NONE;
        case TEXT, LIST, URLS, OPTIONAL -> PLAIN_PART;
        case FILE, NUMBER, BYTES, MILLISECONDS, DURATION, SWITCH -> SINGLE_VALUE;
        case PAIRS -> PUBLIC_OPTIONS;
      };
    }
  }

  /** Headings of the help, in its order. */
  public enum Group {
    MEMBER("Member"),
    STORAGE("Storage"),
    CLUSTER("Cluster"),
    LIMITS("Limits"),
    COMPACTION("Compaction"),
    CATALOGUE("Service catalog"),
    LOGGING("Logging and metrics"),
    SECURITY("Security"),
    DNS("DNS"),
    DIALECTS("Consul and Eureka APIs"),
    OTHER("Other");

    private final String title;

    Group(String title) {
      this.title = title;
    }

    /** The heading. */
    public String title() {
      return title;
    }
  }

  /** What this version does with a flag. */
  public enum Treatment {
    /** The flag has the same effect as in etcd. */
    HONOURED,
    /** The flag is accepted without effect, and a line in the log says so. */
    NOTED
  }

  /** Whether the value must not appear in messages. */
  boolean isSecret() {
    return disclosure == Disclosure.NONE;
  }

  /** Returns the name of the environment variable, for a prefix such as {@code ETCD_}. */
  public String variable(String prefix) {
    return variable(prefix, name);
  }

  static String variable(String prefix, String name) {
    return prefix + name.toUpperCase(Locale.ROOT).replace('-', '_');
  }
}
