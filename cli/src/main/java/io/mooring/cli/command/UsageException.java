package io.mooring.cli.command;

import io.mooring.config.ConfigException;

/** The arguments of a command are wrong. The program prints the message, one line, and exits. */
public final class UsageException extends RuntimeException {

  /** etcdctl's exit code for a missing or unexpected argument. */
  public static final int ETCDCTL_BAD_ARGUMENTS = 128;

  private static final long serialVersionUID = 1L;

  private final int exitCode;

  /** Creates an error with an exit code that is specific to one command. */
  public UsageException(String message, int exitCode) {
    super(message, null, false, false);
    this.exitCode = exitCode;
  }

  /** Returns the error for words that do not make up a command. Exit code 2, as in etcd. */
  public static UsageException syntax(String message) {
    return new UsageException(message, 2);
  }

  /** Returns the error for arguments that can be parsed and cannot be used. Exit code 1. */
  public static UsageException invalid(String message) {
    return new UsageException(message, 1);
  }

  /** Returns the error for a value that breaks a rule. Exit code 1. */
  public static UsageException invalid(String name, String value, String rule) {
    return invalid(name + ": " + ConfigException.quote(value) + ": " + rule);
  }

  /** Returns the error for a file or directory that cannot be used. Exit code 1. */
  public static UsageException invalidFile(String name, String path, String rule) {
    return invalid(String.valueOf(ConfigException.file(name, path, rule).getMessage()));
  }

  /** The exit code of the process. */
  public int exitCode() {
    return exitCode;
  }
}
