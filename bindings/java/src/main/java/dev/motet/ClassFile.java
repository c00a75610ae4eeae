package dev.motet;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashSet;
import java.util.Set;

/**
 * Finds the annotations named Nullable that only the class file has, and reflection does not show. That of JetBrains is
 * one, and Kotlin writes it for each type with a '?'. Chapter 4 of the JVM specification describes the format.
 */
final class ClassFile {
    private final DataInputStream in;
    private String[] texts; // Of the constant pool.

    private ClassFile(byte[] bytes) {
        in = new DataInputStream(new ByteArrayInputStream(bytes));
    }

    /** Returns the names of the nullable fields; none if the class file is not available. */
    static Set<String> nullableFields(Class<?> type) {
        try (InputStream file = type.getResourceAsStream("/" + type.getName().replace('.', '/') + ".class")) {
            return file == null ? Set.of() : new ClassFile(file.readAllBytes()).readFields();
        } catch (IOException unreadable) {
            return Set.of(); // The sender and the receiver then report each null.
        }
    }

    private Set<String> readFields() throws IOException {
        in.skipNBytes(8); // The magic number and the version.
        readConstants();
        in.skipNBytes(6); // The flags, the class and its superclass.
        in.skipNBytes(2L * in.readUnsignedShort()); // The interfaces.
        Set<String> nullable = new HashSet<>();
        for (int fields = in.readUnsignedShort(); fields > 0; fields--) {
            in.skipNBytes(2); // The flags.
            String name = readText();
            in.skipNBytes(2); // The type.
            for (int attributes = in.readUnsignedShort(); attributes > 0; attributes--) {
                boolean hasAnnotations = readText().equals("RuntimeInvisibleAnnotations");
                int length = in.readInt();
                in.skipNBytes(hasAnnotations ? 0 : length);
                for (int left = hasAnnotations ? in.readUnsignedShort() : 0; left > 0; left--) {
                    if (readAnnotation().matches("(L|.*[/$])Nullable;")) {
                        nullable.add(name);
                    }
                }
            }
        }
        return nullable;
    }

    private void readConstants() throws IOException {
        texts = new String[in.readUnsignedShort()];
        for (int i = 1; i < texts.length; i++) {
            int kind = in.readUnsignedByte();
            switch (kind) {
                case 1 -> texts[i] = in.readUTF();
                case 7, 8, 16, 19, 20 -> in.skipNBytes(2);
                case 15 -> in.skipNBytes(3);
                case 3, 4, 9, 10, 11, 12, 17, 18 -> in.skipNBytes(4);
                case 5, 6 -> { // A long or a double has two entries.
                    in.skipNBytes(8);
                    i++;
                }
                default -> throw new IOException("unknown kind of constant: " + kind);
            }
        }
    }

    private String readText() throws IOException {
        return texts[in.readUnsignedShort()];
    }

    /** Returns the type of the annotation, such as "Lorg/example/Nullable;". */
    private String readAnnotation() throws IOException {
        String type = readText();
        for (int elements = in.readUnsignedShort(); elements > 0; elements--) {
            in.skipNBytes(2);
            skipValue();
        }
        return type;
    }

    private void skipValue() throws IOException {
        switch (in.readUnsignedByte()) {
            case '@' -> readAnnotation();
            case 'e' -> in.skipNBytes(4);
            case '[' -> {
                for (int left = in.readUnsignedShort(); left > 0; left--) {
                    skipValue();
                }
            }
            default -> in.skipNBytes(2);
        }
    }
}
