package dev.motet;

import java.util.Map;
import java.util.concurrent.Flow;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Follows a durable entity from any member or client (docs/follow.md). Each subscriber and each {@link #stream} gets the items on
 * its own, until it cancels or closes. A feed has no time limit, and continues when the entity moves or its host crashes.
 *
 * <p>It fails with {@link Code#UNTRUSTED} unless the class lists it in {@link EntityOptions#followed}, and with {@link
 * Code#TYPE_MISMATCH} at an item that does not fit its class. Each entity here is a reference with methods, or an {@link ActorRef}.
 *
 * @param <T> the type of the items
 */
public final class Feed<T> implements Flow.Publisher<T> {
    private final ActorRef entity;
    private final Flow.Publisher<T> items;

    private Feed(ActorRef entity, Follow request, Function<byte[], T> decode) {
        this.entity = entity;
        items = entity.system()
                .runner()
                .asks()
                .streamPayloads(entity, request, StreamOptions.of(Asks.LONGEST), item -> decode.apply(item.payload()));
    }

    /**
     * Follows the committed rows of a {@link RowList}, without a gap or a repetition. It fails with {@link Code#NOT_FOUND} if it
     * has missed rows that were trimmed or deleted with their entity, or if the row {@code after} was erased or lost.
     *
     * @param list the name of the field
     * @param after the {@link FollowedRow#cursor} of the last row that the caller has, or a number. Empty or null: all that exist
     */
    public static <V> Feed<FollowedRow<V>> follow(Object entity, String list, Class<V> type, String after) {
        ActorRef target = refOf(entity);
        RowDecoder<Long, V> rows = RowDecoder.of(target.system(), list, type);
        return new Feed<>(target, new Follow(list, 0, "", rows.schema(), after == null ? "" : after), rows::row);
    }

    /**
     * Does the same from a number.
     *
     * @param after the number of a row. 0: all that exist; -20: the last 20 numbers, and all later ones
     */
    public static <V> Feed<FollowedRow<V>> follow(Object entity, String list, Class<V> type, long after) {
        return follow(entity, list, type, Long.toString(after));
    }

    /**
     * Follows the committed state, beginning with the present one. A slow reader skips states. Each item is a new instance that
     * has the stored fields, and no context or rows: {@code followState(order, OrderEntity::new)}.
     */
    public static <I, E extends Entity<I>> Feed<E> followState(I entity, Supplier<E> factory) {
        Stub stub = Stub.required(entity);
        StoredFields fields = new StoredFields(stub.methods(), factory.get(), false);
        return ofState(stub.target(), fields.state.schema, payload -> {
            E state = factory.get();
            fields.restore(state, payload, fields.encode(state), stub.target().system()::ref);
            return state;
        });
    }

    /**
     * Does the same for a caller that lacks the class, with a record of the fields that it needs. While the entity has no state,
     * all fields are missing. So give each component a default with {@link Field#orElse}, or make it optional.
     */
    public static <S extends Record> Feed<S> followState(Object entity, Class<S> record) {
        ActorRef target = refOf(entity);
        String reader = Declarations.schemaOf("followed", Map.of(), Forms.of(record)::schema);
        return ofState(target, reader, payload -> record.cast(Decoder.decode(payload, record, target.system()::ref)));
    }

    private static <S> Feed<S> ofState(ActorRef target, String reader, Function<byte[], S> decode) {
        return new Feed<>(target, new Follow("state", 0, "", reader, ""), payload -> {
            try {
                return decode.apply(payload);
            } catch (TypeMismatch mismatch) {
                throw mismatch.as(Code.TYPE_MISMATCH, "the state of " + target.publicPath() + " cannot be read: ");
            }
        });
    }

    /**
     * Follows the progress of a task, beginning with its items so far. After its end, the feed waits for the next task.
     *
     * @param task the name that {@link EntityContext#startTask} gives it
     */
    public static <V> Feed<ProgressEvent<V>> followProgress(Object entity, String task, Class<V> item) {
        ActorRef target = refOf(entity);
        RowDecoder<Long, V> events = RowDecoder.of(target.system(), task, item);
        return new Feed<>(target, new Follow("progress", 0, task, events.schema(), ""), events::event);
    }

    /** Begins to follow, and returns a stream that waits for each item. Close it, for example with try-with-resources. */
    public Stream<T> stream() {
        return BlockingItems.of(items, entity);
    }

    /** Begins to follow. The subscriber is called as that of {@link ActorRef#stream(Object, StreamOptions, Class)} is. */
    @Override
    public void subscribe(Flow.Subscriber<? super T> subscriber) {
        items.subscribe(subscriber);
    }

    private static ActorRef refOf(Object entity) {
        return entity instanceof ActorRef ref ? ref : ActorRef.of(entity);
    }
}
