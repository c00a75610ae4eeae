#include "core/cluster/table/table_keys.h"

#include <set>
#include <sstream>
#include <utility>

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
        const size_t space = row.is_client ? std::string::npos : row.key.find(' ');
        const std::optional<CurveKey> key = parse_key(row.key.substr(0, space));
        const std::optional<CurveKey> second = parse_key(space == std::string::npos ? "" : row.key.substr(space + 1));
        if (!key || (row.is_client && members.contains(*key))) {
            continue;
        }
        const KeyKind kind = row.is_client ? KeyKind::client : KeyKind::member;
        const auto post = [&](KeyKind as, const std::string &address) {
            keys.push_back({as, *key, address});
            if (second) {
                keys.push_back({KeyKind::second, *second, address});
            }
        };
        post(kind, row.address);
        known_[*key] = known_[second.value_or(*key)] = {kind, std::nullopt};
        if (!row.is_client) {
            members.insert({*key, second.value_or(*key)});
            std::erase(removed_, *key);  // its node has joined again
            std::istringstream workers(row.workers);
            for (std::string address; workers >> address;) {
                post(KeyKind::worker, address);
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

std::vector<std::string> KeyRotation::published() const {
    std::vector<std::string> keys = {key_text(own_.open), key_text(second_.open)};
    keys.resize(stage_ == Stage::first ? 0 : has_two() ? 2 : 1);
    return keys;
}

void KeyRotation::after_write(Nanos now, const CurveKeyPair &wanted, std::vector<PostedKey> &posting) {
    const Stage before = stage_;
    const bool has_spread = now - written_at_.value_or(now) >= kSpread;
    if (!has_two() && wanted.open != own_.open) {
        second_ = wanted;
        stage_ = Stage::announcing;
    } else if (stage_ == Stage::announcing && has_spread) {
        std::swap(own_, second_);
        stage_ = Stage::retiring;
    } else if (stage_ == Stage::retiring && has_spread) {
        stage_ = Stage::settled;
    }
    written_at_ = stage_ == before ? std::optional(written_at_.value_or(now)) : std::nullopt;
    if (stage_ != Stage::first) {
        posting.push_back({PostedKey::Kind::own_secret, own_.secret, ""});
    }
    if (has_two()) {
        posting.push_back({PostedKey::Kind::own_second, second_.open, ""});
    }
}

void TableKeys::start(std::function<uint64_t()> uid) {
    uid_ = std::move(uid);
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
    KeyRound round = round_;
    round.uid = uid_ ? uid_() : round.uid;
    round.keys = rotation_.published();
    for (const std::string &worker : board_ ? board_->workers() : std::vector<std::string>()) {
        round.workers += (round.workers.empty() ? "" : " ") + worker;
    }
    link_->read_keys(std::move(round),
                     [self = Ptr<TableKeys>(this)](Result<std::vector<KeyRow>> rows) { self->on_read(rows); });
}

// After an error the keys stay as they are, so all connections outlast an outage of the database.
void TableKeys::on_read(const Result<std::vector<KeyRow>> &rows) {
    const Status status = rows.ok() ? apply(rows.value()) : Status(rows.status().code(), rows.status().message());
    if (!status.ok()) {
        rotation_.after_failure();
    }
    if (!std::exchange(has_failed_, !status.ok()) && has_failed_) {
        system_.log().warning("cannot read the keys and addresses in the table of members (cluster.url), so new "
                              "nodes cannot be reached: " +
                              status.message());
    }
    std::unique_lock lock(mutex_);
    is_reading_ = false;
    const bool again = is_wanted_again_;
    lock.unlock();
    if (again) {
        read();
    }
}

Status TableKeys::apply(const std::vector<KeyRow> &rows) {
    Status posted;
    if (board_) {
        const Nanos now = system_.clock().mono();
        std::vector<PostedKey> keys = history_.after_read(now, rows);
        rotation_.after_write(now, board_->wanted(), keys);
        posted = board_->post(keys);
    }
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
