// Durable entities on simulated nodes, whose store and network can fail. Each keeps the texts that it gets. They are
// actors of the engine itself, which unlike those of a program need no class.
#pragma once

#include <gtest/gtest.h>

#include <msgpack.hpp>

#include "core/call/post.h"
#include "core/durable/durables.h"
#include "core/durable/step/durable_actor.h"
#include "core/durable/step/step_ref.h"
#include "core/durable/step/stored_message.h"
#include "core/local/actor/ask/continuations.h"
#include "core/local/actor/ask/future.h"
#include "core/local/actor/context.h"
#include "core/local/actor/entity_ref.h"
#include "core/local/message/body.h"
#include "core/local/message/decode.h"
#include "core/local/message/fields.h"
#include "core/node/modules.h"
#include "core/store/memory/memory_store.h"
#include "tests/sim/troubled_cluster.h"

namespace motet::durable_test {

using durable::DurableActor;
using durable::StepRef;

inline TypeId note_type() { return TypeTable::of_process().intern("test.DurableNote").value(); }
inline TypeId lost_type() { return TypeTable::of_process().intern("test.LostNote").value(); }

// All messages and states of these tests.
struct Note {
    static constexpr std::string_view names[] = {"key", "text"};
    std::string key;
    std::string text;

    ByteVector bytes() const { return encode_body<Note>(key, text); }
    auto fields(auto use) { return use(key, text); }
    static Note read(Bytes bytes) { return decode<Note>(bytes).value(); }
};

struct PostKeys {
    static constexpr std::string_view names[] = {"id", "type", "payload"};
};

// Returns the entity of a note, or the actor at a path if there is one.
inline Ref receiver_of(System &system, const Note &note, const char *path) {
    return (path ? system.resolve(path) : EntityRef::make(system, "notes", note.key)).value();
}

// What a handler can do.
struct Turn {
    Context &context;
    DurableActor &actor;
    std::string text;  // of its message; "start" for PreStart
    bool replies_later = false;

    StepRef step() { return StepRef(actor); }
    // Returns the bytes of the entry that the engine has added to a callback.
    Bytes outcome() const {
        const MapEntry first = entries_of_map(context.envelope()->payload()).value().front();
        EXPECT_EQ(first.name, "outcome");
        return first.whole.subspan(sizeof "outcome");
    }
    Ref ref(const char *path) { return context.system().resolve(path).value(); }
    std::string state() {
        const auto state = step().state().value();
        return state ? Note::read(durable::view_of(state->data)).text : "";
    }
    void append(const std::string &more) {
        EXPECT_TRUE(step().save(note_type(), Note{"", state() + more}.bytes()).ok());
    }
    // The entity gets the text `done` after a success, unless that is empty. Notes::failures gets a failure.
    void post(const Note &note, const std::string &done = "") {
        const ByteVector call = note.bytes(), on_done = Note{"", done}.bytes();
        const ByteVector on_lost = Note{note.key, note.text.substr(0, 100)}.bytes();
        const StepRef::Callbacks callbacks{{done.empty() ? 0 : note_type(), on_done}, {lost_type(), on_lost}};
        EXPECT_TRUE(step().post(*receiver_of(context.system(), note, nullptr), note_type(), call, {}, callbacks).ok());
    }
    void send(const ActorRef *to, const Note &note) {
        EXPECT_EQ(actor.send(to, Envelope::make(note_type(), note.bytes(), nullptr, {})), Code::OK);
    }
    void reply(const std::string &with) {
        EXPECT_EQ(step().reply(nullptr, note_type(), Note{"", with}.bytes(), {}), Code::OK);
    }
    // Keeps the step open for this time, as a call to a slow service does.
    void take(Nanos time) {
        struct Done final : Continuation {
            Code run(Context &, const Future &) override { return Code::OK; }
        };
        std::unique_ptr<Continuation> done = std::make_unique<Done>();
        const Ptr<Future> call = Future::ask(*ref("/user/silent"), note_type(), {}, time, {}).value();
        EXPECT_EQ(context.self().continuations().add(call, context, done), Code::OK);
    }
    void stop() { context.self().deliver_system(SystemMessage::certain({SystemKind::stop, {}})); }
    void remind(const char *name, const char *schedule) {
        EXPECT_TRUE(step().remind(name, schedule, note_type(), Note{"", name}.bytes()).ok());
    }
};

using Receive = std::function<Code(Context &, const Envelope &)>;

inline Ptr<Cell> spawn(System &system, const char *name, const Properties &properties, const Receive &receive) {
    struct Actor final : Behavior {
        explicit Actor(Receive with) : handler(std::move(with)) {}
        Code receive(Context &context, const Envelope &envelope) override { return handler(context, envelope); }
        const Receive handler;
    };
    auto props = make_counted<Props>();
    if (receive) {
        props->make_behavior = [receive](Context &) { return std::unique_ptr<Behavior>(new Actor(receive)); };
    }
    for (const auto &[key, value] : properties) {
        EXPECT_TRUE(set_property(*props, key, value).ok()) << key;
    }
    return system.spawn(*system.user_guardian(), Ptr<const Props>(props), name).value();
}

// Entities that append each text to their state, unless `script` has handled it. They reply with the state.
class Notes final : public TroubledCluster {
  public:
    using Script = std::function<std::optional<Code>(Turn &)>;

