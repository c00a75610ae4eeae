package dev.motet;

/**
 * A message without a record: the name of its type, and a value. An actor receives it if no record is registered for
 * the type. The value consists of null, Boolean, Long, BigInteger, Double, String, byte[], List, Map, Instant,
 * NdArray and ActorRef. An entry of a replicated map that does not fit its record also arrives as a Message; if no codec
 * reads it, the value is its bytes.
 *
 * @param type the name of the type
 * @param value the payload
 */
public record Message(String type, Object value) {}
