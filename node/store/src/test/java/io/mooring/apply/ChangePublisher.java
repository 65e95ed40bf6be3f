package io.mooring.apply;

import io.mooring.base.MemoryAccount;
import io.mooring.machine.Effects;
import io.mooring.machine.View;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Sends the changes of commands to event sinks as the apply driver does. */
public final class ChangePublisher {

  private final EffectsRecorder recorder = new EffectsRecorder(new MemoryAccount(16 << 20));
  private final List<EventSink> sinks = new CopyOnWriteArrayList<>();

  /** Adds a receiver of events. Any thread. */
  public void addEventSink(EventSink sink) {
    sinks.add(sink);
  }

  /** Sets the receiver of new tokens. Any thread. */
  public void sendTokensTo(TokenSink sink) {
    recorder.setTokenSink(sink);
  }

  /** Begins a batch; returns the receiver of its changes. */
  public Effects begin() {
    recorder.begin(sinks.stream().anyMatch(EventSink::wantsPrevKv));
    return recorder;
  }

  /** Sends the events of the batch, after its view has been published. */
  public void publish(View before, View now) {
    LeaseDelta _ = recorder.takeLeaseDelta(now.appliedIndex());
    EventBatch events = new EventBatch(before.revision(), now, recorder.takeRevisions());
    for (EventSink sink : sinks) {
      boolean ignored = sink.offer(events); // a hub whose queue is full reads the events later
    }
  }
}
