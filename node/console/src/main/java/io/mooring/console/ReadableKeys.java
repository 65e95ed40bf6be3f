package io.mooring.console;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.api.storage.RevisionGaps;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Version;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.lease.Lease;
import io.mooring.machine.lease.LeaseRows;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.machine.mvcc.KeyRangeSet;
import io.mooring.machine.mvcc.KeyValueCodec;
import io.mooring.machine.mvcc.RangeQuery;
import io.mooring.read.ReaderPool;
import io.mooring.service.call.AccessControl;
import io.mooring.service.call.CallContext;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The part of the store that one user may read, valid for one request on a reader thread. Scans get
 * their ranges from here, so no key name or count depends on unreadable keys.
 *
 * <p>Reads are local, like serializable ranges, so a member can still be inspected without a
 * quorum.
 */
final class ReadableKeys {

  /** How long one request may occupy a reader thread. These threads also serve client reads. */
  private static final long TIME_SLICE_NS = TimeUnit.MILLISECONDS.toNanos(150);

  /** Creates a {@link ReadableKeys} for each request. One instance per client event loop. */
  record Factory(AccessControl access, ReaderPool readers) {

    /** Runs {@code work} on a reader thread, with the keys that the caller may read. */
    <T> Future<T> read(CallContext context, Function<ReadableKeys, T> work) {
      return access
          .authorizeLocal(context, () -> Access.need(Access.Privilege.USER))
          .compose(view ->
              access.authenticate(context).compose(caller -> read(context, view, caller, work)));
    }

    private <T> Future<T> read(
        CallContext context, View authView, Caller caller, Function<ReadableKeys, T> work) {
      List<KeyRange> ranges = Authorizer.readable(authView.auth(), caller);
      Consumer<Access> logDenial =
          denied -> context.loop().execute(() -> access.logDenial(context, caller.user(), denied));
      return access
          .authorizeLocal(context, () -> Access.reading(ranges))
          .compose(view ->
              readers.submit(
                  context.loop(),
                  () -> {
                    if (context.isAbandoned()) {
                      throw EtcdError.DEADLINE_EXCEEDED.exception();
                    }
                    try (Snapshot snapshot = view.engine().snapshot()) {
                      return work.apply(
                          new ReadableKeys(
                              context.loop(), view, caller, ranges, snapshot, logDenial));
                    }
                  },
                  EtcdError.TOO_MANY_REQUESTS));
    }
  }

  private final Loop clock;
  private final View view;
  private final Caller caller;
  private final List<KeyRange> ranges;
  private final KeyRangeSet readableSet;
  private final Snapshot snapshot;
  private final Consumer<Access> logDenial;
  private final long startNs;

  private ReadableKeys(
      Loop clock,
      View view,
      Caller caller,
      List<KeyRange> ranges,
      Snapshot snapshot,
      Consumer<Access> logDenial) {
    this.clock = clock;
    this.view = view;
    this.caller = caller;
    this.ranges = ranges;
    this.readableSet = KeyRangeSet.of(ranges);
    this.snapshot = snapshot;
    this.logDenial = logDenial;
    this.startNs = clock.nowNs();
  }

  View view() {
    return view;
  }

  /**
   * Returns the unfiltered engine snapshot. Callers must expose only the keys that {@link
   * #readableRanges} or {@link #contains} allows, and values only through {@link #valueOf}.
   */
  Snapshot snapshot() {
    return snapshot;
  }

  /**
   * Returns whether the request has used up its time slice and must tell the browser where to
   * continue.
   */
  boolean isOutOfTime() {
    return elapsedNs() > TIME_SLICE_NS;
  }

  long elapsedNs() {
    return clock.nowNs() - startNs;
  }

  /**
   * Returns the newest readable revision. This is the view's revision, or the compact revision if
   * that is higher.
   */
  long newestRevision() {
    return Math.max(view.revision(), oldestRevision());
  }

  RevisionGaps gaps() {
    return view.gaps();
  }

  /** Returns the oldest revision that has not been compacted. */
  long oldestRevision() {
    return Math.max(1, snapshot.state().compactRevision());
  }

