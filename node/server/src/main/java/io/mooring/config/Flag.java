package io.mooring.config;

import java.util.Locale;

/**
 * A server flag.
 *
 * @param name the same as in etcd, if etcd has the flag
 * @param kind the value's type
 * @param defaultValue the value if nothing sets the flag; empty means unset
 * @param group the help section
 * @param treatment whether the flag has an effect in this version
 * @param disclosure how much of the value messages may show
 * @param help complete, self-contained sentences, including any constraints on the value
 */
public record Flag(
    String name,
    Kind kind,
    String defaultValue,
    Group group,
    Treatment treatment,
    Disclosure disclosure,
    String help) {

  /** Value types. */
  public enum Kind {
    TEXT("text"),
    /** Text that is never shown in messages. */
    SECRET("text"),
    NUMBER("n"),
    BYTES("bytes"),
    MILLISECONDS("ms"),
    SWITCH("true|false"),
    DURATION("duration"),
    LIST("a,b"),
    /**
     * Name-value entries. Each repetition of the flag adds a line, and a configuration file may use
     * a mapping.
     */
    PAIRS("name=value"),
    URLS("urls"),
    FILE("file"),
    /** An optional value of any form, for a flag that is ignored. */
    OPTIONAL("[text]");

    private final String label;

    Kind(String label) {
      this.label = label;
    }

    /** Returns the placeholder for the value in the help. */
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

    /** Returns the default disclosure for a value type. */
    static Disclosure of(Kind kind) {
      return switch (kind) {
        case SECRET -> NONE;
        case TEXT, LIST, URLS, OPTIONAL -> PLAIN_PART;
        case FILE, NUMBER, BYTES, MILLISECONDS, DURATION, SWITCH -> SINGLE_VALUE;
        case PAIRS -> PUBLIC_OPTIONS;
      };
    }
  }

  /** Help sections, in display order. */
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

    public String title() {
      return title;
    }
  }

  /** Whether a flag has an effect in this version. */
  public enum Treatment {
    /** The flag has the same effect as in etcd. */
    SUPPORTED,
    /** The flag is accepted but has no effect, which is noted in the server log. */
    IGNORED
  }

  /** Returns whether the value must not appear in messages. */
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
