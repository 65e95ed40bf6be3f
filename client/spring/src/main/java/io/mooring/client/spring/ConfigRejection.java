package io.mooring.client.spring;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.TypeMismatchException;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.boot.context.config.ConfigDataException;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.validation.BindValidationException;
import org.springframework.boot.origin.Origin;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.convert.ConversionException;
import org.springframework.util.PlaceholderResolutionException;
import org.springframework.validation.FieldError;
import org.springframework.validation.ObjectError;

/**
 * Explains why a configuration was rejected, in a form that is safe to log. Values may be secret
 * and most exceptions quote them, so this exception has no cause and copies only messages known to
 * contain no values.
 */
final class ConfigRejection extends IllegalStateException {
  private static final long serialVersionUID = 1;

  /**
   * The prefix of Spring Cloud's error for an undecryptable {@code {cipher}} value. That message
   * contains only the property name.
   */
  private static final String CANNOT_DECRYPT_PREFIX = "Cannot decrypt: key=";

  private final boolean retryable;

  ConfigRejection(String reason) {
    this(reason, false);
  }

  ConfigRejection(String reason, boolean retryable) {
    super(printable(reason));
    this.retryable = retryable;
  }

  /** Returns whether a retry may succeed without any change in Mooring. */
  boolean isRetryable() {
    return retryable;
  }

  String reason() {
    return Objects.requireNonNull(getMessage());
  }

  /** Replaces control characters, so that a key cannot forge log lines. */
  static String printable(String text) {
    return text.replaceAll("\\p{Cntrl}", "?");
  }

  /** Describes a failure without revealing any property value. */
  static String reasonOf(Throwable failure) {
    String subject = null;
    for (Throwable cause : causes(failure)) {
      String message = String.valueOf(cause.getMessage());
      if (cause instanceof ConfigRejection
          || cause instanceof ConfigDataException
          || message.startsWith(CANNOT_DECRYPT_PREFIX)) {
        return printable(message);
      } else if (cause instanceof BindValidationException invalid) {
        return printable(violations(invalid));
      } else if (cause instanceof BindException binding) {
        subject = "property " + binding.getName() + originSuffix(binding.getProperty());
        subject += " (type " + binding.getTarget().getType() + ")";
      } else if (cause instanceof BeanCreationException creation
          && creation.getBeanName() != null) {
        subject = "bean " + beanName(creation.getBeanName());
      }
    }
    return printable(
        Objects.requireNonNullElse(subject, "the application") + " " + describeProblem(failure));
  }

  /** Describes a failure as a verb phrase, such as "has a value that cannot be converted". */
  static String describeProblem(Throwable failure) {
    for (Throwable cause : causes(failure)) {
      if (cause instanceof PlaceholderResolutionException) {
        return "has a placeholder that cannot be resolved";
      }
      if (cause instanceof ConversionException || cause instanceof TypeMismatchException) {
        return "has a value that cannot be converted";
      }
      if (cause.getClass().getSimpleName().equals("DecryptionException")) {
        return "has a value that cannot be decrypted";
      }
    }
    Throwable root = NestedExceptionUtils.getMostSpecificCause(failure);
    StackTraceElement[] stack = root.getStackTrace();
    return "failed with "
        + root.getClass().getName()
        + (stack.length == 0 ? "" : " at " + stack[0]);
  }

  /** Returns the bean name that the application declared, without the scoped target prefix. */
  static String beanName(String name) {
    return ScopedProxyUtils.isScopedTarget(name)
        ? ScopedProxyUtils.getOriginalBeanName(name)
        : name;
  }

  private static String violations(BindValidationException invalid) {
    String prefix = invalid.getValidationErrors().getName().toString();
    return invalid.getValidationErrors().getAllErrors().stream()
        .map(error -> violation(prefix, error))
        .collect(Collectors.joining("; "));
  }

  private static String violation(String prefix, ObjectError error) {
    String name = error instanceof FieldError field ? prefix + "." + field.getField() : prefix;
    return "property " + name + originSuffix(error) + " violates constraint " + error.getCode();
  }

  private static String originSuffix(@Nullable Object originProvider) {
    Origin origin = Origin.from(originProvider);
    return origin == null ? "" : " (" + origin + ")";
  }

  private static List<Throwable> causes(Throwable failure) {
    List<Throwable> causes = new ArrayList<>();
    for (Throwable cause = failure;
        cause != null && !causes.contains(cause);
        cause = cause.getCause()) {
      causes.add(cause);
    }
    return causes;
  }
}
