#include "core/local/actor/ask/call_keys.h"

#include <msgpack.hpp>

#include <algorithm>
#include <format>

#include "core/base/hash.h"
#include "core/base/random.h"
#include "core/local/actor/method_rules.h"
#include "core/local/actor/system.h"
#include "core/local/message/body.h"
#include "core/local/message/decode.h"
#include "core/local/message/map_head.h"
#include "core/local/message/post.h"

namespace motet {

namespace {

class KeyedTarget final : public ActorRef {
  public:
    KeyedTarget(ActorRef &its_target, CallKeys &its_keys) : target(&its_target), keys(&its_keys) {}

    Code deliver(Envelope *envelope) override { return target->deliver(envelope); }
    void deliver_system(SystemMessage *message) override { target->deliver_system(message); }
    System &system() const override { return target->system(); }
    std::string path() const override { return target->path(); }
    std::string lasting_path() const override { return target->lasting_path(); }
    uint64_t incarnation() const override { return target->incarnation(); }

    const Ref target;
    const Ptr<CallKeys> keys;
};

struct KeyInCall {
    std::string_view id;
    Nanos lasts = 0;

    auto fields(auto use) { return use(id, lasts); }
};

struct KeyWithReplies {
    Field id, lasts;
    std::vector<PassiveReply> replies;

    auto fields(auto use) { return use(id, lasts, replies); }
};

struct PassiveMark {
    std::string_view path;
    Bytes key;

