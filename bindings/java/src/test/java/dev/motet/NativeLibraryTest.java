package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The ways to the native library, each in a JVM of its own. */
class NativeLibraryTest {
    private static final Path BUILT = built();

    @TempDir
    Path directory;

    private static Path built() {
        try (Stream<Path> platforms =
                Files.list(Path.of(Config.class.getResource("/META-INF/native").toURI()))) {
            return platforms.findFirst().orElseThrow();
        } catch (IOException | URISyntaxException error) {
            throw new AssertionError(error);
        }
    }

    /** The program that the JVMs run. */
    public static final class Program {
        private Program() {}

        public static void main(String[] arguments) {
            System.out.println("name " + new Config().get("system.name"));
        }
    }

    @Test
    void fromTheDirectoryOfTheProperty() throws Exception {
        assertEquals(List.of("name motet"), Jvm.run(directory, true, Program.class, "-Dmotet.library.path=" + BUILT));
    }

    @Test
    void fromTheJarAndNothingStaysBehind() throws Exception {
        Path extracted = Files.createDirectory(directory.resolve("extracted"));
        assertEquals(
                List.of("name motet"), Jvm.run(directory, true, Program.class, "-Dmotet.extract.path=" + extracted));
        try (Stream<Path> left = Files.list(extracted)) {
            assertEquals(List.of(), left.toList());
        }
    }

    /** Two applications in one JVM, each with the classes of Motet in a class loader of its own. */
    public static final class Applications {
        private Applications() {}

        public static void main(String[] arguments) throws Exception {
            List<URL> classes = new ArrayList<>();
            for (String place : System.getProperty("java.class.path").split(File.pathSeparator)) {
                classes.add(Path.of(place).toUri().toURL());
            }
            for (int i = 0; i < 2; i++) {
                ClassLoader own = new URLClassLoader(classes.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
                Class<?> program = own.loadClass(Program.class.getName());
                program.getMethod("main", String[].class).invoke(null, (Object) arguments);
            }
        }
    }

    @Test
    void twoApplicationsInOneJvmCanLoadIt() throws Exception {
        for (String option : List.of("-Dmotet.library.path=" + BUILT, "-Dmotet.extract.path=" + directory)) {
            assertEquals(List.of("name motet", "name motet"), Jvm.run(directory, true, Applications.class, option));
        }
    }

    @Test
    void theErrorNamesCauseAndCure() throws Exception {
        assertRefuses("there is no /no/such/place/libmotet_java.so", "-Dmotet.library.path=/no/such/place");
        assertRefuses("cannot be copied to /no/such/place", "-Dmotet.extract.path=/no/such/place");
        assertRefuses(
                "the jar has none for mac os x-aarch64; build Motet there", "-Dos.name=Mac OS X", "-Dos.arch=aarch64");
        assertRefuses("start it with --enable-native-access=ALL-UNNAMED", Jvm.DENY_NATIVE_ACCESS);
        Files.writeString(directory.resolve("libmotet_java.so"), "not a library");
        assertRefuses("it needs glibc 2.28 or later", "-Dmotet.library.path=" + directory);
    }

    private void assertRefuses(String why, String... options) throws Exception {
        List<String> lines = Jvm.run(directory, false, Program.class, options);
        assertTrue(
                lines.stream()
                        .anyMatch(
                                line -> line.contains("cannot load the native library of Motet") && line.contains(why)),
                lines::toString);
    }
}
