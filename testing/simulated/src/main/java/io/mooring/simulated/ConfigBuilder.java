package io.mooring.simulated;

import java.io.Serializable;
import java.lang.invoke.SerializedLambda;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.HashMap;
import java.util.Map;

/**
 * Changes single numbers of a configuration record, so that a test or simulation names only what
 * matters to it:
 *
 * <pre>
 *   ConfigBuilder.from(RaftLimits.DEFAULT).with(RaftLimits::retainedBytes, 200).build()
 * </pre>
 */
public final class ConfigBuilder<R extends Record> {

  /** A method reference to the accessor of a number. */
  public interface Accessor<R> extends Serializable {
    long get(R config);
  }

  private final R original;
  private final Map<String, Long> changes = new HashMap<>();

  private ConfigBuilder(R original) {
    this.original = original;
  }

  public static <R extends Record> ConfigBuilder<R> from(R original) {
    return new ConfigBuilder<>(original);
  }

  public ConfigBuilder<R> with(Accessor<R> component, long value) {
    changes.put(nameOf(component), value);
    return this;
  }

  /** Returns the changed record; its constructor checks the values as a whole. */
  @SuppressWarnings("unchecked") // the constructor is that of the original's class
  public R build() {
    RecordComponent[] components = original.getClass().getRecordComponents();
    Class<?>[] types = new Class<?>[components.length];
    Object[] values = new Object[components.length];
    try {
      for (int i = 0; i < components.length; i++) {
        types[i] = components[i].getType();
        Method accessor = components[i].getAccessor();
        accessor.setAccessible(true);
        values[i] = accessor.invoke(original);
        Long changed = changes.get(components[i].getName());
        if (changed != null) {
          values[i] = types[i] == int.class ? (Object) Math.toIntExact(changed) : changed;
        }
      }
      Constructor<?> constructor = original.getClass().getDeclaredConstructor(types);
      constructor.setAccessible(true);
      return (R) constructor.newInstance(values);
    } catch (InvocationTargetException invalid) {
      throw new IllegalArgumentException(invalid.getCause());
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(e.getMessage(), e);
    }
  }

  /** A serializable method reference can be replaced by a description that names its method. */
  private static String nameOf(Accessor<?> component) {
    try {
      Method replace = component.getClass().getDeclaredMethod("writeReplace");
      replace.setAccessible(true);
      return ((SerializedLambda) replace.invoke(component)).getImplMethodName();
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(e.getMessage(), e);
    }
  }
}
