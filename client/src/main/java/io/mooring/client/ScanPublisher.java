package io.mooring.client;

import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.client.internal.CallbackMailbox;
import io.mooring.client.internal.Pager;
import io.mooring.client.internal.Transport;
import java.util.Collections;
import java.util.Iterator;
import java.util.Objects;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Publishes a range as a reactive stream. Each subscription buffers one page and fetches the next
 * when there is demand.
 */
final class ScanPublisher implements Flow.Publisher<KeyValue> {

  private final Transport transport;
  private final RangeRequest request;

  ScanPublisher(Transport transport, Get get) {
    this.transport = transport;
    this.request = Pager.check(get.proto);
  }

  @Override
  public void subscribe(Flow.Subscriber<? super KeyValue> subscriber) {
    Scan scan = new Scan(Objects.requireNonNull(subscriber, "subscriber"));
    scan.mailbox.execute(() -> subscriber.onSubscribe(scan));
  }

  /** Delivers all signals to the subscriber through one mailbox. */
  private final class Scan implements Flow.Subscription {
    final CallbackMailbox mailbox = transport.newMailbox();
    final Pager pager = new Pager(transport, request);
    final Flow.Subscriber<? super KeyValue> subscriber;
    final AtomicLong demand = new AtomicLong();
    Iterator<io.mooring.api.mvccpb.KeyValue> page = Collections.emptyIterator();
    boolean reading;
    volatile boolean done;

    Scan(Flow.Subscriber<? super KeyValue> subscriber) {
      this.subscriber = subscriber;
    }

    @Override
    public void request(long keys) {
      if (keys <= 0) {
        mailbox.execute(
            () -> fail(new IllegalArgumentException("the demand must be positive: " + keys)));
      } else if (demand.getAndUpdate(old -> old + keys < 0 ? Long.MAX_VALUE : old + keys) == 0) {
        mailbox.execute(this::emit);
      }
    }

    @Override
    public void cancel() {
      done = true;
    }

    private void emit() {
      while (!done && page.hasNext() && demand.get() > 0) {
        try {
          subscriber.onNext(new KeyValue(page.next()));
        } catch (RuntimeException | Error e) {
          fail(e);
        }
        demand.decrementAndGet();
      }
      if (done || reading || page.hasNext()) {
        return;
      }
      if (!pager.hasNext()) {
        done = true;
        subscriber.onComplete();
      } else if (demand.get() > 0) {
        reading = true;
        var _ =
            pager
                .next()
                .whenCompleteAsync(
                    (keys, error) -> {
                      reading = false;
                      if (error == null) {
                        page = keys.iterator();
                        mailbox.execute(this::emit);
                      } else {
                        fail(Transport.unwrap(error));
                      }
                    },
                    mailbox);
      }
    }

    private void fail(Throwable error) {
      if (!done) {
        done = true;
        subscriber.onError(error);
      }
    }
  }
}
