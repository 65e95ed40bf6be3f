package io.mooring.bench;

import java.util.List;

/** The text of {@code mooring bench --help}. */
final class BenchHelp {

  private BenchHelp() {}

  static String text(List<String> engines) {
    return """
    Usage: mooring bench [LOAD ...] [options]

    Compares storage engines, or any servers that speak etcd's API, on this machine, and writes one
    HTML page with the results. Without a load and options it compares %s
    under the calls of a service registry, in about two minutes. For example:
      mooring bench put=1,get=9 --against etcd
      mooring bench watch registry --members 3
      mooring bench put get --keys 10000,100000,1000000 --rate 5000

    A load is an operation, or a mix of operations with their shares, such as put or put=1,get=9:
      put                 a new value for a random key
      get                 one key, linearizable; get-serializable asks one member only
      range-N             N neighbouring keys at once; range-N-paged by pages of 500,
                          range-N-streamed in parts (RangeStream); range-N-counted the first N of
                          all keys, with the count of all
      txn                 a counter that many clients change: read, compare and write until it works
      delete              a new key and its deletion
      lease               a lease granted and revoked
      renew, renew-each   a lease renewed on a stream that stays open, or on a new one each time

    Other loads:
      watch               many watchers of one prefix that all see every change: events a second,
                          latency to the first and the last watcher, missed events
      registry            a day of a service registry: instances with leases, watchers, a release,
                          and with --members 3 a killed leader; missed events and late expiries
      catch-up            puts beside a watcher that is far behind, and without it
      purge               puts beside a delete of all keys, and beside their compaction
      cold                puts in the first ten seconds of new processes
      failover            kill -9 of the leader to the first answered put, and the speed after it
      restart             kill -9 to the first answered put
      size                memory and disk for the keys

    What is compared:
      --engines A,B       these engines only [%s]
      --against etcd      a real etcd beside them, from the PATH; or etcd=/path/of/etcd
      --endpoints URL,..  a running server or cluster; the keys it gets are deleted at the end
      --members N         clusters of N members [1]
      --to leader         members that get the requests: leader, followers or all [all; leader
                          for one client]; registry always uses all
      --user NAME:PASSWORD, --cacert FILE, --cert FILE, --key FILE   for --endpoints

    How:
      --keys N            keys in the store [10000]
      --value-size BYTES  [256]
      --versions N        of each key before the measurement: the depth of the history [1]
      --leases N          leases in the store, of which renew picks any [one for each client]
      --behind N          revisions that the watcher of catch-up is behind [500000]
      --clients N         simulated clients, each with one request at a time [200]
      --watchers N        of watch and registry [1000, 200]
      --instances N       of registry [1000]
      --rate N            requests (watch: changes) a second while latency is measured
                          [half of what the slowest can]
      --rounds N          turns of each target [3]
      --seconds N         length of each of the two phases of a turn [3]
      --warm-up SECONDS   longest warm-up; it ends when the rate no longer rises [15]
      --threads N         threads of the load generator [a quarter of the cores]
      --data-dir DIR      where the servers keep their data meanwhile; choose the disk that you mean

    Growth curves: give several values, such as 10,100,1000, to one of --keys, --value-size,
    --versions, --leases, --watchers, --instances, --clients and --members. Each value gets new
    servers. Set --rate, so that all latencies are taken at the same rate.

    Results:
      --output FILE       the page [mooring-bench-TIME.html]; all figures are beside it as JSON
      --markdown FILE     the same as Markdown, too
    """
        .formatted(String.join(", ", engines), String.join(",", engines));
  }
}
