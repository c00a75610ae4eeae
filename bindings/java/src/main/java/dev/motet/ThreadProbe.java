package dev.motet;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Asks Linux whether a thread waits. For Java, a thread that waits for a socket, a file or native code is RUNNABLE. */
final class ThreadProbe {
    private static final int HEAD_BYTES = 64; // "id (name) state"; a name has at most 15 bytes.

    private final String file; // Null without /proc.

    /** For the calling thread. */
    ThreadProbe() {
        file = ownFile();
    }

    private static String ownFile() {
        try {
            return "/proc/" + Files.readSymbolicLink(Path.of("/proc/thread-self")) + "/stat";
        } catch (IOException absent) {
            return null;
        }
    }

    /** Returns false if the thread computes, waits for a processor, or has an unknown state. It takes three system calls. */
    boolean isAsleep() {
        if (file == null) {
            return false;
        }
        try (InputStream stat = new FileInputStream(file)) {
            String head = new String(stat.readNBytes(HEAD_BYTES), StandardCharsets.ISO_8859_1);
            int nameEnd = head.lastIndexOf(')');
            return head.startsWith(") S", nameEnd) || head.startsWith(") D", nameEnd);
        } catch (IOException ended) {
            return false;
        }
    }
}
