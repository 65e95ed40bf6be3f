package io.mooring.base;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The conditions of a member that fail no request yet, and that its operator must know of (G10).
 * The part that detects one raises it here, and it appears in the log, in a metric with an alert,
 * and in the console's verdict. Any thread.
 */
public final class Dangers {

  private static final Logger LOG = LoggerFactory.getLogger(Dangers.class);

  /** One condition, which is raised or clear. */
  public static final class Danger {
    private final String id;
    private final String title;
    private final AtomicReference<@Nullable String> advice = new AtomicReference<>();

    private Danger(String id, String title) {
      this.id = id;
      this.title = title;
    }

    public String id() {
      return id;
    }

    public String title() {
      return title;
    }

    /** Returns the text with which it is raised; null while it is clear. */
    public @Nullable String advice() {
      return advice.get();
    }

    /**
     * Raises it, and logs that unless it is raised with this text already.
     *
     * @param newAdvice sentences that say what is wrong and what to do. Every user of the console
     *     sees them, so they name no namespace, service or key
     */
    public void raise(String newAdvice) {
      if (!newAdvice.equals(advice.getAndSet(newAdvice))) {
        LOG.warn("health warning {}: {}. {}", id, title, newAdvice);
      }
    }

    /** Clears it, and logs that if it was raised. */
    public void clear() {
      if (advice.getAndSet(null) != null) {
        LOG.info("health warning {} has cleared", id);
      }
    }
  }

  private final Map<String, Danger> declared = new ConcurrentSkipListMap<>();

  /**
   * Adds a danger, which is clear.
   *
   * @param id the label in the metric, such as {@code plain-listener}; it never changes
   * @param title a sentence without its period
   */
  public Danger declare(String id, String title) {
    Danger danger = new Danger(id, title);
    Check.that(declared.putIfAbsent(id, danger) == null, "a danger is declared twice");
    return danger;
  }

  /** Returns whether a danger is declared and raised. */
  public boolean isRaised(String id) {
    Danger danger = declared.get(id);
    return danger != null && danger.advice() != null;
  }

  /** Returns all that are declared, raised or not. */
  public List<Danger> all() {
    return List.copyOf(declared.values());
  }
}
