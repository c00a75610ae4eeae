#include "core/sharding/handover/handover.h"

#include <algorithm>
#include <iterator>
#include <msgpack.hpp>
#include <sstream>

#include "core/local/actor/context.h"
#include "core/local/actor/path.h"
#include "core/local/message/body.h"
#include "core/local/message/decode.h"
#include "core/local/message/type_table.h"

namespace motet {

namespace {

struct HandoverMessage {
    std::string_view state;
    uint64_t question;
    std::string_view partitions;
    uint64_t node = 0;        // the node that answers; 0: this is a question
    std::string_view kept;    // the numbers of the kept partitions, each with a space after it
    std::string_view actors;  // partition numbers, each followed by the name of a kept actor, with spaces
    uint64_t token = 0;

    static constexpr std::string_view names[] = {"state", "question", "partitions", "node", "kept", "actors", "token"};
    static constexpr size_t kRequired = 3;
    auto fields(auto use) { return use(state, question, partitions, node, kept, actors, token); }
};

struct HandoverQuestionKeys {
    static constexpr std::string_view names[] = {"state", "question", "partitions"};
};

ByteVector encode_handover(const HandoverMessage &message) {
    return message.node != 0 ? encode_fields(message)
                             : encode_body<HandoverQuestionKeys>(message.state, message.question, message.partitions);
}

// Returns nothing for other bytes. The fields refer to the input.
std::optional<HandoverMessage> decode_handover(Bytes bytes) {
    const auto message = decode<HandoverMessage>(bytes);
    return message && message->token <= SharedQuorumLease::kLastToken ? message : std::nullopt;
}

std::string text_of(const std::set<size_t> &numbers) {
    std::string text;
    for (const size_t number : numbers) {
        text += std::to_string(number) + " ";
    }
    return text;
}

std::set<size_t> numbers_of(std::string_view text) {
    std::istringstream words{std::string(text)};
    return {std::istream_iterator<size_t>(words), {}};
}

// Names contain no spaces.
std::string text_of(const std::map<size_t, Handover::Names> &actors) {
    std::string text;
    for (const auto &[number, names] : actors) {
        for (const std::string &name : names) {
            text += std::to_string(number) + " " + name + " ";
        }
    }
    return text;
}

std::map<size_t, Handover::Names> actors_of(std::string_view text) {
    std::istringstream words{std::string(text)};
    std::map<size_t, Handover::Names> actors;
    std::string name;
    for (size_t number = 0; words >> number >> name;) {
        actors[number].insert(name);
    }
    return actors;
}

}  // namespace

class Handover::Endpoint final : public Behavior {
  public:
    explicit Endpoint(Ptr<Handover> handover) : handover_(std::move(handover)) {}

    Code receive(Context &context, const Envelope &envelope) override {
        if (envelope.type() == types::handover_question) {
            handover_->on_question(context, envelope.payload());
        } else if (envelope.type() == types::handover_answer) {
            handover_->on_answer(envelope);
        } else {
            return Code::UNHANDLED;
        }
        return Code::OK;
    }

