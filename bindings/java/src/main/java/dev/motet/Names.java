package dev.motet;

import java.util.HashMap;
import java.util.Map;

/** Finds fields or members of an enum by a name in any style: account_id, accountId and AccountID are one name. */
final class Names {
    private final Map<String, Integer> numbers = new HashMap<>(); // For each name as it is spelled, and folded.

    /** Throws a {@link TypeMismatch} if the name equals an earlier one in another style. */
    void add(String name, int number) {
        if (numbers.putIfAbsent(fold(name), number) != null) {
            throw new TypeMismatch("the name \"" + name + "\" is there twice, because case, '_' and '-' do not count;"
                    + " choose another one with @Field");
        }
        numbers.put(name, number);
    }

    /** Returns null for an unknown name, and for a value that is not a text. */
    Integer find(Object value) {
        if (!(value instanceof String name)) {
            return null;
        }
        Integer exact = numbers.get(name);
        return exact != null ? exact : numbers.get(fold(name));
    }

    static String fold(String name) {
        StringBuilder folded = new StringBuilder(name.length());
        for (int i = 0; i < name.length(); i++) {
            char unit = name.charAt(i);
            if (unit != '_' && unit != '-') {
                folded.append(unit >= 'A' && unit <= 'Z' ? (char) (unit - 'A' + 'a') : unit);
            }
        }
        return folded.toString();
    }
}