  /**
   * Returns the revision to read at, or throws the error that a Range at that revision would fail
   * with.
   *
   * @param requested 0 for the newest
   */
  long resolveRevision(long requested) {
    WireError rejection =
        RangeQuery.checkRevision(requested, newestRevision(), oldestRevision(), gaps());
    if (rejection != null) {
      throw rejection.exception();
    }
    return requested > 0 ? requested : newestRevision();
  }

  /**
   * Returns the readable subranges of a range, in ascending order. The range must not be a single
   * key.
   */
  List<KeyRange> readableRanges(KeyRange range) {
    List<KeyRange> subranges = new ArrayList<>();
    for (KeyRange readable : ranges) {
      byte[] from =
          Arrays.compareUnsigned(readable.from(), range.from()) > 0
              ? readable.from()
              : range.from();
      byte[] to = KeyRange.compareEnds(readable.to(), range.to()) < 0 ? readable.to() : range.to();
      KeyRange subrange = new KeyRange(from, to, false);
      if (!subrange.isEmpty()) {
        subranges.add(subrange);
      }
    }
    return subranges;
  }

  /** Returns the readable subranges of a prefix, starting at {@code from}, inclusive. */
  List<KeyRange> readableRanges(ByteString prefix, byte[] from) {
    KeyRange all = KeyRange.ofPrefix(prefix);
    boolean later = Arrays.compareUnsigned(from, all.from()) > 0;
    return readableRanges(later ? new KeyRange(from, all.to(), false) : all);
  }

  long count(KeyRange range, long revision) {
    long count = 0;
    for (KeyRange subrange : readableRanges(range)) {
      count += snapshot.count(subrange.from(), subrange.to(), revision);
    }
    return count;
  }

  /** Returns the version of a key at a revision, or throws if the user may not read the key. */
  @Nullable Version get(byte[] key, long revision, boolean withPayload) {
    if (!contains(ByteBuffer.wrap(key))) {
      logDenial.accept(Access.reading(new KeyRange(key, null, true)));
      throw EtcdError.PERMISSION_DENIED.exception();
    }
    return snapshot.get(key, revision, withPayload);
  }

  /** Returns the value in an encoded key-value, as a Range would show it to the user. */
  ByteString valueOf(byte[] payload) {
    return KeyValueCodec.value(Authorizer.maskFor(view.auth(), caller.user()).apply(payload));
  }

  boolean contains(ByteBuffer key) {
    return readableSet.contains(key);
  }

  boolean covers(KeyRange range) {
    return readableSet.covers(range);
  }

  /**
   * Returns whether the user may write the range, so that pages offer only actions that will
   * succeed.
   */
  boolean mayWrite(KeyRange range) {
    return Authorizer.check(view.auth(), caller, Access.writing(range)) == null;
  }

  boolean mayWriteAny(KeyRange range) {
    return Authorizer.mayWriteAny(view.auth(), caller, range);
  }

  boolean isRoot() {
    return allows(Access.need(Access.Privilege.ROOT));
  }

  /**
   * Returns whether the user may call LeaseLeases, which requires read access to the keys of all
   * leases.
   */
  boolean mayListLeases() {
    return covers(KeyRange.ofPrefix(ByteString.EMPTY))
        || allows(Access.readingKeysOf(view.leases().ids()));
  }

  /**
   * Returns the user who granted a lease, or null if this member doesn't know. Only root may list
   * users, so any other user learns only which leases are its own.
   */
  @Nullable String leaseOwner(long leaseId) {
    Lease lease = view.leases().get(leaseId);
    String owner = lease == null ? "" : lease.owner();
    return !owner.isEmpty() && (owner.equals(caller.user()) || isRoot()) ? owner : null;
  }

  /** Returns whether the user may call LeaseRevoke on the lease. */
  boolean mayRevoke(long leaseId) {
    return allows(Access.writingKeysOf(leaseId));
  }

  private boolean allows(Access access) {
    Authorizer.AttachedKeys keys = (id, test) -> LeaseRows.allAttachedMatch(snapshot, id, test);
    return Authorizer.check(view.auth(), caller, access, keys) == null;
  }
}
