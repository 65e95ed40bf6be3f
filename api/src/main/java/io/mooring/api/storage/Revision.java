package io.mooring.api.storage;

/**
 * The position of one change in the store's history. As in etcd, {@code main} is incremented by
 * each request that writes, and {@code sub} numbers the changes within that request.
 *
 * @param main the store revision, which is 2 for the first change to an empty store
 * @param sub the position within the request, starting at 0
 */
public record Revision(long main, int sub) implements Comparable<Revision> {

  @Override
  public int compareTo(Revision other) {
    int byMain = Long.compare(main, other.main);
    return byMain != 0 ? byMain : Integer.compare(sub, other.sub);
  }
}
