package io.mooring.cli.command;

import io.mooring.config.ConfigException;

/**
 * Thrown if a command's arguments are invalid. The program prints the one-line message and exits.
 */
public final class UsageException extends RuntimeException {

  /** etcdctl's exit code for a missing or unexpected argument. */
  public static final int ETCDCTL_BAD_ARGUMENTS = 128;

  private static final long serialVersionUID = 1L;

  private final int exitCode;

  /** Creates an exception with a command-specific exit code. */
  public UsageException(String message, int exitCode) {
    super(message, null, false, false);
    this.exitCode = exitCode;
  }

  /** Returns an exception for a malformed command line. The exit code is 2, as in etcd. */
  public static UsageException syntax(String message) {
    return new UsageException(message, 2);
  }

  /** Returns an exception for arguments that are well-formed but unusable. The exit code is 1. */
  public static UsageException invalid(String message) {
    return new UsageException(message, 1);
  }

  /** Returns an exception for a value that violates a rule. The exit code is 1. */
  public static UsageException invalid(String name, String value, String rule) {
    return invalid(name + ": " + ConfigException.quote(value) + ": " + rule);
  }

  /** Returns an exception for an unusable file or directory. The exit code is 1. */
  public static UsageException invalidFile(String name, String path, String rule) {
    return invalid(String.valueOf(ConfigException.invalidFile(name, path, rule).getMessage()));
  }

  /** Returns the process exit code. */
  public int exitCode() {
    return exitCode;
  }
}
