package dev.motet.internal.ffi;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;

/**
 * Loads the native library: from the directory that the system property {@code motet.library.path} names, else the copy
 * inside the jar. A copy is extracted to a private temporary directory, which is deleted as soon as the library is loaded. The
 * system property {@code motet.extract.path} names another place for it.
 */
final class NativeLibrary {
    private static final String NAME = "libmotet_java.so";

    private NativeLibrary() {}

    static void load() {
        String directory = System.getProperty("motet.library.path");
        if (directory == null) {
            loadCopy(NativeLibrary::fromJar);
        } else {
            Path library = Path.of(directory, NAME).toAbsolutePath();
            if (!Files.exists(library)) {
                throw refused("there is no " + library + ", which motet.library.path names");
            }
            if (!tryToLoad(library)) {
                loadCopy(() -> Files.newInputStream(library));
            }
        }
        checkVersion();
    }

    /** False when another application in this JVM has the file: it is loaded for one class loader at a time. */
    @SuppressWarnings("restricted") // Only the command that starts the JVM can grant native access.
    private static boolean tryToLoad(Path file) {
        try {
            System.load(file.toString());
            return true;
        } catch (IllegalCallerException denied) {
            Module motet = NativeLibrary.class.getModule();
            throw refused("this JVM denies native access; start it with --enable-native-access="
                    + (motet.isNamed() ? motet.getName() : "ALL-UNNAMED"));
        } catch (UnsatisfiedLinkError error) {
            if (String.valueOf(error.getMessage()).contains("already loaded in another classloader")) {
                return false;
            }
            throw refused("it needs glibc 2.28 or later, not musl as in Alpine Linux: " + error.getMessage());
        }
    }

    /** Where the bytes of the library come from. */
    @FunctionalInterface
    private interface Source {
        InputStream open() throws IOException;
    }

    private static void loadCopy(Source source) {
        Path base = Path.of(System.getProperty("motet.extract.path", System.getProperty("java.io.tmpdir")));
        try {
            Path directory = Files.createTempDirectory(base, "motet-");
            Path library = directory.resolve(NAME);
            try {
                try (InputStream in = source.open()) {
                    Files.copy(in, library);
                }
                if (!library.toFile().setExecutable(true) || !Files.isExecutable(library)) {
                    throw refused(base + " is mounted noexec; name another directory: -Dmotet.extract.path=DIRECTORY");
                }
                tryToLoad(library);
            } finally {
                Files.deleteIfExists(library); // What is loaded stays loaded without its file.
                Files.deleteIfExists(directory);
            }
        } catch (IOException error) {
            throw refused("it cannot be copied to " + base + " (" + error + "); name another directory: "
                    + "-Dmotet.extract.path=DIRECTORY");
        }
    }

    private static UnsatisfiedLinkError refused(String why) {
        return new UnsatisfiedLinkError("cannot load the native library of Motet: " + why);
    }

    private static InputStream fromJar() {
        String processor = System.getProperty("os.arch").replace("amd64", "x86_64");
        String platform = System.getProperty("os.name").toLowerCase(Locale.ROOT) + "-" + processor;
        InputStream in = NativeLibrary.class.getResourceAsStream("/META-INF/native/" + platform + "/" + NAME);
        if (in == null) {
            throw refused("the jar has none for " + platform + "; build Motet there, and name the directory of " + NAME
                    + ": -Dmotet.library.path=DIRECTORY");
        }
        return in;
    }

    /** The interface for bindings can change in any release, so the ABI version alone says too little. */
    private static void checkVersion() {
        int abi = MotetJNI.version_abi();
        String version = Text.decode(MotetJNI.version_string());
        if (abi != Motet.ABI_VERSION || !version.equals(Motet.VERSION_STRING)) {
            throw refused("this jar needs version " + Motet.VERSION_STRING + " with ABI version " + Motet.ABI_VERSION
                    + ", but version " + version + " with ABI version " + abi + " was found");
        }
    }
}
