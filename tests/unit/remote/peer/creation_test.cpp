// Actors that are created on other nodes: by code or configuration, with supervision between nodes, accepted or
// refused.
#include "core/local/actor/lifecycle/catch_up.h"
#include "core/local/message/signals.h"
#include "core/remote/peer/placement.h"
#include "tests/unit/remote/peer/loopback_node.h"

namespace motet {
namespace {

// Registers a worker that records its lifecycle and arguments in the journal of its node. It replies to words, and
// fails on "fail ...".
void register_worker(LoopbackNode &node, const std::string &type = "test.Worker") {
    auto props = make_counted<Props>();
    props->make_behavior = [&node](Context &context) -> Result<std::unique_ptr<Behavior>> {
        const auto &arguments = context.self().props().arguments;
        const std::string with = arguments ? std::string(arguments->begin(), arguments->end()) : "";
        if (with == "bad") {
            return Status(Code::FAILED, "such arguments are of no use");
        }
        node.journal.add("made with " + with);
        class Worker final : public Behavior {
          public:
            explicit Worker(LoopbackNode &of) : node_(of) {}
            Code receive(Context &context, const Envelope &envelope) override {
                if (envelope.type() == node_.word) {
                    const std::string word = text(envelope.payload());
                    if (word.starts_with("fail")) {
                        return context.fail(Code::TIMEOUT, word);
                    }
                    ++count_;
                    return context.reply(node_.word, bytes(word + " " + std::to_string(count_)));
                }
                if (envelope.type() == types::post_restart) {
                    node_.journal.add("restarted: " + decode_failure(envelope.payload()).message());
                } else if (envelope.type() == types::post_stop) {
                    node_.journal.add("stopped");
                }
                return Code::OK;
            }

          private:
            LoopbackNode &node_;
            int count_ = 0;
        };
        return std::unique_ptr<Behavior>(std::make_unique<Worker>(node));
    };
    ASSERT_TRUE(node.system->spawner().types().add(type, props).ok());
}

Ptr<Props> worker_at(const LoopbackNode &node, const std::string &arguments = "",
                     const std::string &type = "test.Worker") {
    auto props = make_counted<Props>();
    props->type = type;
    props->arguments = std::make_shared<const std::vector<uint8_t>>(arguments.begin(), arguments.end());
    place_on(*props, node.remoting->address());
    return props;
}

Result<Ptr<Cell>> spawn(LoopbackNode &node, const Ptr<const Props> &props, const std::string &name) {
    return node.system->spawn(*node.system->user_guardian(), props, name);
}

// Spawns a parent that spawns a child from props and passes messages on to it.
Ptr<Cell> spawn_parent(LoopbackNode &node, const Ptr<const Props> &child, const std::string &name = "parent") {
    return node.spawn(name, [&node, child](Context &context, const Envelope &envelope) {
        if (envelope.type() == types::pre_start) {
            const Result<Ptr<Cell>> made = node.system->spawn(context.self(), child, "child");
            EXPECT_TRUE(made.ok()) << made.status().message();
            context.self().watch(*made.value());
        } else if (envelope.type() == types::terminated) {
            node.journal.add("parent: terminated " + envelope.sender()->path());
        }
        return Code::OK;
    });
}

Ref child_of(const Ptr<Cell> &parent) {
    EXPECT_TRUE(soon([&] { return parent->children().find("child") != nullptr; }));
    return Ref(parent->children().find("child"));
}

TEST(Creation, LifecycleKeepsItsTracesAcrossNodes) {
    LoopbackNode a;
    LoopbackNode b;
    auto traced = make_counted<Props>();
    traced->make_behavior = [&b](Context &creation) -> Result<std::unique_ptr<Behavior>> {
        b.journal.add("factory " + std::to_string(creation.trace().trace_low));
        return std::unique_ptr<Behavior>(new FunctionBehavior([&b](Context &context, const Envelope &envelope) {
            b.journal.add(b.system->types().name(envelope.type()) + (" " + std::to_string(context.trace().trace_low)));
            return envelope.type() == b.word ? Code::FAILED : Code::OK;
        }));
    };
    ASSERT_TRUE(b.system->spawner().types().add("test.Worker", traced).ok());
    const auto trace = [](uint64_t id) { return TraceContext{.trace_low = id, .span = 1}; };

    const TraceContext creation = trace(1);
    const CurrentTrace current(creation);
    const Ptr<Cell> worker = spawn(a, worker_at(b), "worker").value();
    worker->tell(a.word, {}, nullptr, trace(2));
    ASSERT_TRUE(b.journal.wait_for_line("motet.PostRestart 2"));
    worker->deliver_system(new SystemMessage{.kind = SystemKind::stop, .subject = {}, .trace = trace(3)});
    EXPECT_EQ(b.journal.wait_for(7),
              (std::vector<std::string>{"factory 1", "motet.PreStart 1", "test.Word 2", "motet.PreRestart 2",
                                        "factory 2", "motet.PostRestart 2", "motet.PostStop 3"}));
}

TEST(Creation, ChildGetsArgumentsAndEarlyMessages) {
    LoopbackNode a;
    LoopbackNode b;
    register_worker(b);
    const Result<Ptr<Cell>> worker = spawn(a, worker_at(b, "forty-two"), "worker");
    ASSERT_TRUE(worker.ok()) << worker.status().message();
    EXPECT_EQ(worker.value()->path(), a.remoting->address().text() + "/user/worker");
    std::string answer;
    for (int i = 1; i <= 5; ++i) {
        ASSERT_TRUE(a.ask(Ref(worker.value()), "x", &answer).ok());
        EXPECT_EQ(answer, "x " + std::to_string(i));
    }
    EXPECT_EQ(b.journal.lines(), std::vector<std::string>{"made with forty-two"});
    EXPECT_TRUE(b.system->spawner().types().names() == std::vector<std::string>{"test.Worker"});
    worker.value()->deliver_system(new SystemMessage{SystemKind::stop, {}});
    EXPECT_TRUE(b.journal.wait_for_line("stopped"));
}

TEST(Creation, ParentSupervisesRemoteChild) {
    for (const auto &[directive, after] : std::vector<std::pair<Directive, std::string>>{
             {Directive::restart, "x 1"}, {Directive::resume, "x 2"}, {Directive::stop, ""}}) {
        LoopbackNode a;
        LoopbackNode b;
        register_worker(b);
        const Ptr<Props> props = worker_at(b);
        props->supervision.directive = directive;
        const Ptr<Cell> parent = spawn_parent(a, props);
        const Ref child = child_of(parent);
        std::string answer;
        ASSERT_TRUE(a.ask(child, "x", &answer).ok());
        a.tell(child, "fail because of the weather");
        if (directive == Directive::stop) {
            EXPECT_TRUE(a.journal.wait_for_line("parent: terminated " + child->path()));
            EXPECT_TRUE(b.journal.wait_for_line("stopped"));
            continue;
        }
        ASSERT_TRUE(a.ask(child, "x", &answer).ok());
        EXPECT_EQ(answer, after);
        const std::vector<std::string> lines = b.journal.lines();
        const bool restarted = std::count(lines.begin(), lines.end(), "restarted: fail because of the weather") == 1;
        EXPECT_EQ(restarted, directive == Directive::restart);
    }
}

TEST(Creation, ChildStopsAtTheRestartLimit) {
    LoopbackNode a;
    LoopbackNode b;
    register_worker(b);
    const Ptr<Props> props = worker_at(b);
    props->supervision.max_retries = 2;
    const Ptr<Cell> parent = spawn_parent(a, props);
    const Ref child = child_of(parent);
    for (int i = 0; i < 3; ++i) {
        a.tell(child, "fail " + std::to_string(i));
    }
    EXPECT_TRUE(a.journal.wait_for_line("parent: terminated " + child->path()));
    EXPECT_TRUE(b.journal.wait_for_line("stopped"));
    const std::vector<std::string> lines = b.journal.lines();
    EXPECT_EQ(std::count_if(lines.begin(), lines.end(),
                            [](const std::string &line) { return line.starts_with("restarted"); }),
              2);
}

TEST(Creation, RefusalNamesItsReason) {
    LoopbackNode a;
    LoopbackNode b("S", 0, {{"remote.creation.deny", "test.Secret*"}});
    register_worker(b);
    register_worker(b, "test.SecretWorker");
    const std::pair<Ptr<Props>, Code> refused[] = {{worker_at(b, "", "test.Nobody"), Code::NOT_FOUND},
                                                   {worker_at(b, "", "test.SecretWorker"), Code::PEER_REFUSED},
                                                   {worker_at(b, "bad"), Code::FAILED}};
    for (const auto &[props, code] : refused) {
        const Ptr<Cell> parent = spawn_parent(a, props, code_name(code));
        EXPECT_TRUE(a.journal.wait_for_line("parent: terminated " + parent->path() + "/child"));
    }
    LoopbackNode c("S", 0, {{"remote.untrusted-mode", "on"}});
    register_worker(c);
    const Ptr<Cell> parent = spawn_parent(a, worker_at(c), "untrusted");
    EXPECT_TRUE(a.journal.wait_for_line("parent: terminated " + parent->path() + "/child"));
    EXPECT_TRUE(c.journal.lines().empty());
    LoopbackNode d("S", 0, {{"remote.creation.allow", ""}});
    register_worker(d);
    const Result<Ptr<Cell>> forbidden = spawn(a, worker_at(d), "worker");
    ASSERT_TRUE(forbidden.ok());
    std::string answer;
    const Status asked = a.ask(Ref(forbidden.value()), "x", &answer);
    EXPECT_NE(asked.message().find("remote.creation.allow"), std::string::npos) << asked.message();
    EXPECT_TRUE(soon([&] { return a.system->user_guardian()->children().find("worker") == nullptr; }));
    EXPECT_TRUE(d.journal.lines().empty());
}

TEST(Creation, InvalidPropsAreRefusedAtOnce) {
    LoopbackNode a;
    LoopbackNode b;
    const auto nameless = make_counted<Props>();
    place_on(*nameless, b.remoting->address());
    EXPECT_EQ(spawn(a, nameless, "w").status().code(), Code::INVALID);
    const Ptr<Props> unknown = worker_at(a);
    const Result<Ptr<Cell>> here = spawn(a, unknown, "w");
    EXPECT_EQ(here.status().code(), Code::INVALID);
    EXPECT_NE(here.status().message().find("no actor type \"test.Worker\" is registered here"), std::string::npos);
    EXPECT_EQ(spawn(a, worker_at(b, std::string(40'000, 'x')), "w").status().code(), Code::TOO_LARGE);
    register_worker(a);
    EXPECT_EQ(a.system->spawner().types().add("test.Worker", worker_at(a)).code(), Code::INVALID);
    EXPECT_EQ(a.system->spawner().types().add("motet.Worker", a.system->spawner().types().find("test.Worker")).code(),
              Code::BAD_NAME);
    EXPECT_EQ(a.system->spawner().types().add("test.Worker", a.system->spawner().types().find("test.Worker")).code(),
              Code::ALREADY_EXISTS);
}

TEST(Creation, UntrustingParentNodeCanCreate) {
    LoopbackNode a("S", 0, {{"remote.untrusted-mode", "on"}});
    LoopbackNode b;
    register_worker(b);
    const Result<Ptr<Cell>> worker = spawn(a, worker_at(b), "worker");
    ASSERT_TRUE(worker.ok()) << worker.status().message();
    std::string answer;
    EXPECT_TRUE(a.ask(Ref(worker.value()), "x", &answer).ok());
}

TEST(Creation, ConfigurationChoosesTheNode) {
    LoopbackNode b;
    register_worker(b);
    LoopbackNode a("S", 0,
                   {{"actor.deployment.\"/service/*\".remote", b.remoting->address().text()},
                    {"actor.deployment.\"/service/near\".remote", "local"}});
    register_worker(a);
    const Ptr<Cell> service = a.spawn("service", [](Context &, const Envelope &) { return Code::OK; });
    for (const std::string name : {"far", "near"}) {
        auto props = make_counted<Props>();
        props->type = "test.Worker";
        props->arguments = std::make_shared<const std::vector<uint8_t>>(name.begin(), name.end());
        const Result<Ptr<Cell>> worker = a.system->spawn(*service, Ptr<const Props>(props), name);
        ASSERT_TRUE(worker.ok()) << worker.status().message();
        std::string answer;
        EXPECT_TRUE(a.ask(Ref(worker.value()), "x", &answer).ok());
    }
    EXPECT_EQ(b.journal.lines(), std::vector<std::string>{"made with far"});
    EXPECT_EQ(a.journal.lines(), std::vector<std::string>{"made with near"});
}

TEST(Creation, SilentlyRestartedNodeCreatesTheChild) {
    LoopbackNode a("S", 0, {{"remote.idle-timeout", "1s"}});
    auto b = std::make_unique<LoopbackNode>();
    const uint16_t port = b->port();
    register_worker(*b);
    std::string answer;
    ASSERT_TRUE(a.ask(Ref(spawn(a, worker_at(*b), "first").value()), "x", &answer).ok());
    a.system->user_guardian()->children().find("first")->deliver_system(new SystemMessage{SystemKind::stop, {}});
    ASSERT_TRUE(b->journal.wait_for_line("stopped"));
    ASSERT_TRUE(soon([&] { return a.remoting->peers().value().at(0).state == Association::State::idle; }));
    b->kill();
    b = std::make_unique<LoopbackNode>("S", port);
    register_worker(*b);
    const Ptr<Cell> second = spawn(a, worker_at(*b), "second").value();
    ASSERT_TRUE(a.ask(Ref(second), "y", &answer).ok());
    EXPECT_EQ(answer, "y 1");
}

TEST(Creation, PoisonPillFollowsEarlierMessages) {
    LoopbackNode a;
    LoopbackNode b;
    register_worker(b);
    const Ref asker = Ref(a.spawn("asker", [&a](Context &, const Envelope &envelope) {
        if (envelope.type() == a.word) {
            a.journal.add("heard " + text(envelope.payload()));
        }
        return Code::OK;
    }));
    const Ptr<Cell> worker = spawn(a, worker_at(b), "worker").value();
    constexpr int kWords = 1000;
    for (int i = 0; i < kWords; ++i) {  // the first ones arrive before the actor is created
        worker->deliver(Envelope::make(a.word, bytes("x"), asker.get(), {}));
    }
    worker->deliver(Envelope::make(types::poison_pill, {}, nullptr, {}));
    EXPECT_TRUE(b.journal.wait_for_line("stopped"));
    EXPECT_TRUE(a.journal.wait_for_line("heard x " + std::to_string(kWords)));
    EXPECT_TRUE(soon([&] { return worker->stopped(); }));
}

TEST(Creation, ProxyEndsAfterItsChild) {
    LoopbackNode a;
    LoopbackNode b;
    register_worker(b);
    const Ptr<Cell> worker = spawn(a, worker_at(b), "worker").value();
    std::string answer;
    ASSERT_TRUE(a.ask(Ref(worker), "x", &answer).ok());
    worker->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
    ASSERT_TRUE(soon([&] { return worker->stopped(); }));
    EXPECT_EQ(b.journal.lines().back(), "stopped");
}

TEST(Creation, ChildThatIsSuspendedBeforeItsCreationIsResumed) {
    LoopbackNode a;
    LoopbackNode b;
    register_worker(b);
    const Ptr<Cell> worker = spawn(a, worker_at(b), "worker").value();
    worker->deliver_system(SystemMessage::certain({SystemKind::suspend, {}}));
    ASSERT_TRUE(soon([&] { return b.system->user_guardian()->children().find("$remote") != nullptr; }));
    worker->deliver_system(SystemMessage::certain({SystemKind::resume, {}}));
    std::string answer;
    EXPECT_TRUE(a.ask(Ref(worker), "x", &answer).ok());
}

TEST(Creation, CatchUpWaitsForTheChildAlsoOnAnUntrustingNode) {
    constexpr int kWords = 1000;
    std::atomic<int> handled = 0;
    LoopbackNode a("S", 0, {{"remote.untrusted-mode", "on"}});
    LoopbackNode b;
    const auto count = [&](Context &, const Envelope &envelope) {
        handled += envelope.type() == b.word ? 1 : 0;
        return Code::OK;
    };
    ASSERT_TRUE(b.system->spawner().types().add("test.Worker", props(count)).ok());
    const Ptr<Cell> worker = spawn(a, worker_at(b), "worker").value();
    for (int i = 0; i < kWords; ++i) {
        a.tell(Ref(worker), "x");
    }
    CatchUp::begin(*a.system, worker, CatchUp::Blocked::skipped, [&] { a.journal.add(std::to_string(handled)); });
    EXPECT_TRUE(a.journal.wait_for_line(std::to_string(kWords)));
}

TEST(Creation, LostParentNodeStopsTheChild) {
    LoopbackNode b;
    register_worker(b);
    {
        LoopbackNode a;
        const Result<Ptr<Cell>> worker = spawn(a, worker_at(b), "worker");
        std::string answer;
        ASSERT_TRUE(a.ask(Ref(worker.value()), "x", &answer).ok());
        a.kill();
    }
    EXPECT_TRUE(b.journal.wait_for_line("stopped"));
}

TEST(Creation, LostChildNodeNotifiesTheParent) {
    LoopbackNode a;
    LoopbackNode b;
    register_worker(b);
    const Ptr<Cell> parent = spawn_parent(a, worker_at(b));
    const Ref child = child_of(parent);
    std::string answer;
    ASSERT_TRUE(a.ask(child, "x", &answer).ok());
    b.kill();
    EXPECT_TRUE(a.journal.wait_for_line("parent: terminated " + child->path()));
}

TEST(Creation, FailureWithLongMessageRestartsTheChild) {
    LoopbackNode here;
    LoopbackNode there;
    register_worker(there);
    const Ptr<Cell> proxy = spawn(here, worker_at(there), "worker").value();
    ASSERT_TRUE(there.journal.wait_for_line("made with "));
    here.tell(Ref(proxy), "fail " + std::string(300'000, 'x'));
    ASSERT_EQ(there.journal.wait_for(3).size(), 3u);  // restarted, with the reason
    EXPECT_TRUE(there.journal.lines()[2].starts_with("restarted: fail xxx"));
    std::string answer;
    EXPECT_TRUE(here.ask(Ref(proxy), "still there?", &answer).ok());
}

TEST(Creation, StoppedChildLeavesNoState) {
    LoopbackNode here;
    LoopbackNode there;
    ASSERT_TRUE(there.system->spawner()
                    .types()
                    .add("test.Brief", props([](Context &context, const Envelope &envelope) {
                             if (!is_signal(envelope.type())) {
                                 context.self().deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
                             }
                             return Code::OK;
                         }))
                    .ok());
    std::weak_ptr<const std::vector<uint8_t>> arguments;
    {
        const Ptr<Props> props = worker_at(there, "some", "test.Brief");
        arguments = props->arguments;
        here.tell(Ref(spawn(here, props, "worker").value()), "end");
    }
    EXPECT_TRUE(soon([&] { return arguments.expired(); }));
}

}  // namespace
}  // namespace motet
