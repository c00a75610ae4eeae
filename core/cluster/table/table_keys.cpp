#include "core/cluster/table/table_keys.h"

#include <set>
#include <sstream>
#include <utility>

#include "core/base/patience.h"

namespace motet {

std::vector<PostedKey> KeyHistory::after_read(Nanos now, const std::vector<KeyRow> &rows) {
    using KeyKind = PostedKey::Kind;
    constexpr size_t kMaxRemoved = 1024;
    std::vector<PostedKey> keys;
    std::set<CurveKey> members;
    for (auto &[key, known] : known_) {
        known.missing_since = known.missing_since.value_or(now);
    }
    for (const KeyRow &row : rows) {
        const std::optional<CurveKey> key = parse_key(row.key);
        if (!key || (row.is_client && members.contains(*key))) {
            continue;
        }
        const KeyKind kind = row.is_client ? KeyKind::client : KeyKind::member;
        keys.push_back({kind, *key, row.address});
        known_[*key] = {kind, std::nullopt};
        if (!row.is_client) {
            members.insert(*key);
            std::istringstream workers(row.workers);
            for (std::string address; workers >> address;) {
                keys.push_back({KeyKind::worker, *key, address});
            }
        }
    }
    for (auto each = known_.begin(); each != known_.end();) {
        const auto &[key, known] = *each;
        const bool is_over = known.missing_since && now - *known.missing_since >= kGrace;
        if (is_over && known.kind == KeyKind::member) {
            removed_.push_back(key);
        } else if (!is_over && known.missing_since) {
            keys.push_back({known.kind, key, ""});
        }
        each = is_over ? known_.erase(each) : std::next(each);
    }
    while (removed_.size() > kMaxRemoved) {
        removed_.pop_front();
    }
    for (const CurveKey &key : removed_) {
        keys.push_back({KeyKind::removed, key, ""});
    }
    return keys;
}

void TableKeys::start() {
    round_ = {system_.uid(), members_ ? system_.address().text() : "", ""};
    if (board_) {
        board_->on_refresh([self = Ptr<TableKeys>(this)] { self->read(); });
    }
    tick();
}

// Both functions lead back to this object.
void TableKeys::close() {
    if (board_) {
        board_->on_refresh({});
    }
    members_ = nullptr;
}

void TableKeys::tick() {
    constexpr Nanos kInterval = 2 * kSecond;
    read();
    const auto again = [](RefCounted &self, int64_t, uint64_t) { static_cast<TableKeys &>(self).tick(); };
    system_.timers().schedule(timer_, kInterval, {again, Ptr<RefCounted>(this), 0, 0});
}

// One read runs at a time, so a renewal waits behind one at most.
void TableKeys::read() {
    {
        const std::lock_guard lock(mutex_);
        is_wanted_again_ = std::exchange(is_reading_, true);
        if (is_wanted_again_) {
            return;
        }
    }
    patiently([this] {
        KeyRound round = round_;
        for (const std::string &worker : board_ ? board_->workers() : std::vector<std::string>()) {
            round.workers += (round.workers.empty() ? "" : " ") + worker;
        }
        link_->read_keys(std::move(round),
                         [self = Ptr<TableKeys>(this)](Result<std::vector<KeyRow>> rows) { self->on_read(rows); });
    });
}

// After an error the keys stay as they are, so all connections outlast an outage of the database.
void TableKeys::on_read(const Result<std::vector<KeyRow>> &rows) {
    (void)if_memory_allows([&] {
        const Status status = rows.ok() ? apply(rows.value()) : Status(rows.status().code(), rows.status().message());
        if (!std::exchange(has_failed_, !status.ok()) && has_failed_) {
            system_.log().warning("cannot read the keys and addresses in the table of members (cluster.url), so new "
                                  "nodes cannot be reached: " +
                                  status.message());
        }
    });
    std::unique_lock lock(mutex_);
    is_reading_ = false;
    const bool again = is_wanted_again_;
    lock.unlock();
    if (again) {
        read();
    }
}

Status TableKeys::apply(const std::vector<KeyRow> &rows) {
    Status posted = board_ ? board_->post(history_.after_read(system_.clock().mono(), rows)) : Status();
    if (members_) {
        std::vector<Address> addresses;
        for (const KeyRow &row : rows) {
            if (Result<Address> address = Address::parse(row.address); address.ok()) {
                addresses.push_back(std::move(address.value()));
            }
        }
        members_(std::move(addresses));
    }
    return posted;
}

}  // namespace motet
