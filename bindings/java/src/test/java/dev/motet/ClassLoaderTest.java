package dev.motet;

import static org.junit.jupiter.api.Assertions.assertSame;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** In a fat jar, libraries find the classes and resources of the program only through the context class loader. */
class ClassLoaderTest {
    private static ActorSystem startWith(ClassLoader loader) {
        ClassLoader own = Thread.currentThread().getContextClassLoader();
        Thread.currentThread().setContextClassLoader(loader);
        try {
            return ActorSystem.start(ContractTest.local());
        } finally {
            Thread.currentThread().setContextClassLoader(own);
        }
    }

    @Test
    void codeOfTheProgramHasTheLoaderOfTheThreadThatStartedItsSystem() throws Exception {
        for (int systems = 0; systems < 2; systems++) { // The second one reuses the thread for blocking actors.
            ClassLoader loader = new ClassLoader(getClass().getClassLoader()) {};
            CompletableFuture<ClassLoader> ofTask = new CompletableFuture<>();
            try (ActorSystem system = startWith(loader)) {
                for (String dispatcher : List.of("default", "blocking")) {
                    CompletableFuture<ClassLoader> seen = new CompletableFuture<>();
                    Actor actor = (context, message) -> note(seen);
                    system.spawn(Props.of(() -> actor).with("dispatcher", dispatcher))
                            .tell(new Message("test.Look", null));
                    assertSame(loader, seen.get(1, TimeUnit.MINUTES), dispatcher);
                }
                system.shutdown().add("service-stop", "look", () -> note(ofTask));
            }
            assertSame(loader, ofTask.getNow(null));
        }
    }

    private static void note(CompletableFuture<ClassLoader> seen) {
        seen.complete(Thread.currentThread().getContextClassLoader());
    }
}
