package dev.motet;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/** A sealed interface of records. The field "$type" of the map says which one it is. */
final class UnionForm extends Form {
    static final String KEY = "$type";

    private record Alternative(String tag, RecordForm form) {}

    private final Map<String, RecordForm> byTag = new LinkedHashMap<>();
    private final Map<Class<?>, Alternative> byClass = new HashMap<>();
    private Alternative fallback;

    UnionForm(Class<?> type, String name) {
        super(type, name);
    }

    void add(RecordForm member) {
        if (byClass.containsKey(member.type)) { // Through two inner interfaces.
            return;
        }
        Alternative alternative = new Alternative(tagOf(member.type), member);
        RecordForm other = byTag.put(alternative.tag, member);
        if (other != null) {
            throw new TypeMismatch(other.name + " and " + member.name + " have the tag \"" + alternative.tag
                    + "\"; give one another @Tag");
        }
        byClass.put(member.type, alternative);
        if (member.type.isAnnotationPresent(Fallback.class)) {
            if (fallback != null) {
                throw new TypeMismatch(name + " has two records with @Fallback; keep one");
            }
            fallback = alternative;
        }
    }

    private static String tagOf(Class<?> record) {
        Tag tag = record.getAnnotation(Tag.class);
        MessageType message = record.getAnnotation(MessageType.class);
        return tag != null ? tag.value() : message != null ? withoutCodec(message.value()) : record.getSimpleName();
    }

    static String withoutCodec(String type) {
        return type.replaceFirst("\\+.*", "");
    }

    @Override
    Object read(Decoder in, int depth) {
        int start = in.position();
        Object tag = readTag(in, in.expectMap(depth), Encoder.within(depth));
        in.seek(start);
        RecordForm member = byTag.get(tag);
        if (member == null && (fallback == null || !(tag instanceof String))) {
            throw TypeMismatch.expected("one of " + String.join(", ", byTag.keySet()), tag)
                    .withinField(KEY);
        }
        return (member != null ? member : fallback.form).read(in, depth);
    }

    private static Object readTag(Decoder in, int size, int depth) {
        for (int left = size; left > 0; left--) {
            if (KEY.equals(in.skip(depth))) {
                return in.skip(depth);
            }
            in.skip(depth);
        }
        throw new TypeMismatch("the field is missing").withinField(KEY);
    }

    @Override
    void write(Encoder out, Object value, int depth) {
        check(value);
        Alternative alternative = byClass.get(value.getClass());
        alternative.form.write(out, value, alternative.tag, depth);
    }

    @Override
    Object copy(Object value, Budget budget) {
        Alternative alternative = value == null ? null : byClass.get(value.getClass());
        if (alternative == null) {
            return budget.refuse();
        }
        budget.spend(1 + KEY.length());
        budget.shareText(null, alternative.tag);
        return alternative.form.copy(value, budget);
    }

    @Override
    Object unshared(Object value) {
        return byClass.get(value.getClass()).form.unshared(value);
    }

    @Override
    Object schema(Map<String, Object> records) {
        Map<String, Object> members = new LinkedHashMap<>();
        byTag.forEach((tag, form) -> members.put(tag, form.schema(records)));
        return fallback == null ? Map.of("union", members) : Map.of("union", members, "fallback", fallback.tag);
    }
}
