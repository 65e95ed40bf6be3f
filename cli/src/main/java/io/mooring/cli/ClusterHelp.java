package io.mooring.cli;

/** The help texts of {@code mooring cluster} and {@code mooring demo}. */
public final class ClusterHelp {

  private static final String OPTIONS =
      """

      Options:
        --nodes N              how many members, 1 to %d [%d]
        --storage-engine X     one engine for all members, or a list with one for each:
                               memory,lmdb,rocksdb starts three members [%s]
        --port-offset N        added to every port, 0 to %d [0]
      """;

  private ClusterHelp() {}

  /** Returns the text of {@code mooring cluster --help}. */
  public static String cluster(String defaultEngine) {
    return """
    Usage: mooring cluster start [options] [-- FLAGS]
           mooring cluster status|stop [--dir DIRECTORY]
           mooring cluster kill|restart N [--dir DIRECTORY]

    Runs a cluster on this machine for trying things out, each member a process of its own. Clients
    connect to 2379, 22379, 32379 ..., members to 12380, 22380, 32380 ...

      start      starts every member that does not run, and waits for a leader
      status     prints the state of each member; exits with 1 when one does not run
      stop       stops all members; their data stays, and start goes on with it
      kill N     ends member N at once, as a power cut would
      restart N  stops member N if it runs, and starts it
    """
        + options(defaultEngine)
        + """
              --dir DIRECTORY        data and logs of all members [%s]
              -- FLAGS               flags of the server (mooring --help), for every member
            """
            .formatted(ClusterArguments.DIRECTORY);
  }

  /** Returns the text of {@code mooring demo --help}. */
  public static String demo(String defaultEngine) {
    return """
    Usage: mooring demo [options] [-- FLAGS]

    Runs a cluster inside one process, with a service registry in use: services that keep their
    leases alive, come and go. Clients connect to 2379, 22379, 32379 ... Ctrl-C ends it and deletes
    its data.
    """
        + options(defaultEngine)
        + """
              -- FLAGS               flags of the server (mooring --help), for every member
            """;
  }

  private static String options(String defaultEngine) {
    return OPTIONS.formatted(
        LocalCluster.MAX_MEMBERS,
        ClusterArguments.NODES,
        defaultEngine,
        LocalCluster.MAX_PORT_OFFSET);
  }
}
