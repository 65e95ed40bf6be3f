package io.mooring.tidy;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.ModifiersTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreePath;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import javax.lang.model.element.Modifier;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/**
 * Finds public and protected declarations without Javadoc. The JDK's doclint cannot do this without
 * also demanding a tag for every parameter and result.
 */
final class MissingJavadoc {

  private final Trees trees;
  private final List<String> missing = new ArrayList<>();

  private MissingJavadoc(Trees trees) {
    this.trees = trees;
  }

  /** Returns file, line and name of each. A method that overrides another inherits its comment. */
  static List<String> in(List<Path> files) throws IOException {
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    try (StandardJavaFileManager manager =
        compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
      JavacTask task =
          (JavacTask)
              compiler.getTask(
                  null,
                  manager,
                  null,
                  List.of("-proc:none"),
                  null,
                  manager.getJavaFileObjectsFromPaths(files));
      MissingJavadoc check = new MissingJavadoc(Trees.instance(task));
      for (CompilationUnitTree unit : task.parse()) {
        check.members(new TreePath(unit), unit.getTypeDecls(), false);
      }
      return check.missing;
    }
  }

  private void members(TreePath owner, List<? extends Tree> members, boolean inInterface) {
    for (Tree member : members) {
      TreePath path = new TreePath(owner, member);
      if (member instanceof ClassTree type && visible(type.getModifiers(), inInterface)) {
        require(path, type.getSimpleName());
        Tree.Kind kind = type.getKind();
        members(
            path,
            type.getMembers(),
            kind == Tree.Kind.INTERFACE || kind == Tree.Kind.ANNOTATION_TYPE);
      } else if (member instanceof MethodTree method
          && visible(method.getModifiers(), inInterface)
          && !overrides(method)) {
        require(path, method.getName());
      } else if (member instanceof VariableTree field
          && visible(field.getModifiers(), inInterface)) {
        require(path, field.getName());
      }
    }
  }

  private static boolean visible(ModifiersTree modifiers, boolean inInterface) {
    Set<Modifier> flags = modifiers.getFlags();
    return inInterface
        ? !flags.contains(Modifier.PRIVATE)
        : flags.contains(Modifier.PUBLIC) || flags.contains(Modifier.PROTECTED);
  }

  private static boolean overrides(MethodTree method) {
    return method.getModifiers().getAnnotations().stream()
        .anyMatch(annotation -> annotation.getAnnotationType().toString().equals("Override"));
  }

  private void require(TreePath path, CharSequence name) {
    String comment = trees.getDocComment(path);
    if (comment == null || comment.isBlank()) {
      CompilationUnitTree unit = path.getCompilationUnit();
      long start = trees.getSourcePositions().getStartPosition(unit, path.getLeaf());
      long line = unit.getLineMap().getLineNumber(start);
      missing.add(unit.getSourceFile().getName() + ":" + line + ": " + name);
    }
  }
}