  private:
    const Ptr<Handover> handover_;
};

Result<Ptr<Handover>> Handover::create(Ptr<System> system, Keeps keeps) {
    auto handover = Ptr<Handover>::adopt(new Handover(system, std::move(keeps)));
    const auto props = Props::internal([handover](Context &) { return std::make_unique<Endpoint>(handover); });
    Result<Ptr<Cell>> endpoint = system->spawn(*system->guardians().system(), Ptr<const Props>(props), "handover");
    if (!endpoint.ok()) {
        return std::move(endpoint.status());
    }
    const std::lock_guard lock(handover->mutex_);
    handover->endpoint_ = std::move(endpoint.value());
    return handover;
}

void Handover::end(const std::string &partitions) {
    layouts_.erase(partitions);
    const std::lock_guard lock(mutex_);
    rounds_.erase(partitions);
    mismatches_.erase(partitions);
}

void Handover::set_mismatch(const std::string &partitions, std::string text, bool logs) {
    Ptr<System> system;
    std::optional<std::string> more;
    {
        const std::lock_guard lock(mutex_);
        if (text.empty() || !system_) {
            mismatches_.erase(partitions);
            return;
        }
        system = system_;
        more = logs ? system->log().admit("mismatches", system->clock().mono()) : std::nullopt;
        mismatches_[partitions] = text;
    }
    if (more) {
        system->log().error(text + *more);
    }
}

std::string Handover::mismatch() {
    const std::lock_guard lock(mutex_);
    return mismatches_.empty() ? "" : mismatches_.begin()->second;
}

static void ask(System &system, Cell &endpoint, const Address &node, Bytes question) {
    if (const Result<Ref> there = system.resolve(ActorPath{node, {"system", "handover"}}); there.ok()) {
        (void)there.value()->tell(types::handover_question, question, &endpoint, {});
    }
}

void Handover::ask_about_layout(const Address &node, Bytes question) {
    std::unique_lock lock(mutex_);
    const Ptr<System> system = system_;
    const Ptr<Cell> endpoint = endpoint_;
    lock.unlock();
    if (system) {
        ask(*system, *endpoint, node, question);
    }
}

std::optional<Handover::Released> Handover::ask_all(const std::string &partitions, size_t number,
                                                    const StateVersion &state,
                                                    const std::vector<UniqueAddress> &others) {
    Released released;
    bool is_released = true;
    std::vector<Address> holders;
    ByteVector question;
    Ptr<System> system;
    Ptr<Cell> endpoint;
    {
        const std::lock_guard lock(mutex_);
        if (!system_) {
            return std::nullopt;
        }
        system = system_;
        endpoint = endpoint_;
        Round &round = rounds_[partitions];
        if (round.question == 0 || !(round.state == state)) {
            // The new question may leave one period earlier, which in a small cluster is at once.
            round = {.state = state, .question = system->secret_number(), .asked_at = round.asked_at - kAskAgain};
        }
        for (const UniqueAddress &node : others) {
            const auto answer = round.kept.find(node.uid);
            if (answer == round.kept.end() || answer->second.whole.contains(number)) {
                is_released = false;
                holders.push_back(node.address);
                continue;
            }
            released.token = std::max(released.token, answer->second.token);
            if (const auto actors = answer->second.actors.find(number); actors != answer->second.actors.end()) {
                released.elsewhere.insert(actors->second.begin(), actors->second.end());
                holders.push_back(node.address);
            }
        }
        const Nanos now = system->clock().mono();
        // While a change spreads, most nodes cannot answer yet, and many ask. So each asks about ten in a period.
        const auto periods = static_cast<Nanos>(1 + holders.size() / 10);
        if (holders.empty() || now - round.asked_at < periods * kAskAgain) {
            return is_released ? std::optional(std::move(released)) : std::nullopt;
        }
        round.asked_at = now;
        question = encode_handover({state.fingerprint.text(), round.question, partitions});
    }
    for (const Address &holder : holders) {
        ask(*system, *endpoint, holder, question);
    }
    return is_released ? std::optional(std::move(released)) : std::nullopt;
}

std::optional<uint64_t> Handover::keeper_of(const std::string &partitions, size_t number) {
    const std::lock_guard lock(mutex_);
    if (const auto round = rounds_.find(partitions); round != rounds_.end()) {
        for (const auto &[node, kept] : round->second.kept) {
            if (kept.whole.contains(number)) {
                return node;
            }
        }
    }
    return std::nullopt;
}

void Handover::on_question(Context &context, Bytes question) {
    std::optional<HandoverMessage> message = decode_handover(question);
    if (!message) {
        if (const std::optional<ByteVector> answer = layouts_.answer(question)) {
            (void)context.reply(types::handover_answer, *answer);
        }
        return;
    }
    if (const std::optional<Kept> keeps = keeps_(message->partitions, message->state)) {
        const std::string kept = text_of(keeps->whole);
        const std::string actors = text_of(keeps->actors);
        message->node = keeps->member;
        message->kept = kept;
        message->actors = actors;
        message->token = keeps->token;
        (void)context.reply(types::handover_answer, encode_handover(*message));
    }
}

void Handover::on_answer(const Envelope &answer) {
    const std::optional<HandoverMessage> message = decode_handover(answer.payload());
    if (!message) {
        return layouts_.on_answer(answer.payload());
    }
    const std::lock_guard lock(mutex_);
    const auto found = rounds_.find(message->partitions);
    if (!system_ || found == rounds_.end()) {
        return;
    }
    Round &round = found->second;
    if (message->question == round.question) {
        round.kept[message->node] = {numbers_of(message->kept), actors_of(message->actors), message->token};
    }
}

void Handover::close() {
    Ptr<System> system;  // destroyed after the lock is released
    Ptr<Cell> endpoint;
    const std::lock_guard lock(mutex_);
    system = std::exchange(system_, nullptr);
    endpoint = std::exchange(endpoint_, nullptr);
}

}  // namespace motet
