package io.mooring.client.spring;

import io.mooring.client.internal.TlsSource;
import java.io.IOException;
import java.net.URI;
import java.nio.file.FileSystemAlreadyExistsException;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import org.springframework.beans.propertyeditors.PathEditor;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.core.io.Resource;
import org.springframework.util.ResourceUtils;

/**
 * Locates the {@code mooring.tls} files. A file inside a jar is also returned as a {@link Path}, so
 * private keys are never copied to disk and the client can still reload the files outside the jar.
 */
final class PemFiles {
  private PemFiles() {}

  /** Resolves a path, or a {@code file:} or {@code classpath:} location. */
  static Path find(String location) {
    TlsSource.requireFileName(location);
    if (!location.startsWith(ResourceUtils.CLASSPATH_URL_PREFIX)) {
      PathEditor editor = new PathEditor();
      editor.setAsText(location);
      return (Path) Objects.requireNonNull(editor.getValue());
    }
    Resource resource = new DefaultResourceLoader().getResource(location);
    try {
      return resource.isFile() ? resource.getFile().toPath() : insideJar(resource.getURI());
    } catch (IOException e) {
      throw new IllegalArgumentException("cannot read " + location + ": " + e.getMessage(), e);
    }
  }

  /** Leaves the jar open, because the client rereads the file for each new connection. */
  private static Path insideJar(URI entry) throws IOException {
    try {
      return FileSystems.newFileSystem(entry, Map.of()).provider().getPath(entry);
    } catch (FileSystemAlreadyExistsException open) {
      return Path.of(entry);
    }
  }
}
