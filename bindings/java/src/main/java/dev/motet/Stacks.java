package dev.motet;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Describes where the thread of a slow handler is. */
final class Stacks {
    private static final int MOST_CALLS = 24; // The engine keeps 4 KiB, and the owner of a lock comes last.
    private static final int MOST_CALLS_OF_OWNER = 12;

    private Stacks() {}

    /** Returns its calls, the innermost first. If it waits for a lock, the owner of that follows with its own calls. */
    static String of(Thread thread) {
        List<String> lines = new ArrayList<>(calls(thread.getStackTrace(), MOST_CALLS));
        try {
            lines.addAll(Locks.ownerFor(thread));
        } catch (LinkageError unavailable) {
            // This runtime lacks the module java.management.
        }
        return String.join("\n", lines).replace('\0', ' ');
    }

    /** Leaves out the calls that lead to a handler. */
    private static List<String> calls(StackTraceElement[] stack, int most) {
        return Arrays.stream(stack)
                .takeWhile(call -> !call.getClassName().equals(Handler.class.getName()))
                .limit(most)
                .map(call -> call.getClassName() + "." + call.getMethodName() + " (" + placeOf(call) + ")")
                .toList();
    }

    private static String placeOf(StackTraceElement call) {
        return call.isNativeMethod()
                ? "native"
                : call.getFileName() == null ? "no source" : call.getFileName() + ":" + call.getLineNumber();
    }

    /** A class of its own, which is loaded only when it is used. */
    private static final class Locks {
        private Locks() {}

        /** Java knows neither what a virtual thread waits for, nor which one owns a lock. */
        static List<String> ownerFor(Thread thread) {
            ThreadMXBean threads = ManagementFactory.getThreadMXBean();
            ThreadInfo waiting = threads.getThreadInfo(thread.threadId());
            ThreadInfo owner = waiting == null || waiting.getLockOwnerId() <= 0
                    ? null
                    : threads.getThreadInfo(waiting.getLockOwnerId(), MOST_CALLS_OF_OWNER);
            List<String> lines = new ArrayList<>();
            if (owner != null) {
                lines.add("It waits for the lock " + waiting.getLockName() + ". The thread " + owner.getThreadName()
                        + " holds that, and is in:");
                lines.addAll(calls(owner.getStackTrace(), MOST_CALLS_OF_OWNER));
            }
            return lines;
        }
    }
}
