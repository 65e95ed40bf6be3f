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
 * Overrides individual numeric components of a configuration record, so that a test or simulation
 * specifies only the ones it cares about:
 *
 * <pre>
 *   ConfigBuilder.from(RaftLimits.DEFAULT).with(RaftLimits::retainedBytes, 200).build()
 * </pre>
 */
public final class ConfigBuilder<R extends Record> {

  /** A method reference to the accessor of a numeric component. */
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

  /** Returns the modified record, whose constructor validates all the values together. */
  @SuppressWarnings("unchecked") // the constructor belongs to the original's class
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

  /**
   * Returns the name of the referenced method, which the serialized form of a method reference
   * contains.
   */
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
