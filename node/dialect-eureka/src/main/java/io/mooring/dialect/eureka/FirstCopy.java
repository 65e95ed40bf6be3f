package io.mooring.dialect.eureka;

import io.mooring.catalogue.Namespace;
import io.mooring.dialect.RegistryAccess;

/**
 * How far a member is with its first copy of the peers' instances, and whether it may serve lists
 * yet. A client replaces its whole copy with a list, and so does an Eureka server that starts.
 *
 * <p>That server may be the one from which the member is trying to copy. So a member that has
 * instances does not wait for servers that are away, nor for a leader (G5). Any thread.
 */
final class FirstCopy {

  enum State {
    UNDER_WAY,
    /** No server has answered, or the writes keep failing. The member goes on trying. */
    FAILED,
    /** Also the state of a member without peers. */
    DONE
  }

  private final Namespace namespace;
  private volatile State state;

  FirstCopy(Namespace namespace, State state) {
    this.namespace = namespace;
    this.state = state;
  }

  State state() {
    return state;
  }

  /** Enters a state, unless the copy is done. Only the {@link PeerCopier} calls it. */
  void enter(State next) {
    if (state != State.DONE) {
      state = next;
    }
  }

  boolean allowsLists(RegistryAccess registry) {
    return switch (state) {
      case UNDER_WAY -> registry.leaderId() == 0 && hasInstances(registry);
      case FAILED -> hasInstances(registry);
      case DONE -> true;
    };
  }

  private boolean hasInstances(RegistryAccess registry) {
    return registry.view().servicesOf(namespace).iterator().hasNext();
  }
}
