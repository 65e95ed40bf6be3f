package io.mooring.testkit.internal;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Encodes bridge values as a flat list of strings, called words, and decodes them. A list or map is
 * encoded as its size followed by its elements, a record as its components, and anything else as
 * its {@code toString}. The encoding has no type information; the reader takes the types from the
 * method signature.
 */
final class WordCodec {

  private static final Map<Type, Function<String, Object>> PARSERS =
      Map.of(
          String.class, word -> word,
          boolean.class, Boolean::valueOf,
          int.class, Integer::valueOf,
          Integer.class, Integer::valueOf,
          long.class, Long::valueOf,
          Duration.class, Duration::parse,
          Instant.class, Instant::parse,
          URI.class, URI::create);

  private WordCodec() {}

  /** Appends the encoding of a value. */
  static void write(Object value, List<String> words) {
    switch (value) {
      case List<?> list -> {
        write(list.size(), words);
        list.forEach(element -> write(element, words));
      }
      case Map<?, ?> map -> {
        write(map.size(), words);
        map.forEach((key, mapped) -> {
          write(key, words);
          write(mapped, words);
        });
      }
      case Record _ -> {
        for (RecordComponent component : value.getClass().getRecordComponents()) {
          try {
            write(component.getAccessor().invoke(value), words);
          } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot read " + component, e);
          }
        }
      }
      default -> words.add(value.toString());
    }
  }

  /** Decodes one value, consuming its words. */
  static Object read(Type type, Iterator<String> words) {
    if (type instanceof ParameterizedType collection) {
      Type[] typeArguments = collection.getActualTypeArguments();
      int size = Integer.parseInt(words.next());
      return collection.getRawType().equals(Map.class)
          ? readMap(typeArguments[0], typeArguments[1], size, words)
          : readList(typeArguments[0], size, words);
    }
    Function<String, Object> parser = PARSERS.get(type);
    if (parser != null) {
      return parser.apply(words.next());
    }
    Class<?> declared = (Class<?>) type;
    return declared.isEnum() ? enumConstant(declared, words.next()) : readRecord(declared, words);
  }

  /** Decodes several values, consuming their words. */
  static Object[] read(Type[] types, Iterator<String> words) {
    Object[] values = new Object[types.length];
    for (int i = 0; i < types.length; i++) {
      values[i] = read(types[i], words);
    }
    return values;
  }

  private static List<Object> readList(Type element, int size, Iterator<String> words) {
    List<Object> list = new ArrayList<>();
    for (int i = 0; i < size; i++) {
      list.add(read(element, words));
    }
    return list;
  }

  private static Map<Object, Object> readMap(
      Type key, Type value, int size, Iterator<String> words) {
    Map<Object, Object> map = new HashMap<>();
    for (int i = 0; i < size; i++) {
      map.put(read(key, words), read(value, words));
    }
    return map;
  }

  private static Object enumConstant(Class<?> type, String name) {
    return Arrays.stream(type.getEnumConstants())
        .filter(constant -> constant.toString().equals(name))
        .findFirst()
        .orElseThrow();
  }

  private static Object readRecord(Class<?> type, Iterator<String> words) {
    RecordComponent[] components = type.getRecordComponents();
    Class<?>[] erased =
        Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
    Type[] generic =
        Arrays.stream(components).map(RecordComponent::getGenericType).toArray(Type[]::new);
    try {
      return type.getConstructor(erased).newInstance(read(generic, words));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot instantiate " + type, e);
    }
  }
}
