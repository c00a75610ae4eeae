#include "core/call/call_keys.h"

#include <msgpack.hpp>

#include <algorithm>
#include <format>

#include "core/base/hash.h"
#include "core/base/random.h"
#include "core/call/post.h"
#include "core/local/actor/system.h"
#include "core/local/message/body.h"
#include "core/local/message/decode.h"
#include "core/local/message/map_head.h"

namespace motet {

namespace {

struct KeyInCall {
    std::string_view id;
    Nanos lasts = 0;

    auto fields(auto use) { return use(id, lasts); }
};

struct PassiveMark {
    std::string_view path;
    Bytes key;

    auto fields(auto use) { return use(path, key); }
};

// These bound what each call carries. Beyond them, replies with a value are set aside, and the others are stored.
constexpr size_t kMostCarried = 32, kMaxCarriedReply = 4 << 10, kMaxCarried = 16 << 10;
constexpr size_t kMaxAsideOfTarget = 64 << 10, kMaxAside = 16 << 20;

void pack_bytes(BodyPacker &packer, Bytes bytes) {
    const auto size = static_cast<uint32_t>(bytes.size());
    packer.pack_bin(size).pack_bin_body(reinterpret_cast<const char *>(bytes.data()), size);
}

ByteVector encode_reply(const PassiveReply &reply) {
    return encode_value([&](BodyPacker &packer) {
        pack_bytes(packer.pack_array(5).pack(reply.path), reply.key);
        pack_bytes(packer.pack(reply.id).pack(reply.type), reply.data);
    });
}

// Neither a refusal nor the empty result of a method has one.
bool has_value(const PassiveReply &reply) {
    return reply.data.size() > 1 && reply.type != TypeTable::of_process().name(types::failure);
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

CarriedReplies CarriedReplies::in(Bytes call) {
    return decode<CarriedReplies>(head_of_map(call, kOnce).value()).value_or(CarriedReplies());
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
    ByteVector key = encode_value([this](BodyPacker &packer) {
        packer.pack_array(4).pack(id_).pack(keys_->lasts_).pack_array(static_cast<uint32_t>(carried_.size()));
    });
    for (const std::shared_ptr<Carried> &each : carried_) {
        key.append_range(each->encoded);
    }
    key.append_range(encode_value(are_due_));
    if (!is_post_) {
        return replaced(question, with_head(question->payload(), kOnce, key));
    }
    PostFields post = decode<PostFields>(question->payload()).value();
    post.id = place_ ? id_ : post.id;
    post.carried = carried_.empty() ? Bytes() : key;
    return replaced(question, encode_post(post));
}

Envelope *CallKeys::Lease::take_reply(Envelope *reply) {
    const std::optional<Bytes> mark = is_post_ ? std::nullopt : head_of_map(reply->payload(), kOnce);
    if (!mark) {
        return reply;
    }
    const ByteVector plain = without_head(reply->payload(), *mark);
    const std::optional<PassiveMark> passive = decode<PassiveMark>(*mark);
    {
        const std::lock_guard lock(keys_->mutex_);
        is_stored_ = is_stored_ || !passive;
        if (passive && plain.size() <= kMaxAsideOfTarget) {
            const PassiveReply own{passive->path, passive->key, id_, TypeTable::of_process().name(reply->type()),
                                   plain};
            passive_ = {place_, target_, encode_reply(own), has_value(own)};
        }
    }
    return replaced(reply, plain);
}

// After an error, the next equal call counts as a retry. It gets the same key, and so the result if there was one.
void CallKeys::Lease::end(bool is_certain) {
    CallKeys &keys = *keys_;
    const std::lock_guard lock(keys.mutex_);
    if (is_stored_ || (is_post_ && is_certain)) {
        std::ranges::sort(carried_);
        keys.reads_.remove(carried_);
        keys.commands_.remove(carried_);
        if (const auto own = keys.aside_.find(target_); own != keys.aside_.end()) {
            keys.bytes_aside_ -= own->second.remove(carried_);
        }
        return;
    }
    if (is_certain) {
        --keys.with_effect_;
        for (const std::shared_ptr<Carried> &each : carried_) {
            --each->carriers;
        }
    }
    if (is_certain && passive_) {
        keys.carry(std::exchange(passive_, std::nullopt).value());
    } else if (place_) {
        keys.free(*place_);
    }
}

void CallKeys::inherit(const CarriedReplies &carried) {
    const std::lock_guard lock(mutex_);
    for (const PassiveReply &each : carried.replies) {
        carry({std::nullopt, 0, encode_reply(each), has_value(each)});
    }
}

void CallKeys::Replies::add(std::shared_ptr<Carried> reply) {
    bytes += reply->encoded.size();
    all.push_back(std::move(reply));
}

size_t CallKeys::Replies::remove(const std::vector<std::shared_ptr<Carried>> &sorted) {
    const size_t before = bytes;
    std::erase_if(all, [&](const std::shared_ptr<Carried> &each) {
        const bool goes = std::ranges::binary_search(sorted, each);
        bytes -= goes ? each->encoded.size() : 0;
        return goes;
    });
    return before - bytes;
}

bool CallKeys::is_full() const {
    return reads_.all.size() + commands_.all.size() > kMostCarried || reads_.bytes + commands_.bytes > kMaxCarried;
}

// To store each read of a long scan would cost far more than the scan. But a call without a value is not a read: it has
// meant to change something, and must not do that in a later run.
void CallKeys::carry(Carried reply) {
    auto own = std::make_shared<Carried>(std::move(reply));
    if (own->encoded.size() > kMaxCarriedReply) {
        return set_aside(std::move(own));
    }
    (own->has_value ? reads_ : commands_).add(own);
    for (; !reads_.all.empty() && is_full(); reads_.all.pop_front()) {
        reads_.bytes -= reads_.all.front()->encoded.size();
        set_aside(reads_.all.front());
    }
}

// A call with a value can have meant to change its target too. In a later run, it would undo what follows it there.
void CallKeys::set_aside(std::shared_ptr<Carried> reply) {
    const size_t size = reply->encoded.size();
    if (!reply->place) {
        return;
    }
    if (bytes_aside_ + size <= kMaxAside && aside_[reply->target].bytes + size <= kMaxAsideOfTarget) {
        bytes_aside_ += size;
        aside_[reply->target].add(std::move(reply));
    } else if (reply->carriers == 0) {
        free(*reply->place);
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
std::unique_ptr<CallKeys::Lease> CallKeys::lease(const CallRules &rules, const ActorRef &target,
                                                 const Envelope &question) {
    const auto post = question.type() == types::post ? decode<PostFields>(question.payload()) : std::nullopt;
    if (!post && !(rules.is_call(question.type()) && is_map(question.payload()))) {
        return nullptr;
    }
    auto made = std::make_unique<Lease>();
    made->keys_ = Ptr<CallKeys>(this);
    made->is_post_ = post.has_value();
    const bool needs_key = !post || (post->id.empty() && !post->wants_reply);
    const std::string_view type = post ? post->type : target.system().types().name(question.type());
    const uint64_t call = !needs_key
                              ? 0
                              : Random::mix(Random::mix(stable_hash(type) + (post ? 1 : 0)) +
                                            rules.hash_of_arguments(type, post ? post->payload : question.payload()));
    made->target_ = stable_hash(target.public_path());
    const uint64_t series = Random::mix(call + made->target_);
    const std::lock_guard lock(mutex_);
    if (needs_key) {
        const auto free = unused_.lower_bound({series, 0});
        made->place_ = free != unused_.end() && free->first == series ? unused_.extract(free).value()
                                                                      : Place(series, counts_[series]++);
        made->id_ = std::format("${}/{:016x}/{}", work_, call, made->place_->second);
    }
    ++with_effect_;
    made->are_due_ = is_full();
    if (const auto own = aside_.find(made->target_); own != aside_.end()) {
        made->carried_.assign_range(own->second.all);
    }
    made->carried_.append_range(commands_.all);
    made->carried_.append_range(reads_.all);
    for (const std::shared_ptr<Carried> &each : made->carried_) {
        ++each->carriers;
    }
    return made;
}

bool CallKeys::may_have_effect() const {
    const std::lock_guard lock(mutex_);
    return with_effect_ > 0;
}

}  // namespace motet
