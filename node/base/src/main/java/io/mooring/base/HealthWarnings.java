package io.mooring.base;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member's health warnings: conditions that don't fail any request yet, but need an operator's
 * attention (G10). The component that detects a condition raises it here. It then appears in the
 * server log, in a metric that has an alert, and in the console's health summary. Thread-safe.
 */
public final class HealthWarnings {

  private static final Logger LOG = LoggerFactory.getLogger(HealthWarnings.class);

  /** A health warning, which is either raised or clear. */
  public static final class HealthWarning {
    private final String id;
    private final String title;
    private final AtomicReference<@Nullable String> advice = new AtomicReference<>();

    private HealthWarning(String id, String title) {
      this.id = id;
      this.title = title;
    }

    public String id() {
      return id;
    }

    public String title() {
      return title;
    }

    /** Returns the advice that the warning was raised with, or null while it is clear. */
    public @Nullable String advice() {
      return advice.get();
    }

    /**
     * Raises the warning and logs it, unless it is already raised with the same advice.
     *
     * @param newAdvice full sentences that say what is wrong and what to do. Every console user can
     *     see them, so they must not name a namespace, service or key
     */
    public void raise(String newAdvice) {
      if (!newAdvice.equals(advice.getAndSet(newAdvice))) {
        LOG.warn("health warning {}: {}. {}", id, title, newAdvice);
      }
    }

    /** Clears the warning. Logs a message if it was raised. */
    public void clear() {
      if (advice.getAndSet(null) != null) {
        LOG.info("health warning {} has cleared", id);
      }
    }
  }

  private final Map<String, HealthWarning> declared = new ConcurrentSkipListMap<>();

  /**
   * Declares a health warning, initially clear.
   *
   * @param id the metric label, such as {@code plain-listener}, which must never change
   * @param title a sentence without a trailing period
   */
  public HealthWarning declare(String id, String title) {
    HealthWarning warning = new HealthWarning(id, title);
    Check.that(declared.putIfAbsent(id, warning) == null, "duplicate health warning ID");
    return warning;
  }

  /** Returns whether the warning with this ID is declared and raised. */
  public boolean isRaised(String id) {
    HealthWarning warning = declared.get(id);
    return warning != null && warning.advice() != null;
  }

  /** Returns all declared warnings, whether raised or not. */
  public List<HealthWarning> all() {
    return List.copyOf(declared.values());
  }
}
