#include "core/remote/peer/post_quota.h"

#include <algorithm>
#include <string>

namespace motet {

Status PostQuota::charge(ClientId client, size_t size, Nanos now) {
    constexpr Nanos kPeriod = 3600 * kSecond;
    const uint64_t bytes = size + kBytesPerPost;
    const auto facts = [&] {
        return "this post counts as " + std::to_string(bytes) + " bytes, and a client may post " +
               std::to_string(bytes_per_hour_) + " in an hour (remote.clients.post-bytes-per-hour)";
    };
    if (bytes > bytes_per_hour_) {
        return {Code::TOO_LARGE, facts()};
    }
    const double share = static_cast<double>(bytes) / static_cast<double>(bytes_per_hour_);
    Nanos &full_at = full_at_.try_emplace(client, now).first->second;
    const Nanos next = std::max(full_at, now) + static_cast<Nanos>(share * static_cast<double>(kPeriod));
    if (const Nanos wait = next - now - kPeriod; wait > 0) {
        return {Code::QUEUE_FULL, "the client has used up its quota: " + facts() + "; try again in " +
                                      std::to_string((wait + kMillisecond - 1) / kMillisecond) + " ms"};
    }
    full_at = next;
    return {};
}

}  // namespace motet
