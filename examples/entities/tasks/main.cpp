#include <motet/motet.hpp>

#include <print>

struct Mailer {
    std::string send(const std::string &to) { return "sent to " + to; }

    MOTET_METHODS(Mailer, "mailers", (send, to))
};

struct Signup : motet::Entity {
    std::string status = "new";
    MOTET_FIELDS(status)

    void register_() {  // register is a keyword of C++, and Motet ignores underscores
        status = "mailing";
        const auto self = context().self<Signup>();
        context().start_task("welcome", motet::task<&Mailer::send>(context().key()),
                             {.done = self.call<&Signup::mailed>(), .failed = self.call<&Signup::gave_up>()});
    }

    void mailed(const std::string &outcome) { status = outcome; }
    void gave_up() { status = "failed"; }
    std::string get_status() const { return status; }

    MOTET_METHODS(Signup, "signups", (register_), (mailed, outcome), (gave_up), (get_status))
};

int main() {
    motet::System system(motet::Config().set("log.level", "error"));
    system.host<Signup>();
    auto ada = system.entity<Signup>("ada");
    ada.call<&Signup::register_>().ask().get();
    std::string status = ada.call<&Signup::get_status>().ask().get();
    std::println("{}", status);  // no node serves the task yet

    system.serve<Mailer>(10);
    while (status == "mailing") {
        status = ada.call<&Signup::get_status>().ask().get();
    }
    std::println("{}", status);
}
