package dev.motet;

import java.lang.reflect.AnnotatedParameterizedType;
import java.util.List;
import java.util.Map;

/** A field of an entity class that is a {@link RowList} or {@link RowMap}. */
final class RowField {
    /** That of the collection. */
    final String name;

    /** The payload of a row. */
    final Layout row;

    final String pageType;
    private final java.lang.reflect.Field field;

    /** Fails with INVALID if a message cannot have the type of its values. */
    RowField(String entityName, java.lang.reflect.Field field) {
        this.field = field;
        if (!(field.getAnnotatedType() instanceof AnnotatedParameterizedType generic)) {
            throw invalid("needs the type of its values, as in RowList<Line>");
        }
        Annotations annotations = new Annotations(field);
        if (!annotations.was().isEmpty()) {
            throw invalid("cannot have former names, because its table is named after it. Keep its name with"
                    + " @Field(name = ...)");
        }
        name = annotations.name(field.getName());
        String prefix = entityName + "." + Names.fold(name);
        var value = new Shape.Part(
                "value", generic.getAnnotatedActualTypeArguments()[0], annotations.only(ArrayOf.class), false);
        row = new Layout(prefix + ".row", source(), List.of(value), Map.of(), false);
        pageType = prefix + ".page";
    }

    static boolean is(java.lang.reflect.Field field) {
        return field.getType() == RowList.class || field.getType() == RowMap.class;
    }

    boolean isList() {
        return field.getType() == RowList.class;
    }

    /** Returns the collection of a new instance. Fails with INVALID unless that has one of its own. */
    Rows<?, ?> in(Entity<?> entity) {
        Object value;
        try {
            value = field.get(entity);
        } catch (IllegalAccessException impossible) {
            throw new IllegalStateException(impossible);
        }
        Rows<?, ?> rows =
                value instanceof RowList<?> list ? list.rows : value instanceof RowMap<?> map ? map.rows : null;
        if (rows == null || rows.isConnected()) {
            throw invalid("needs the initial value new " + field.getType().getSimpleName() + "<>()");
        }
        return rows;
    }

    private String source() {
        return field.getDeclaringClass().getName() + "." + field.getName();
    }

    private MotetException invalid(String why) {
        return MotetException.of(Code.INVALID, source() + " " + why);
    }
}
