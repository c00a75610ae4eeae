package dev.motet;

/**
 * A message that the engine itself sends to an actor. Those of a feature are in its package, such as {@link
 * dev.motet.cluster.MemberUp}. Programs do not implement this interface.
 *
 * <p>An actor may leave signals unhandled, with one exception: if it watches an actor and does not handle {@link
 * Terminated}, it fails.
 */
public interface Signal {}
