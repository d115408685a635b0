import java.io.File;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Prints what programs can use of the classes in the folders that the arguments name. */
public class Classes {
  public static void main(String[] folders) throws Exception {
    for (String folder : folders) {
      for (String name : findClassNames(Path.of(folder))) {
        Class<?> type = Class.forName(name, false, Classes.class.getClassLoader());
        if (isVisible(type)) {
          printClass(type);
        }
      }
    }
  }

  private static List<String> findClassNames(Path folder) throws Exception {
    try (Stream<Path> files = Files.walk(folder)) {
      return files.map(file -> folder.relativize(file).toString())
          .filter(file -> file.endsWith(".class"))
          .map(file -> file.substring(0, file.lastIndexOf('.')).replace(File.separatorChar, '.'))
          .toList();
    }
  }

  private static boolean isVisible(Class<?> type) {
    Class<?> outer = type.getEnclosingClass();
    return isVisible(type.getModifiers()) && (outer == null || isVisible(outer));
  }

  private static boolean isVisible(int modifiers) {
    return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
  }

  private static void printClass(Class<?> type) {
    String name = type.getName();
    System.out.println(name);
    String kind = type.isInterface() ? "interface" : "class";
    System.out.println(name + " is a " + access(type.getModifiers()) + kind);
    if (isExtensible(type)) {
      System.out.println(name + " can be extended");
    }
    for (Constructor<?> constructor : type.getDeclaredConstructors()) {
      if (isVisible(constructor.getModifiers())) {
        System.out.println(name + " has " + signature("new", constructor));
      }
    }
    for (Class<?> ancestor : findAncestors(type)) {
      if (ancestor != type && ancestor != Object.class && isVisible(ancestor)) {
        System.out.println(name + " extends " + ancestor.getName());
      }
      // A member may move to a superclass. The members of the JDK differ between its versions.
      if (!ancestor.getModule().isNamed()) {
        printMembers(type, ancestor);
      }
    }
    if (Modifier.isAbstract(type.getModifiers()) && isExtensible(type)) {
      printDemands(type);
    }
  }

  private static boolean isExtensible(Class<?> type) {
    return !Modifier.isFinal(type.getModifiers()) && !type.isEnum();
  }

  /** Returns the type itself, its superclasses and its interfaces. */
  private static Set<Class<?>> findAncestors(Class<?> type) {
    Set<Class<?>> ancestors = new LinkedHashSet<>(List.of(type));
    if (type.getSuperclass() != null) {
      ancestors.addAll(findAncestors(type.getSuperclass()));
    }
    for (Class<?> implemented : type.getInterfaces()) {
      ancestors.addAll(findAncestors(implemented));
    }
    return ancestors;
  }

  private static void printMembers(Class<?> type, Class<?> ancestor) {
    String has = type.getName() + " has ";
    for (Field field : ancestor.getDeclaredFields()) {
      if (isVisible(field.getModifiers())) {
        String line = has + access(field.getModifiers()) + field.getName();
        System.out.println(line + ": " + field.getGenericType().getTypeName());
        if (!Modifier.isFinal(field.getModifiers())) {
          System.out.println(line + " to assign");
        }
      }
    }
    for (Method method : ancestor.getDeclaredMethods()) {
      if (isVisible(method.getModifiers()) && !method.isSynthetic()) {
        String line = has + signature(method.getName(), method);
        System.out.println(line + ": " + method.getGenericReturnType().getTypeName());
        boolean isFixed = (method.getModifiers() & (Modifier.FINAL | Modifier.STATIC)) != 0;
        if (isExtensible(type) && !isFixed) {
          System.out.println(line + " to override");
        }
      }
    }
  }

  /** Prints what a program must write in a subclass. */
  private static void printDemands(Class<?> type) {
    String requires = type.getName() + " requires ";
    System.out.println(requires + "a subclass");
    List<Method> methods = new ArrayList<>(List.of(type.getMethods()));
    methods.addAll(List.of(type.getDeclaredMethods()));
    for (Method method : methods) {
      if (Modifier.isAbstract(method.getModifiers())) {
        System.out.println(requires + signature(method.getName(), method));
      }
    }
  }

  private static String signature(String name, Executable code) {
    String parameters = join(code.getGenericParameterTypes()) + (code.isVarArgs() ? "..." : "");
    String exceptions = join(code.getGenericExceptionTypes());
    String head = access(code.getModifiers()) + name + "(" + parameters + ")";
    return exceptions.isEmpty() ? head : head + " throws " + exceptions;
  }

  private static String access(int modifiers) {
    int relevant = Modifier.PUBLIC | Modifier.PROTECTED | Modifier.STATIC;
    return Modifier.toString(modifiers & relevant) + " ";
  }

  private static String join(Type[] types) {
    return Arrays.stream(types).map(Type::getTypeName).collect(Collectors.joining(", "));
  }
}
