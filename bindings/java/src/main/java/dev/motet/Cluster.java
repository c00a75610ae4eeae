package dev.motet;

import dev.motet.cluster.ClusterEvent;
import dev.motet.cluster.ClusterState;
import dev.motet.cluster.Member;
import dev.motet.cluster.MemberRemoved;
import dev.motet.cluster.MemberUp;
import dev.motet.internal.ffi.Motet;
import java.lang.ref.Reference;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The membership of a system in a cluster: which nodes belong to it, which of them are up, and which can be reached.
 */
public final class Cluster {
    private final ActorSystem system;

    Cluster(ActorSystem system) {
        this.system = system;
    }

    /**
     * Joins the cluster of the node at an address. A node that joins its own address starts a new cluster. Does not
     * wait until the node is up: use {@link #waitUp}.
     */
    public void join(String address) {
        Motet.cluster_join(system.handle(), address);
    }

    /** Joins a cluster through seed nodes. The first one that is a member admits this node. */
    public void joinSeeds(List<String> seeds) {
        Motet.cluster_join_seeds(system.handle(), String.join(",", seeds));
    }

    /** Prepares the shutdown of the whole cluster. From then on, no node can join or become up. */
    public void prepareForFullShutdown() {
        Motet.cluster_prepare_for_full_shutdown(system.handle());
    }

    /** Makes this node leave the cluster in order. */
    public void leave() {
        Motet.cluster_leave(system.handle(), null);
    }

    /** Makes a member leave the cluster in order. */
    public void leave(String address) {
        Motet.cluster_leave(system.handle(), address);
    }

    /**
     * Declares a member down. It is removed as soon as the other members have agreed. Use it only if the member no
     * longer runs.
     */
    public void down(String address) {
        Motet.cluster_down(system.handle(), address);
    }

    /** Returns the quorum lease. Check it before each act that two nodes must never do at the same time. */
    public QuorumLease quorumLease() {
        return new QuorumLease(system);
    }

    /**
     * Waits until this node is up and may act (see {@link #quorumLease}). If the node is up but may not act yet, the
     * call waits for that too, but at most 2 s longer. It also waits until the tables of the rows that this node
     * hosts exist. A client is up while it knows the members, and one of them answers. Do not call it in a handler.
     *
     * <p>Fails with a {@link MotetException.Timeout} after this time, and at once if the cluster refuses the node, a
     * table cannot be used, or the system closes. An interrupt ends the wait with a
     * {@link java.util.concurrent.CancellationException}.
     */
    public void waitUp(Duration timeout) {
        if (!Wait.until(this::isUp, timeout)) {
            Motet.cluster_wait_up(system.handle(), 0); // Fails with the reason.
        }
    }

    /** Does the same with a timeout of 20 s. */
    public void waitUp() {
        waitUp(Duration.ofSeconds(20));
    }

    private boolean isUp() {
        try {
            Motet.cluster_wait_up(system.handle(), 0);
            return true;
        } catch (MotetException.Timeout notYet) {
            return false;
        } catch (MotetException.Closed closed) {
            system.shutdown().checkRefusal();
            throw closed;
        }
    }

    /**
     * Subscribes an actor to the {@link ClusterEvent}s. It first receives the present state. The subscription ends with
     * the actor.
     */
    public void subscribe(ActorRef subscriber) {
        subscribe(subscriber, InitialState.AS_SNAPSHOT);
    }

    /** Does the same. initial determines what the actor receives first. */
    public void subscribe(ActorRef subscriber, InitialState initial) {
        Motet.cluster_subscribe(system.handle(), subscriber.handle(), initial.number());
        Reference.reachabilityFence(subscriber);
    }

    /**
     * Calls a function once when this node is up, or soon if it is up already. It runs on the executor of the system.
     */
    public void onUp(Runnable call) {
        whenTold(MemberUp.class, call);
    }

    /** Calls a function once when this node was removed from its cluster, or its system has ended. */
    public void onRemoved(Runnable call) {
        Runnable once = system.runner().atEnd(call);
        try {
            whenTold(MemberRemoved.class, once);
        } catch (MotetException refused) {
            if (!(refused instanceof MotetException.Closed)
                    && refused.code() != Code.STOPPED) { // The system is closing.
                throw refused;
            }
            once.run();
        }
    }

    /** Calls a function once when this node receives a certain event about itself. */
    private void whenTold(Class<? extends ClusterEvent> wanted, Runnable call) {
        long first = system.uid();
        Props listener = Props.of(() -> new Actor() {
            private long uid = first;

            @Override
            public void preStart(Context context) {
                subscribe(context.self(), InitialState.AS_EVENTS);
            }

            @Override
            public void receive(Context context, Object message) {
                Member member = message instanceof MemberUp up
                        ? up.member()
                        : message instanceof MemberRemoved removed ? removed.member() : null;
                long present = system.uid(); // a node that joins again is a new member
                uid = present != 0 ? present : uid;
                if (wanted.isInstance(message) && member.uid() == uid) {
                    context.stop();
                    call.run();
                }
            }
        });
        system.spawn(listener.with("supervision.directive", "stop"));
    }

    /** Sets the lookup of nodes for cluster.discovery.method = "custom". Replaces a previous one. */
    public void setDiscovery(Discovery discovery) {
        system.runner().requests().setDiscovery(Objects.requireNonNull(discovery, "discovery"));
    }

    /** Ends a subscription. */
    public void unsubscribe(ActorRef subscriber) {
        system.events().unsubscribe(subscriber, "cluster");
    }

    /**
     * The statement of a member that another member does not respond. A single suspicion does not make a member
     * unreachable.
     *
     * @param monitor the address of the member that suspects
     * @param subject the address of the suspected member
     * @param reason the reason
     */
    public record Suspicion(String monitor, String subject, String reason) {}

    /** Returns the present state as this node sees it. */
    public ClusterState state() {
        return report().state();
    }

    /**
     * Shares a small value of this node with all members, such as the port of another service, or replaces it. It may be
     * called before the node joins. motet/cluster.h has the limits.
     */
    public void setData(String key, byte[] value) {
        Motet.cluster_set_data(
                system.handle(), Objects.requireNonNull(key, "key"), Objects.requireNonNull(value, "value"));
    }

    /** Removes a value of this node, if there is one. */
    public void removeData(String key) {
        Motet.cluster_remove_data(system.handle(), Objects.requireNonNull(key, "key"));
    }

    /** Returns the data of all members that have some, by address: {@code data().get(address).get("port")}. */
    public Map<String, Map<String, byte[]>> data() {
        return report().data();
    }

    /** Returns the present suspicions, with their reasons. */
    public List<Suspicion> suspicions() {
        return report().suspicions();
    }

    /**
     * Returns all that this node knows about its cluster, as JSON. {@code motet_cluster_snapshot()} in
     * motet/cluster.h lists the keys.
     */
    public String snapshot() {
        return Span.text(made -> Motet.cluster_snapshot(system.handle(), made));
    }

    /** The result of motet_cluster_report(). */
    private record Report(ClusterState state, Map<String, Map<String, byte[]>> data, List<Suspicion> suspicions) {}

    private Report report() {
        return (Report) Decoder.decode(
                Codecs.take(made -> Motet.cluster_report(system.handle(), made)), Report.class, system::ref);
    }
}
