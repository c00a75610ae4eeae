package dev.motet;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Runs a program of the tests in another JVM. */
final class Jvm {
    static final String DENY_NATIVE_ACCESS = "--illegal-native-access=deny";

    private Jvm() {}

    /** Returns the standard output and error. Checks whether the exit code was 0. */
    static List<String> run(Path directory, boolean well, Class<?> program, String... options)
            throws IOException, InterruptedException {
        List<String> command = command(program, options);
        Path output = directory.resolve("output");
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        int code = process.waitFor();
        List<String> lines = Files.readAllLines(output);
        assertEquals(well, code == 0, lines::toString);
        return lines;
    }

    private static List<String> command(Class<?> program, String... options) {
        String path = String.join(
                File.pathSeparator,
                System.getProperty("jdk.module.path", ""),
                System.getProperty("java.class.path"),
                place(Config.class).toString(),
                place(Config.class).resolveSibling("test-classes").toString());
        List<String> command = new ArrayList<>(
                List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString()));
        command.add("-XX:TieredStopAtLevel=1"); // These programs end before the optimizing compiler pays off.
        command.addAll(Arrays.asList(options));
        if (!command.contains(DENY_NATIVE_ACCESS)) {
            command.add("--enable-native-access=ALL-UNNAMED");
        }
        command.addAll(List.of("-Xcheck:jni", "-cp", path, program.getName()));
        return command;
    }

    private static Path place(Class<?> type) {
        return Path.of(type.getProtectionDomain().getCodeSource().getLocation().getPath());
    }
}
