import dev.motet.*;

@EntityName("mailers")
interface Mailer {
    String send(String to);
}

static class FakeMailer implements Mailer {
    public String send(String to) {
        return "sent to " + to;
    }
}

@EntityName("signups")
interface Signup {
    void register();

    void mailed(String outcome);

    void gaveUp();

    String getStatus();
}

static class SignupEntity extends Entity<Signup> implements Signup {
    String status = "new";

    public void register() {
        status = "mailing";
        Task welcome = Task.of(Mailer.class, mailer -> mailer.send(context().key()));
        context().startTask("welcome", welcome, self -> self.mailed(outcome()), Signup::gaveUp);
    }

    public void mailed(String outcome) {
        status = outcome;
    }

    public void gaveUp() {
        status = "failed";
    }

    public String getStatus() {
        return status;
    }
}

void main() throws InterruptedException {
    try (var system = ActorSystem.start(new Config().set("log.level", "error"))) {
        system.host(Signup.class, SignupEntity::new);
        Signup ada = system.entity(Signup.class, "ada");
        ada.register();
        IO.println(ada.getStatus()); // the task waits, because no node serves it yet
        system.serve(Mailer.class, FakeMailer::new, 10);
        while (ada.getStatus().equals("mailing")) Thread.sleep(10);
        IO.println(ada.getStatus());
    }
}
