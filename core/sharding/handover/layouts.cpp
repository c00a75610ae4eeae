#include "core/sharding/handover/layouts.h"

#include <msgpack.hpp>

#include "core/local/message/body.h"
#include "core/local/message/decode.h"

namespace motet {

namespace {

struct LayoutMessage {
    std::string_view partitions;
    uint64_t layout = 0;
    std::vector<std::string> values = {};  // empty in a question

    static constexpr std::string_view names[] = {"partitions", "layout", "values"};
    auto fields(auto use) { return use(partitions, layout, values); }
};

}  // namespace

void Layouts::set_own(const std::string &path, uint32_t layout, Values values) {
    const std::lock_guard lock(mutex_);
    own_[path] = {layout, std::move(values)};
}

void Layouts::erase(const std::string &path) {
    const std::lock_guard lock(mutex_);
    own_.erase(path);
    others_.erase(path);
}

// The member may be unreachable, or run a release that does not answer.
Layouts::Lookup Layouts::look_up(const std::string &path, uint32_t layout, Nanos now) {
    constexpr Nanos kLongestLookup = kSecond;
    constexpr Nanos kBetweenQuestions = 200 * kMillisecond;
    const std::lock_guard lock(mutex_);
    Layout &other = others_[path];
    if (other.hash != layout) {
        other = {.hash = layout, .wanted_since = now, .ask_at = now};
    }
    Lookup result{other.values, other.values.empty() && now - other.wanted_since < kLongestLookup};
    if (result.is_pending && now >= other.ask_at) {
        other.ask_at = now + kBetweenQuestions;
        result.question = encode_fields(LayoutMessage{path, layout});
    }
    return result;
}

std::optional<ByteVector> Layouts::answer(Bytes question) const {
    const std::optional<LayoutMessage> asked = decode<LayoutMessage>(question);
    if (!asked) {
        return std::nullopt;
    }
    const std::lock_guard lock(mutex_);
    const auto own = own_.find(asked->partitions);
    if (own == own_.end() || own->second.hash != asked->layout) {
        return std::nullopt;
    }
    return encode_fields(LayoutMessage{own->first, own->second.hash, own->second.values});
}

void Layouts::on_answer(Bytes answer) {
    std::optional<LayoutMessage> message = decode<LayoutMessage>(answer);
    if (!message) {
        return;
    }
    const std::lock_guard lock(mutex_);
    const auto other = others_.find(message->partitions);
    if (other != others_.end() && other->second.hash == message->layout) {
        other->second.values = std::move(message->values);
    }
}

}  // namespace motet
