package dev.motet;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassModel;
import java.lang.classfile.FieldModel;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds what only the class file has, and reflection does not show. That is an annotation named Nullable like that of JetBrains,
 * which Kotlin writes for each type with a '?', and which elements of an annotation the source has.
 */
final class ClassFile {
    private ClassFile() {}

    /** Returns the names of the nullable fields; none if the class file is not available. */
    static Set<String> nullableFields(Class<?> type) {
        try {
            return parse(type).fields().stream()
                    .filter(ClassFile::isNullable)
                    .map(field -> field.fieldName().stringValue())
                    .collect(Collectors.toSet());
        } catch (IOException | IllegalArgumentException unreadable) {
            return Set.of(); // The sender and the receiver then report each null.
        }
    }

    /** Returns the names of the elements that a class has given to one of its annotations. */
    static Set<String> writtenElements(Class<?> type, Class<?> annotation) {
        try {
            return parse(type).findAttribute(Attributes.runtimeVisibleAnnotations()).stream()
                    .flatMap(attribute -> attribute.annotations().stream())
                    .filter(each -> each.className().equalsString(annotation.descriptorString()))
                    .flatMap(each -> each.elements().stream())
                    .map(element -> element.name().stringValue())
                    .collect(Collectors.toSet());
        } catch (IOException | IllegalArgumentException unreadable) {
            throw MotetException.of(
                    Code.INVALID,
                    "Motet cannot tell which inherited options " + type.getName() + " overrides: "
                            + unreadable.getMessage() + ". Put all options into one annotation");
        }
    }

    private static boolean isNullable(FieldModel field) {
        return field.findAttribute(Attributes.runtimeInvisibleAnnotations()).stream()
                .flatMap(attribute -> attribute.annotations().stream())
                .anyMatch(each -> each.className().stringValue().matches("(L|.*[/$])Nullable;"));
    }

    static ClassModel parse(Class<?> type) throws IOException {
        try (InputStream file = type.getResourceAsStream("/" + type.getName().replace('.', '/') + ".class")) {
            if (file == null) {
                throw new IOException("its class loader does not offer the class file");
            }
            return java.lang.classfile.ClassFile.of().parse(file.readAllBytes());
        }
    }
}
