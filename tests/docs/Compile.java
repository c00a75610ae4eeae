import java.nio.file.Path;
import javax.tools.ToolProvider;

/**
 * Compiles several examples in one JVM. One run of javac cannot, because each has a class Main.
 *
 * <p>Arguments: the folder for the classes, and the folders of the examples.
 */
public class Compile {
    public static void main(String[] arguments) {
        int status = 0;
        for (int i = 1; i < arguments.length; i++) {
            Path example = Path.of(arguments[i]);
            Path classes = Path.of(arguments[0]).resolve(example.getFileName());
            status |= ToolProvider.getSystemJavaCompiler()
                    .run(
                            null,
                            null,
                            null,
                            "-parameters",
                            "-Xlint:all,-serial,-try", // some programs close a node early on purpose
                            "-Werror",
                            "-d",
                            classes.toString(),
                            example.resolve("Main.java").toString());
        }
        System.exit(status);
    }
}