    Notes(uint64_t seed, uint8_t count, Script its_script = {}, Properties more = {})
        : TroubledCluster(seed, count), script(std::move(its_script)), properties(std::move(more)) {
        properties.insert({{"durable", "on"}, {"entities", "on"}, {"entities.partitions", "5"}});
        start_all();
    }
    ~Notes() override { end_all(); }

    System &system(uint8_t node = 1) { return nodes[node]->system(); }
    store::MemoryDatabase &store() { return *simulation.database; }

    Ptr<Future> ask(const Note &note, const char *path = nullptr, uint8_t node = 1) {
        return Future::ask(*receiver_of(system(node), note, path), note_type(), note.bytes(), kTimeout, {}).value();
    }
    Result<Ptr<Future>> post(const Note &note, const std::string &id, const char *path = nullptr, uint8_t node = 1) {
        const ByteVector body = encode_body<PostKeys>(id, std::string("test.DurableNote"), Bytes(note.bytes()));
        return Future::ask(*receiver_of(system(node), note, path), types::post, body, kTimeout, {});
    }
    Result<Ptr<Future>> begin_request(const Note &note, const std::string &id, uint8_t node = 1,
                                      Nanos timeout = kTimeout, uint64_t client = 0) {
        const ByteVector bytes = note.bytes();
        const ByteVector body = encode_post({"test.DurableNote", bytes, id, true, 0, client});
        return Future::ask(*receiver_of(system(node), note, nullptr), types::post, body, timeout, {});
    }
    std::string request(const Note &note, const std::string &id, uint64_t client = 0) {
        return reply(begin_request(note, id, 1, kTimeout, client).value());
    }
    static std::string reply(const Ptr<Future> &future) {
        const Status status = future->wait();
        if (status.ok() && future->reply()->type() == types::posted) {
            return "Posted";
        }
        return status.ok() ? Note::read(future->reply()->payload()).text : code_name(status.code());
    }
    std::string add(const std::string &key, const std::string &text) { return reply(ask({key, text})); }
    std::string get(const std::string &key) { return add(key, ""); }

    Code stored(const Note &note, const char *path = nullptr) { return post(note, "", path).value()->wait().code(); }
    std::vector<store::StoredMessage> rows() {
        const auto own = store::connect(simulation.database);
        (void)own->open("");
        return own->admin().list_messages({.most = INT32_MAX, .most_bytes = INT64_MAX}).value();
    }
    durable::StoreReport report() { return durable::Durables::of(system()).report(); }

    void restart_all(Nanos pause = 0) {
        end_all();
        run_for(pause);
        start_all();
    }

    Code receive(Context &context, const Envelope &envelope) {
        const bool starts = envelope.type() == types::pre_start;
        restarts += envelope.type() == types::post_restart ? 1 : 0;
        if (envelope.type() == types::post_stop && at_stop) {
            Turn last{context, *DurableActor::of(&context.self()), "stop"};
            at_stop(last);
        }
        if (envelope.type() == lost_type()) {
            const Note lost = Note::read(envelope.payload());
            failures.push_back(context.self().name() + ": notes/" + lost.key + " " + lost.text);
            return Code::OK;
        }
        if (!starts && envelope.type() != note_type()) {
            return Code::UNHANDLED;
        }
        Turn turn{context, *DurableActor::of(&context.self()), starts ? "start" : Note::read(envelope.payload()).text};
        const std::optional<Code> code = script ? script(turn) : std::nullopt;
        if (!code && !starts && !turn.text.empty()) {
            turn.append(turn.text);
        }
        if (envelope.sender() && envelope.sender() != &context.self() && !turn.replies_later &&
            turn.step().state().ok()) {
            turn.send(envelope.sender(), {"", turn.state()});
        }
        return code.value_or(Code::OK);
    }

    Script script;
    std::function<void(Turn &)> at_stop;
    Properties properties;
    std::function<void(uint8_t, System &)> more_actors;
    int restarts = 0;
    std::vector<std::string> failures;  // of posts, as their senders have got them

  private:
    static constexpr Nanos kTimeout = 60 * kSecond;

    void furnish(uint8_t number, System &system) override {
        if (!nodes.contains(number)) {  // a client
            return;
        }
        spawn(system, "notes", properties, std::bind_front(&Notes::receive, this));
        spawn(system, "silent", {}, [](Context &, const Envelope &) { return Code::OK; });
        if (more_actors) {
            more_actors(number, system);
        }
    }
};

// Returns a script that handles one text.
inline Notes::Script on(std::string text, std::function<void(Turn &)> handle, Code code = Code::OK) {
    return [=](Turn &turn) { return turn.text == text ? handle(turn), std::optional(code) : std::nullopt; };
}

}  // namespace motet::durable_test
