#include "core/features/durable/store/memory_store.h"

#include <atomic>
#include <utility>

#include "core/base/lock_check.h"
#include "core/features/durable/store/memory_tables.h"
#include "core/features/durable/store/rules.h"

namespace motet::store {

MemoryDatabase::MemoryDatabase(uint64_t seed)
    : random_(seed), id_(store_id_of(random_.next())), tables_(std::make_unique<MemoryTables>()) {}

MemoryDatabase::~MemoryDatabase() = default;

void MemoryDatabase::set_faults(double share) {
    const std::lock_guard lock(mutex_);
    faults_ = share;
}

void MemoryDatabase::set_away(bool is_away) {
    const std::lock_guard lock(mutex_);
    is_away_ = is_away;
}

void MemoryDatabase::set_fenced(bool is_fenced) {
    const std::lock_guard lock(mutex_);
    is_fenced_ = is_fenced;
}

MemoryDatabase::Snapshot MemoryDatabase::snapshot() {
    const std::lock_guard lock(mutex_);
    return std::make_shared<const MemoryTables>(*tables_);
}

void MemoryDatabase::restore(const Snapshot &snapshot) {
    const std::lock_guard lock(mutex_);
    *tables_ = *snapshot;
    late_.clear();
}

void MemoryDatabase::revoke(const std::string &path, int32_t partition) {
    const std::lock_guard lock(mutex_);
    tables_->revoke(path, partition);
}

class MemoryStore final : public Store {
  public:
    explicit MemoryStore(std::shared_ptr<MemoryDatabase> database) : database_(std::move(database)) {}

    std::string name() const override { return "memory"; }

    Result<std::string> open(const std::string &system) override {
        const std::lock_guard lock(database_->mutex_);
        is_open_ = false;
        if (Status status = reach(); !status.ok()) {
            return status;
        }
        std::string &stored = database_->system_;
        if (stored.empty()) {
            stored = system;
        }
        if (Status status = stored.empty() ? store_is_empty() : check_store_system(stored, system); !status.ok()) {
            return status;
        }
        is_open_ = true;
        return database_->id_;
    }

    Status claim(std::span<Claim> claims) override {
        const auto write = [&](MemoryTables &tables) {
            tables.claim(claims);
            return true;
        };
        const auto unanswered = [&] {
            write_unanswered([copy = std::vector<Claim>(claims.begin(), claims.end())](
                                 MemoryDatabase &database) mutable { database.tables_->claim(copy); });
        };
        return std::move(request(write, unanswered).status());
    }

    Result<std::vector<Claim>> check(std::span<const Claim> claims) override {
        return request([&](MemoryTables &tables) { return tables.check(claims); });
    }

    Result<std::vector<std::shared_ptr<const State>>> load(std::span<const ActorId> actors) override {
        return request([&](MemoryTables &tables) { return tables.load(actors); });
    }

    Result<std::vector<Due>> read(const Read &read) override {
        return request([&](MemoryTables &tables) { return tables.read(read, database_->is_fenced_); });
    }

    Result<bool> commit(const Batch &batch) override {
        const auto unanswered = [&] {
            write_unanswered(
                [batch](MemoryDatabase &database) { database.tables_->commit(batch, database.is_fenced_); });
        };
        return request([&](MemoryTables &tables) { return tables.commit(batch, database_->is_fenced_); }, unanswered);
    }

    Result<std::vector<StoredState>> list_states(const StateQuery &query) override {
        return request([&](MemoryTables &tables) { return tables.list_states(query); });
    }

    Result<bool> delete_state(const ActorId &actor) override {
        return request([&](MemoryTables &tables) { return tables.delete_state(actor); });
    }

    Result<std::vector<StoredMessage>> list_messages(const MessageQuery &query) override {
        return request([&](MemoryTables &tables) { return tables.list_messages(query); });
    }

    Result<int64_t> retry_parked(std::optional<int64_t> id) override {
        return request([&](MemoryTables &tables) { return tables.unpark(id, true); });
    }

    Result<int64_t> discard_parked(std::optional<int64_t> id) override {
        return request([&](MemoryTables &tables) { return tables.unpark(id, false); });
    }

    Result<int64_t> count_parked() override {
        return request([](MemoryTables &tables) { return tables.count_parked(); });
    }

    Status backup(const std::string &) override {
        return {Code::INVALID, "only a SQLite store can write a backup, and this one is in memory"};
    }

    void interrupt() override { is_interrupted_ = true; }

    Nanos delay() override {
        const std::lock_guard lock(database_->mutex_);
        const bool is_slow = database_->random_.unit() < database_->faults_ * kSlowShare;
        return kMillisecond / 2 +
               static_cast<Nanos>(database_->random_.below(is_slow ? 499 * kMillisecond : kMillisecond));
    }

  private:
    static constexpr double kSlowShare = 0.25;  // of the faults

    Status reach() const {
        if (is_interrupted_) {
            return store_is_interrupted();
        }
        return database_->is_away_ ? Status(Code::IO, "the simulated store is away") : Status();
    }

    // Returns the result of `answer`. After a fault it runs `unanswered` instead. Both need the lock.
    template <typename Answer>
    MOTET_UNANALYZED auto request(Answer answer, const std::function<void()> &unanswered = nullptr)
        -> Result<decltype(answer(std::declval<MemoryTables &>()))> {
        const std::lock_guard lock(database_->mutex_);
        if (Status status = is_open_ ? reach() : store_is_not_open(); !status.ok()) {
            is_open_ = false;
            return status;
        }
        for (MemoryDatabase::LateWrite &late : database_->late_) {
            if (--late.waits < 0) {
                late.apply(*database_);
            }
        }
        std::erase_if(database_->late_, [](const auto &late) { return late.waits < 0; });
        if (database_->random_.unit() >= database_->faults_ * (1 - kSlowShare)) {
            return answer(*database_->tables_);
        }
        if (unanswered) {
            unanswered();
        }
        is_open_ = false;
        return Status(Code::IO, "the connection to the simulated store was lost");
    }

    void write_unanswered(std::function<void(MemoryDatabase &)> write) {
        const uint64_t fate = database_->random_.below(3);
        if (fate == 1) {
            write(*database_);
        } else if (fate == 2) {
            database_->late_.push_back({1 + static_cast<int64_t>(database_->random_.below(3)), std::move(write)});
        }
    }

    const std::shared_ptr<MemoryDatabase> database_;
    bool is_open_ = false;
    std::atomic<bool> is_interrupted_ = false;
};

std::unique_ptr<Store> connect(std::shared_ptr<MemoryDatabase> database) {
    return std::make_unique<MemoryStore>(std::move(database));
}

}  // namespace motet::store
