import dev.motet.Actor;
import dev.motet.ActorSystem;
import dev.motet.Config;
import dev.motet.Context;
import dev.motet.MessageType;
import dev.motet.Props;
import dev.motet.cluster.ClusterState;
import dev.motet.cluster.Member;
import dev.motet.cluster.MemberUp;
import java.time.Duration;
import java.util.Locale;

/**
 * The backend of the cluster example in Java. It registers at every frontend of the cluster, and converts lines of text
 * to upper case. It uses the default full case conversion of Unicode, which is the same in every locale.
 */
public final class Backend implements Actor {
    @MessageType("text.Register")
    record Register(String language) {}

    @MessageType("text.Job")
    record Job(long id, String text) {}

    @MessageType("text.Result")
    record Result(long id, String text, String language) {}

    @Override
    public void preStart(Context context) {
        context.system().cluster().subscribe(context.self());
    }

    @Override
    public void receive(Context context, Object message) {
        switch (message) {
            case Job(long id, String text) -> context.reply(new Result(id, text.toUpperCase(Locale.ROOT), "java"));
            case MemberUp up -> register(context, up.member());
            case ClusterState state ->
                state.members().stream()
                        .filter(member -> member.status().equals("up"))
                        .forEach(member -> register(context, member));
            default -> context.unhandled();
        }
    }

    private void register(Context context, Member member) {
        if (member.hasRole("frontend")) {
            context.tell(context.system().ref(member.address() + "/user/frontend"), new Register("java"));
        }
    }

    static void main(String[] arguments) {
        ActorSystem system =
                ActorSystem.start(new Config().loadArguments(arguments).register(Job.class));
        system.spawn(Props.of(Backend::new), "backend");
        system.cluster().waitUp(Duration.ofSeconds(60));
        IO.println("ready " + system.address());
        system.waitClosed();
    }
}
