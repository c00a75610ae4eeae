#include <motet/motet.hpp>

#include <future>
#include <iostream>

using namespace std::chrono_literals;

struct Send {
    std::string to;
    MOTET_FIELDS(to)
};
struct Sent {
    std::string to;
    MOTET_FIELDS(to)
};
MOTET_MESSAGE(Send, "mail.Send");
MOTET_MESSAGE(Sent, "mail.Sent");

int main() {
    motet::Config config;
    config.set("log.level", "error");
    {
        motet::System system(config);
        system.spawn(motet::work_queue("mailers"), "mails").post(Send{"Ada"}, "welcome-ada").get();
        std::cout << "the job is stored\n";
    }

    std::promise<std::string> done;
    auto mail = [&done](motet::Context &context, const Send &job) {
        context.reply(Sent{job.to});  // ends the job
        done.set_value(job.to);
    };
    motet::System system(config);
    system.spawn(motet::work_queue("mailers"), "mails");
    system.service("mailers").add(system.spawn(motet::actor(mail))).get();
    auto sent = done.get_future();
    if (sent.wait_for(60s) != std::future_status::ready) {
        return 1;
    }
    std::cout << "sent to " << sent.get() << "\n";
}
