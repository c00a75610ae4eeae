package dev.motet;

/**
 * A message that actors of a protocol take. A protocol is an empty interface: {@code record Reset() implements
 * Command<Counter>}. See {@link Ref}.
 *
 * @param <P> the protocol
 */
public interface Command<P> {}
