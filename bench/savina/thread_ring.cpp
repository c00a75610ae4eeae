// Thread ring: a token passes through a ring of actors until it has no hops left. Then an Exit message passes through
// the ring.
#include "bench/savina/savina.h"

#include <latch>
#include <vector>

namespace {

struct Next {
    motet::Ref ref;
    MOTET_FIELDS(ref)
};
struct Token {
    std::int64_t hops = 0;
    MOTET_FIELDS(hops)
};
struct Exit {};

}  // namespace

MOTET_MESSAGE(Next, "savina.Next");
MOTET_MESSAGE(Token, "savina.Token");
MOTET_MESSAGE(Exit, "savina.Exit");

namespace {

constexpr std::int64_t kActors = 100;
constexpr std::int64_t kHops = 100'000;

class Link {
  public:
    using Messages = motet::Messages<Next, Token, Exit, motet::PostStop>;

    explicit Link(std::latch *ended) : ended_(ended) {}

    void receive(motet::Context &, const Next &next) { next_ = next.ref; }

    void receive(motet::Context &, const Token &token) {
        if (token.hops > 0) {
            next_.tell(Token{token.hops - 1});
        } else {
            next_.tell(Exit{});
        }
    }

    void receive(motet::Context &context, const Exit &) {
        next_.tell(Exit{});
        context.stop();
    }

    void receive(motet::Context &, const motet::PostStop &) { ended_->count_down(); }

  private:
    motet::Ref next_;
    std::latch *ended_;
};

}  // namespace

double savina::thread_ring() {
    std::latch ended(kActors);
    motet::System system(config().set("dead-letters.log-count", "0"));  // the last Exit has no receiver
    Stopwatch watch;
    std::vector<motet::Ref> ring;
    for (std::int64_t i = 0; i < kActors; ++i) {
        ring.push_back(system.spawn(motet::actor<Link>(&ended)));
    }
    for (std::size_t i = 0; i < ring.size(); ++i) {
        ring[i].tell(Next{ring[(i + 1) % ring.size()]});
    }
    ring.front().tell(Token{kHops});
    ended.wait();
    return watch.seconds();
}
