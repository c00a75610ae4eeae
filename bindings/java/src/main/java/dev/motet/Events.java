package dev.motet;

import dev.motet.cluster.ClusterEvent;
import dev.motet.cluster.MemberEvent;
import dev.motet.internal.ffi.Motet;
import dev.motet.remoting.RemotingEvent;
import java.lang.ref.Reference;

/** Publish and subscribe within one system, for events of the engine and of the program: {@link ActorSystem#events}. */
public final class Events {
    private final ActorSystem system;

    Events(ActorSystem system) {
        this.system = system;
    }

    /**
     * Subscribes an actor to events of the engine: "dead-letters", "mailboxes", "remoting", "cluster" or "members". The
     * subscription ends with the actor.
     */
    public void subscribe(ActorRef subscriber, String events) {
        Motet.system_subscribe(system.handle(), subscriber.handle(), events);
        Reference.reachabilityFence(subscriber);
    }

    /**
     * Subscribes an actor to events of one type: a record that this system publishes, or an event of the engine, such
     * as {@link DeadLetter}. {@link ClusterEvent}, {@link MemberEvent} and {@link RemotingEvent} stand for
     * all their events. The subscription ends with the actor.
     */
    public void subscribe(ActorRef subscriber, Class<?> event) {
        subscribe(subscriber, eventName(event));
    }

    private String eventName(Class<?> event) {
        String name = SignalTypes.eventName(event, system.types()::name);
        return name != null ? name : system.types().name(system.types().register(event));
    }

    /** Ends a subscription. */
    public void unsubscribe(ActorRef subscriber, String events) {
        Motet.system_unsubscribe(system.handle(), subscriber.handle(), events);
        Reference.reachabilityFence(subscriber);
    }

    /** Ends a subscription. */
    public void unsubscribe(ActorRef subscriber, Class<?> event) {
        unsubscribe(subscriber, eventName(event));
    }

    /**
     * Sends an event of the program to every actor of this system that subscribes to its type. Returns how many have
     * accepted it. Sender and trace are those of {@link ActorRef#tell(Object)}. In a durable class, the event waits until
     * the step is stored, and the result is 0.
     */
    public int publish(Object event) {
        Types types = system.types();
        Types.Outgoing outgoing = types.outgoing(event);
        Step step = Step.of(Scope.current());
        if (step != null) {
            step.publish(system, outgoing);
            return 0;
        }
        Scope scope = system.scope();
        ActorRef sender = scope == null ? null : scope.self();
        long from = sender == null ? 0 : sender.handle();
        long count =
                Motet.system_publish_traced(system.handle(), from, outgoing.type(), outgoing.payload(), system.trace());
        Reference.reachabilityFence(sender);
        if (count < 0) {
            Code code = Code.of((int) count);
            throw MotetException.of(
                    code, "publishing " + types.name(outgoing.type()) + ": " + Motet.code_text(code.number()));
        }
        return (int) count;
    }
}
