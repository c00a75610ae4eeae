#include "core/local/actor/mailbox/mailboxes.h"

#include <algorithm>

#include "core/base/block_pool.h"
#include "core/base/config/value.h"
#include "core/base/machine.h"
#include "core/base/text.h"

namespace motet {

namespace {

Overflow overflow_named(const std::string &name) {
    static const std::map<std::string, Overflow> kPolicies = {{"drop-newest", Overflow::drop_newest},
                                                              {"drop-oldest", Overflow::drop_oldest},
                                                              {"fail-sender", Overflow::fail_sender},
                                                              {"stop", Overflow::stop}};
    return kPolicies.at(name);
}

size_t share_of_memory() { return memory_limit() / 4; }

size_t configured_size_of_all(const Config &config) {
    const auto size = static_cast<size_t>(config.size("actor.total-mailbox-size"));
    return size > 0 ? size : share_of_memory();
}

}  // namespace

Mailboxes::Mailboxes(const Config &config, TypeTable &types)
    : config_(config), types_(types), capacity_(config.integer("actor.mailbox-capacity")),
      size_(config.size("actor.mailbox-size")), size_of_all_(configured_size_of_all(config)),
      overdraft_(share_of_memory()), stash_capacity_(config.integer("actor.stash-capacity")) {}

bool Mailboxes::is_filled_without(const Envelope &message) const {
    return counted_bytes() >= size_of_all_ + message.payload().size();
}

bool Mailboxes::is_filled(int part) const { return counted_bytes() >= size_of_all_ / static_cast<size_t>(part); }

bool Mailboxes::is_overdrawn() const { return counted_bytes() >= size_of_all_ + overdraft_; }

Result<MailboxSettings> Mailboxes::of(const Props &props) const {
    MailboxSettings settings;
    settings.capacity = props.mailbox_capacity > 0 ? props.mailbox_capacity : capacity_;
    settings.size = size_;
    settings.has_gate = props.input_gate || props.make_gates;
    if (!props.mailbox_overflow.empty()) {
        settings.overflow = overflow_named(props.mailbox_overflow);
    }
    const std::string &name = props.mailbox;
    if (name.empty()) {
        return settings;
    }
    std::vector<std::string> configured = config_.names("actor.mailbox");
    if (std::find(configured.begin(), configured.end(), name) == configured.end()) {
        return Status(Code::BAD_VALUE,
                      "mailbox \"" + name + "\" is not configured; set actor.mailbox." + name +
                          ".capacity; there are: " + (configured.empty() ? "none" : joined(configured)));
    }
    if (props.mailbox_capacity <= 0) {
        settings.capacity = config_.integer("actor.mailbox.<name>.capacity", name);
    }
    settings.size = config_.size("actor.mailbox.<name>.size", name);
    if (props.mailbox_overflow.empty()) {
        settings.overflow = overflow_named(config_.text("actor.mailbox.<name>.overflow", name));
    }
    settings.high_watermark = config_.integer("actor.mailbox.<name>.high-watermark", name);
    for (const std::string &item : config_.list("actor.mailbox.<name>.priorities", name)) {
        size_t equal = item.find('=');
        Result<TypeId> type = types_.intern(trim(item.substr(0, equal)));
        if (!type.ok()) {
            return std::move(type.status());
        }
        settings.priorities[type.value()] = std::stoll(item.substr(equal + 1));
    }
    return settings;
}

}  // namespace motet
