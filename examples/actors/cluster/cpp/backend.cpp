// The backend of the cluster example in C++. It registers at every frontend that is up, and converts lines of text to
// upper case. It uses the default full case conversion of Unicode, which is the same in every locale.
//
//   backend [--key=value ...]     settings as in docs/configuration.md; also from MOTET_* in the environment
#include <motet/motet.hpp>

#include <unicase.h>

#include <cstdlib>
#include <memory>
#include <print>
#include <string>

using namespace std::chrono_literals;

struct Register {
    std::string language;
    MOTET_FIELDS(language)
};

struct Job {
    std::int64_t id = 0;
    std::string text;
    MOTET_FIELDS(id, text)
};

struct Result {
    std::int64_t id = 0;
    std::string text;
    std::string language;
    MOTET_FIELDS(id, text, language)
};

MOTET_MESSAGE(Register, "text.Register");
MOTET_MESSAGE(Job, "text.Job");
MOTET_MESSAGE(Result, "text.Result");

namespace {

const std::string language = "c++";

std::string upper_case(const std::string &text) {
    std::size_t size = 0;
    std::unique_ptr<std::uint8_t, decltype(&std::free)> upper(
        u8_toupper(reinterpret_cast<const std::uint8_t *>(text.data()), text.size(), nullptr, nullptr, nullptr, &size),
        std::free);
    if (upper == nullptr) {
        throw std::invalid_argument("not UTF-8: " + text);
    }
    return {reinterpret_cast<const char *>(upper.get()), size};
}

class Backend {
  public:
    using Messages = motet::Messages<Job, motet::cluster::ClusterState, motet::cluster::MemberUp>;

    explicit Backend(motet::Context &context) { context.subscribe("cluster"); }

    void receive(motet::Context &context, const Job &job) {
        context.reply(Result{job.id, upper_case(job.text), language});
    }

    void receive(motet::Context &context, const motet::cluster::ClusterState &state) {
        for (const auto &member : state.members) {
            if (member.status == "up") {
                register_with(context, member);
            }
        }
    }

    void receive(motet::Context &context, const motet::cluster::MemberUp &member) { register_with(context, member); }

  private:
    static void register_with(motet::Context &context, const motet::cluster::Member &member) {
        if (member.has_role("frontend")) {
            context.system().ref(member.address + "/user/frontend").tell(Register{language});
        }
    }
};

}  // namespace

int main(int argc, char **argv) try {
    motet::System system(motet::Config().set("shutdown.on-sigterm", "on").load_arguments(argc, argv));
    system.spawn(motet::actor<Backend>(), "backend");
    system.cluster().wait_up(30s);
    std::println("ready {}", system.address());
    std::fflush(stdout);
    system.wait_closed();
    return 0;
} catch (const std::exception &error) {
    std::println(stderr, "{}", error.what());
    return 1;
}