    auto fields(auto use) { return use(path, key); }
};

// These bound what each call carries.
constexpr size_t kMostCarried = 32, kMaxCarriedReply = 4 << 10, kMaxCarried = 16 << 10;

void pack_bytes(BodyPacker &packer, Bytes bytes) {
    const auto size = static_cast<uint32_t>(bytes.size());
    packer.pack_bin(size).pack_bin_body(reinterpret_cast<const char *>(bytes.data()), size);
}

ByteVector marked(Bytes reply, Bytes mark) {
    return is_map(reply) ? with_head(reply, kOnce, mark) : ByteVector(reply.begin(), reply.end());
}

Envelope *replaced(Envelope *envelope, Bytes payload) {
    Envelope *const next = Envelope::certain(envelope->type(), payload, envelope->sender(), envelope->trace());
    envelope->destroy();
    return next;
}

}  // namespace

std::optional<DerivedKey> DerivedKey::in(Bytes call) {
    constexpr size_t kMaxId = 256;
    const std::optional<Bytes> head = head_of_map(call, kOnce);
    const std::optional<KeyInCall> key = head ? decode<KeyInCall>(*head) : std::nullopt;
    return key && key->id.starts_with('$') && key->id.size() <= kMaxId ? std::optional(DerivedKey{key->id, key->lasts})
                                                                       : std::nullopt;
}

std::vector<PassiveReply> PassiveReply::in(Bytes call) {
    return decode<KeyWithReplies>(head_of_map(call, kOnce).value()).value_or(KeyWithReplies()).replies;
}

ByteVector marked_as_stored(Bytes reply) {
    constexpr uint8_t kTrue[] = {0xc3};
    return marked(reply, kTrue);
}

ByteVector marked_as_passive(Bytes reply, std::string_view path, std::string_view key) {
    return marked(reply, encode_value([&](BodyPacker &packer) {
                      pack_bytes(packer.pack_array(2).pack(path),
                                 {reinterpret_cast<const uint8_t *>(key.data()), key.size()});
                  }));
}

Envelope *CallKeys::Lease::sign(Envelope *question) const {
    if (is_post_) {
        PostFields post = decode<PostFields>(question->payload()).value();
        post.id = id_;
        return replaced(question, encode_post(post));
    }
    ByteVector key = encode_value([this](BodyPacker &packer) {
        packer.pack_array(3).pack(id_).pack(keys_->lasts_).pack_array(static_cast<uint32_t>(carried_.size()));
    });
    for (const std::shared_ptr<Carried> &each : carried_) {
        key.append_range(each->encoded);
    }
    return replaced(question, with_head(question->payload(), kOnce, key));
}

Envelope *CallKeys::Lease::take_reply(Envelope *reply) {
    const std::optional<Bytes> mark = head_of_map(reply->payload(), kOnce);
    const ByteVector plain = mark ? without_head(reply->payload(), *mark) : ByteVector();
    const std::optional<PassiveMark> passive = mark ? decode<PassiveMark>(*mark) : std::nullopt;
    {
        const std::lock_guard lock(keys_->mutex_);
        is_stored_ = is_stored_ || (mark && !passive) || (is_post_ && reply->type() == types::posted);
        if (passive && plain.size() <= kMaxCarriedReply) {
            passive_reply_ = encode_value([&](BodyPacker &packer) {
                pack_bytes(packer.pack_array(5).pack(passive->path), passive->key);
                pack_bytes(packer.pack(id_).pack(std::string_view(TypeTable::of_process().name(reply->type()))), plain);
            });
        }
    }
    return mark ? replaced(reply, plain) : reply;
}

// After an error, the next equal call counts as a retry. It gets the same key, and so the result if there was one.
void CallKeys::Lease::end(bool is_certain) {
    CallKeys &keys = *keys_;
    const std::lock_guard lock(keys.mutex_);
    if (is_stored_) {
        std::erase_if(keys.carried_, [this](const auto &each) { return std::ranges::contains(carried_, each); });
        return;
    }
    if (is_certain) {
        --keys.with_effect_;
        for (const std::shared_ptr<Carried> &each : carried_) {
            --each->carriers;
        }
    }
    is_certain && !passive_reply_.empty() ? keys.carry({place_, std::move(passive_reply_)}) : keys.free(place_);
}

void CallKeys::carry(Carried reply) {
    carried_.push_back(std::make_shared<Carried>(std::move(reply)));
    size_t bytes = 0;
    for (const std::shared_ptr<Carried> &each : carried_) {
        bytes += each->encoded.size();
    }
    for (; carried_.size() > kMostCarried || bytes > kMaxCarried; carried_.pop_front()) {
        bytes -= carried_.front()->encoded.size();
        if (carried_.front()->carriers == 0) {
            free(carried_.front()->place);
        }
    }
}

void CallKeys::free(Place place) {
    unused_.insert(place);
    uint32_t &count = counts_.at(place.first);
    while (count > 0 && unused_.erase({place.first, count - 1}) > 0) {
        --count;
    }
    if (count == 0) {
        counts_.erase(place.first);
    }
}

// The id does not name the target, whose path can differ from run to run, and which keeps its own keys anyway.
std::unique_ptr<CallKeys::Lease> CallKeys::lease(const ActorRef &target, const Envelope &question) {
    System &system = target.system();
    const MethodRules *rules = system.extensions().methods();
    const auto post = question.type() == types::post ? decode<PostFields>(question.payload()) : std::nullopt;
    const bool needs_key = post ? post->id.empty() && !post->wants_reply
                                : rules && rules->is_call(question.type()) && is_map(question.payload());
    if (!rules || !needs_key) {
        return nullptr;
    }
    const std::string_view type = post ? post->type : system.types().name(question.type());
    const uint64_t call = Random::mix(Random::mix(stable_hash(type) + (post ? 1 : 0)) +
                                      rules->hash_of_arguments(type, post ? post->payload : question.payload()));
    auto made = std::make_unique<Lease>();
    made->keys_ = Ptr<CallKeys>(this);
    made->is_post_ = post.has_value();
    const uint64_t series = Random::mix(call + stable_hash(target.public_path()));
    {
        const std::lock_guard lock(mutex_);
        const auto free = unused_.lower_bound({series, 0});
        made->place_ = free != unused_.end() && free->first == series ? unused_.extract(free).value()
                                                                      : Place(series, counts_[series]++);
        ++with_effect_;
        if (!post) {
            made->carried_.assign_range(carried_);
        }
        for (const std::shared_ptr<Carried> &each : made->carried_) {
            ++each->carriers;
        }
    }
    made->id_ = std::format("${}/{:016x}/{}", work_, call, made->place_.second);
    return made;
}

bool CallKeys::may_have_effect() const {
    const std::lock_guard lock(mutex_);
    return with_effect_ > 0;
}

Ref CallKeys::for_ask_of(ActorRef &target) { return Ref::adopt(new KeyedTarget(target, *this)); }

std::pair<const ActorRef *, CallKeys *> CallKeys::open(const ActorRef &ref) {
    const auto *keyed = typeid(ref) == typeid(KeyedTarget) ? static_cast<const KeyedTarget *>(&ref) : nullptr;
    return keyed ? std::pair<const ActorRef *, CallKeys *>(keyed->target.get(), keyed->keys.get())
                 : std::pair<const ActorRef *, CallKeys *>(&ref, nullptr);
}

}  // namespace motet
