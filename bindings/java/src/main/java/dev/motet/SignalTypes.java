package dev.motet;

import dev.motet.cluster.ClusterEvent;
import dev.motet.cluster.Member;
import dev.motet.cluster.MemberEvent;
import dev.motet.internal.ffi.Motet;
import dev.motet.remoting.RemotingEvent;
import java.util.Map;
import java.util.function.Function;
import java.util.function.IntFunction;

/** Reads the messages of the engine, whose records are in {@link SignalTable}. */
final class SignalTypes {
    private SignalTypes() {}

    /** Whether a number is one of the engine's own. */
    static boolean reserved(int type) {
        return type < Motet.TYPE_FIRST_USER;
    }

    /** The signal with a reserved number; null for one that this version does not know. */
    static Signal read(int type, byte[] payload, ActorRef sender, Function<String, ActorRef> refs) {
        Class<? extends Signal> record = SignalTable.RECEIVED.get(type);
        if (record == null) {
            return null;
        }
        if (record == ActorIdentity.class) {
            return new ActorIdentity(sender, Decoder.decode(payload, Object.class, refs));
        }
        Shape shape = Shape.of(record);
        if (shape.index("member") >= 0) {
            return (Signal) shape.make(new Object[] {Decoder.decode(payload, Member.class, refs)});
        }
        Signal signal = (Signal) Decoder.decode(payload, record, refs);
        return shape.index("ref") < 0 ? signal : withSender(signal, shape, sender);
    }

    /** The component "ref" of a signal is the sender of the message, which is not in the payload. */
    private static Signal withSender(Signal signal, Shape shape, ActorRef sender) {
        Object[] values = shape.components(signal);
        values[shape.index("ref")] = sender;
        return (Signal) shape.make(values);
    }

    /** What the engine calls its events of a class; null for a class that is not a signal. names: those of the numbers. */
    static String eventName(Class<?> event, IntFunction<String> names) {
        if (event == ClusterEvent.class) {
            return "cluster";
        }
        if (event == MemberEvent.class) {
            return "members";
        }
        if (event == RemotingEvent.class) {
            return "remoting";
        }
        for (Map.Entry<Integer, Class<? extends Signal>> known : SignalTable.RECEIVED.entrySet()) {
            if (known.getValue() == event) {
                return names.apply(known.getKey());
            }
        }
        return null;
    }

    /** The reserved number of a message that users may send, 0 for any other. */
    static int numberOf(Object message) {
        return SignalTable.SENT.getOrDefault(message.getClass(), 0);
    }
}
