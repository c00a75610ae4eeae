#include "core/features/topic/topics.h"

#include "core/base/config/cluster_use.h"
#include "core/cluster/state/available_nodes.h"
#include "core/features/topic/directory_actor.h"
#include "core/local/actor/path_provider.h"
#include "core/local/actor/system.h"

namespace motet {

namespace {

class TopicRef final : public ActorRef {
  public:
    TopicRef(System &system, Ptr<Switchboard> switchboard, TopicPath topic)
        : system_(&system), switchboard_(std::move(switchboard)), topic_(std::move(topic)) {}

    Code deliver(Envelope *envelope) override {
        Code code = Code::NO_MEMORY;
        if (!if_memory_allows([&] { code = accept(Switchboard::Letter(envelope)); })) {
            system_->dead_letters().count(code, 1);
        }
        return code;
    }

    // A topic never stops, so it has nothing to report to a watcher.
    void deliver_system(SystemMessage *message) override { delete message; }

    System &system() const override { return *system_; }
    std::string path() const override { return system_->address().text() + topic_.text(); }
    uint64_t incarnation() const override { return 0; }

  private:
    Code accept(Switchboard::Letter letter) {
        const bool publishes = letter->type() >= types::first_user;
        if (publishes && (topic_.option == TopicPath::Option::local || switchboard_->is_open(*system_))) {
            return switchboard_->publish(*system_, topic_, std::move(letter));
        }
        if (letter->type() == types::identify && letter->sender()) {
            (void)hold(letter->sender())->tell(types::actor_identity, letter->payload(), this, letter->trace());
            return Code::OK;
        }
        const Ptr<Cell> actor = directory_actor(*system_, switchboard_);
        bool wakes = false;
        const Code code = actor ? switchboard_->enqueue(*system_, topic_, letter, wakes) : Code::CLOSED;
        if (wakes) {
            wake_directory(*actor);
        }
        if (publishes && code == Code::OK) {
            switchboard_->let_actor_catch_up();
        }
        return code == Code::OK ? code : system_->dead_letters().take(letter.release(), code, *this);
    }

    const Ptr<System> system_;
    const Ptr<Switchboard> switchboard_;
    const TopicPath topic_;
};

class Topics final : public PathProvider {
  public:
    Status start(System &system) override {
        system_ = &system;
        return {};
    }

    bool is_ready() const override { return !switchboard_->awaits_introduction(); }

    // A client finds no member after the actors of users have stopped.
    void drain(std::shared_ptr<void> hold) override {
        if (!system_->guardians().closing() || !is_cluster_client(system_->config()) ||
            !AvailableNodes::of(*system_).all().empty()) {
            switchboard_->hold_until_published(std::move(hold));
        }
    }

    void close(Nanos) override { switchboard_->close(*system_); }

    TopicsReport report() const { return switchboard_->report(); }

    // Updates are sent to "/topics", because messages to /system share a connection with the heartbeats.
    Result<Ref> find(System &system, const ActorPath &path) override {
        if (path.elements.size() == 1 && path.elements[0] == kDirectoryElement && path.incarnation == 0) {
            return Ref(directory_actor(system, switchboard_));
        }
        if (!TopicPath::has_prefix(path)) {
            return Ref();
        }
        Result<TopicPath> topic = TopicPath::from(path);
        if (!topic.ok()) {
            return std::move(topic.status());
        }
        return Ref(make_counted<TopicRef>(system, switchboard_, std::move(topic.value())));
    }

  private:
    const Ptr<Switchboard> switchboard_ = make_counted<Switchboard>();
    System *system_ = nullptr;
};

Result<Ptr<Extension>> extend_with_topics(Config &) { return Ptr<Extension>(make_counted<Topics>()); }

}  // namespace

constinit const Module kTopicModule{.extend = extend_with_topics, .extends_simulated = true};

TopicsReport topics_report(System &system) {
    const Topics *const topics = system.extensions().find<Topics>();
    return topics ? topics->report() : TopicsReport();
}

}  // namespace motet
