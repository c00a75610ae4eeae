#include "core/store/rules.h"

#include <algorithm>

#include "core/base/text.h"

namespace motet::store {

int64_t purge_limit(const Batch &batch) {
    const int64_t added = std::ssize(batch.receipts) +
                          std::ranges::count_if(batch.posts, [](const Post &post) { return !post.once.empty(); });
    return 2 * added + 100;
}

std::string store_id_of(uint64_t random) { return hex(random, 16); }

std::string public_id(const Message &message) {
    return std::to_string(message.id) + "-" + store_id_of(static_cast<uint64_t>(message.nonce));
}

std::optional<std::pair<int64_t, int64_t>> parse_public_id(std::string_view text) {
    const size_t dash = text.rfind('-');
    Message message;
    message.id = whole_number<int64_t>(text.substr(0, dash)).value_or(0);
    message.nonce = static_cast<int64_t>(whole_number<uint64_t>(text.substr(dash + 1), 16).value_or(0));
    return public_id(message) == text ? std::optional(std::pair(message.id, message.nonce)) : std::nullopt;
}

Status check_store_system(const std::string &stored, const std::string &own) {
    if (own.empty() || own == stored || own == kAnySystem) {
        return {};
    }
    return {Code::INCOMPATIBLE, "the store belongs to the system " + excerpt(stored) + ", and this one is " +
                                    excerpt(own) + "; give each system its own store.url"};
}

Status store_is_empty() {
    return {Code::NOT_FOUND, "no node has created a store there; check cluster.url, and store.url if you set it"};
}

Status store_is_erased() { return {Code::IO, "the contents of the store were erased; restore a backup"}; }

Status store_is_not_open() { return {Code::INVALID_STATE, "the store is not open"}; }

Status store_is_interrupted() { return {Code::CLOSED, "the request to the store was interrupted"}; }

}  // namespace motet::store
