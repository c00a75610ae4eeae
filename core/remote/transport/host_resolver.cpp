#include "core/remote/transport/host_resolver.h"

#include <algorithm>

namespace motet {

void HostResolver::request(ConnectionId connection, const std::string &name) {
    drop_finished();
    const auto running =
        std::find_if(canceled_.begin(), canceled_.end(), [&name](const Request &each) { return each.name == name; });
    if (running == canceled_.end()) {
        requests_.push_back({connection, name});
    } else {
        running->connection = connection;
        requests_.splice(requests_.begin(), canceled_, running);
    }
}

void HostResolver::drop_finished() {
    std::erase_if(canceled_, [](Request &each) { return each.lookup->answer().has_value(); });
}

void HostResolver::cancel(ConnectionId connection) {
    const auto found = std::find_if(requests_.begin(), requests_.end(),
                                    [connection](const Request &each) { return each.connection == connection; });
    if (found != requests_.end()) {
        if (found->lookup) {
            canceled_.push_back(std::move(*found));
        }
        requests_.erase(found);
    }
}

std::vector<HostResolver::Answer> HostResolver::poll() {
    drop_finished();
    std::vector<Answer> answers;
    size_t running = canceled_.size();
    for (auto each = requests_.begin(); each != requests_.end() && running < kMaxLookups;) {
        if (!each->lookup) {
            each->lookup.emplace(each->name, resolver_);
        }
        std::optional<Result<std::vector<std::string>>> answer = each->lookup->answer();
        if (!answer) {
            ++running;
            ++each;
            continue;
        }
        if (const auto first = preferred_.find(each->name); answer->ok() && first != preferred_.end()) {
            std::vector<std::string> &addresses = answer->value();
            std::rotate(addresses.begin(), std::find(addresses.begin(), addresses.end(), first->second),
                        addresses.end());
        }
        answers.push_back({each->connection, std::move(*answer)});
        each = requests_.erase(each);
    }
    return answers;
}

void HostResolver::prefer(const std::string &name, const std::string &address) {
    if (preferred_.size() >= kMaxPreferred) {
        preferred_.clear();
    }
    preferred_[name] = address;
}

}  // namespace motet
