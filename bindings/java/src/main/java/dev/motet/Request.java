package dev.motet;

/**
 * A message that actors of a protocol take and reply to: {@code record Greet(String name) implements Request<Greeter,
 * Greeting>}. Registering it also registers its reply. See {@link Ref}.
 *
 * @param <P> the protocol
 * @param <R> the reply: a record that is a message, or a sealed interface of such records
 */
public interface Request<P, R> extends Command<P> {}
