#include "core/remote/keys/key_board.h"

#include <sys/mman.h>

#include <cerrno>
#include <cstring>
#include <system_error>

#include "core/base/hash.h"

namespace motet {

namespace {

// The file begins with this. A reader that meets a write finds another hash, and looks again later.
struct BoardHeader {
    uint64_t hash = 0;
    uint64_t size = 0;
};

// Each key is followed by its address.
struct BoardRecord {
    PostedKey::Kind kind;
    CurveKey key;
    uint8_t address_size[2];
};

constexpr size_t kMaxBoardAddress = 1024;
constexpr uint64_t kMaxBoardSize = uint64_t{1} << 28;

Status board_error() {
    return {Code::IO, "cannot keep the keys of cluster.url in memory: " + std::generic_category().message(errno)};
}

}  // namespace

PostedKeys::PostedKeys(const std::vector<PostedKey> &keys) {
    using KeyKind = PostedKey::Kind;
    KeyKind before = KeyKind::removed;
    for (const auto &[kind, key, address] : keys) {
        if (kind == KeyKind::own_secret) {
            if (const Result<CurveKeyPair> own = CurveKeyPair::of_secret(key); own.ok()) {
                own_ = own.value();
            }
        } else if (kind == KeyKind::own_second) {
            own_second_ = key;
        } else if (kind == KeyKind::second) {
            members_.insert(key);
            by_address_[{before, address}].push_back(key);
        } else if (kind == KeyKind::login) {
            clients_[key] = address;
        } else if (kind == KeyKind::operator_) {
            operators_.insert(key);
        } else {
            if (kind == KeyKind::client) {
                clients_.try_emplace(key);
            } else if (kind != KeyKind::worker) {
                (kind == KeyKind::member ? members_ : removed_).insert(key);
            }
            by_address_[{kind, address}] = {key};
        }
        before = kind;
    }
}

std::vector<CurveKey> PostedKeys::keys_at(PostedKey::Kind kind, const Address &address) const {
    const auto found = by_address_.find({kind, address.text()});
    return found == by_address_.end() ? std::vector<CurveKey>() : found->second;
}

Result<Ptr<KeyBoard>> KeyBoard::create(const std::string &key_file) {
    const Result<CurveKeyPair> own = key_file.empty() ? CurveKeyPair::make() : CurveKeyPair::read(key_file);
    if (!own.ok()) {
        return Status(own.status().code(),
                      (key_file.empty() ? "cluster.url: " : "remote.curve.key-file: ") + own.status().message());
    }
    Descriptor file(memfd_create("motet-keys", MFD_CLOEXEC));
    if (file.get() < 0) {
        return board_error();
    }
    return make_counted<KeyBoard>(own.value(), std::move(file));
}

CurveKeyPair KeyBoard::own() const {
    uint64_t seen = 0;
    return read_if_changed(seen).value_or(PostedKeys()).own().value_or(first_);
}

void KeyBoard::want(const CurveKeyPair &keys) {
    const std::lock_guard lock(mutex_);
    wanted_ = keys;
}

CurveKeyPair KeyBoard::wanted() const {
    const std::lock_guard lock(mutex_);
    return wanted_;
}

Status KeyBoard::post(const std::vector<PostedKey> &keys) {
    std::string bytes(sizeof(BoardHeader), '\0');
    for (const auto &[kind, key, address] : keys) {
        const size_t size = address.size() <= kMaxBoardAddress ? address.size() : 0;
        const BoardRecord record{kind, key, {static_cast<uint8_t>(size >> 8), static_cast<uint8_t>(size)}};
        bytes.append(reinterpret_cast<const char *>(&record), sizeof record).append(address, 0, size);
    }
    const std::string_view body = std::string_view(bytes).substr(sizeof(BoardHeader));
    const BoardHeader header{stable_hash(body), body.size()};
    std::memcpy(bytes.data(), &header, sizeof header);
    if (header.hash != posted_ && pwrite(file(), bytes.data(), bytes.size(), 0) != static_cast<ssize_t>(bytes.size())) {
        posted_ = 0;
        return board_error();
    }
    posted_ = header.hash;
    return {};
}

std::optional<PostedKeys> KeyBoard::read_if_changed(uint64_t &seen) const {
    BoardHeader header;
    if (pread(file(), &header, sizeof header, 0) != sizeof header || header.hash == seen ||
        header.size > kMaxBoardSize) {
        return std::nullopt;
    }
    std::string body(header.size, '\0');
    if (pread(file(), body.data(), body.size(), sizeof header) < 0 || stable_hash(body) != header.hash) {
        return std::nullopt;
    }
    std::vector<PostedKey> keys;
    for (size_t at = 0; at + sizeof(BoardRecord) <= body.size();) {
        BoardRecord record;
        std::memcpy(&record, body.data() + at, sizeof record);
        const size_t size = size_t{record.address_size[0]} << 8 | record.address_size[1];
        keys.push_back({record.kind, record.key, body.substr(at + sizeof record, size)});
        at += sizeof record + size;
    }
    PostedKeys posted(keys);
    seen = header.hash;
    return posted;
}

void KeyBoard::refresh() const {
    std::unique_lock lock(mutex_);
    const std::function<void()> call = refresh_;
    lock.unlock();
    if (call) {
        call();
    }
}

void KeyBoard::on_refresh(std::function<void()> refresh) {
    const std::lock_guard lock(mutex_);
    refresh_.swap(refresh);
}

void KeyBoard::set_worker(const Address &address, bool is_running) {
    {
        const std::lock_guard lock(mutex_);
        if (is_running) {
            workers_.insert(address.text());
        } else {
            workers_.erase(address.text());
        }
    }
    refresh();
}

std::vector<std::string> KeyBoard::workers() const {
    const std::lock_guard lock(mutex_);
    return {workers_.begin(), workers_.end()};
}

}  // namespace motet
