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
 * Why a configuration cannot be used. It is safe to log: values may be secret, and most exceptions
 * quote them, so it has no cause and takes over only messages that are known to quote none.
 */
final class ConfigRefusal extends IllegalStateException {
  private static final long serialVersionUID = 1;

  /** How Spring Cloud reports a {@code {cipher}} value, by the name of its property. */
  private static final String CANNOT_DECRYPT = "Cannot decrypt: key=";

  private final boolean retryable;

  ConfigRefusal(String reason) {
    this(reason, false);
  }

  ConfigRefusal(String reason, boolean retryable) {
    super(printable(reason));
    this.retryable = retryable;
  }

  /** Returns whether the cause may end without a change in Mooring. */
  boolean isRetryable() {
    return retryable;
  }

  String reason() {
    return Objects.requireNonNull(getMessage());
  }

  /** Replaces control characters, with which a key could forge lines of the log. */
  static String printable(String text) {
    return text.replaceAll("\\p{Cntrl}", "?");
  }

  /** Describes a failure without any value. */
  static String reasonOf(Throwable failure) {
    String subject = null;
    for (Throwable cause : causes(failure)) {
      String message = String.valueOf(cause.getMessage());
      if (cause instanceof ConfigRefusal
          || cause instanceof ConfigDataException
          || message.startsWith(CANNOT_DECRYPT)) {
        return printable(message);
      } else if (cause instanceof BindValidationException invalid) {
        return printable(violations(invalid));
      } else if (cause instanceof BindException binding) {
        subject = "property " + binding.getName() + from(binding.getProperty());
        subject += " (type " + binding.getTarget().getType() + ")";
      } else if (cause instanceof BeanCreationException creation
          && creation.getBeanName() != null) {
        subject = "bean " + beanName(creation.getBeanName());
      }
    }
    return printable(Objects.requireNonNullElse(subject, "the application") + " " + fault(failure));
  }

  /** Says what is wrong, as the predicate of a sentence. */
  static String fault(Throwable failure) {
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

  /** Returns a bean's name as the application has written it. */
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
    return "property " + name + from(error) + " violates constraint " + error.getCode();
  }

  private static String from(@Nullable Object originProvider) {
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
