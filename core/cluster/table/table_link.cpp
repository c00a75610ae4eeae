#include "core/cluster/table/table_link.h"

#include <chrono>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>
#include <utility>

#include "core/base/lock_check.h"
#include "core/base/thread.h"

namespace motet {

namespace {

class TableThread final : public TableLink {
  public:
    explicit TableThread(std::unique_ptr<MemberTable> table) : table_(std::move(table)) {}
    ~TableThread() override { close(0); }

    bool exists() const override {
        std::unique_lock lock(mutex_);
        const std::shared_ptr<MemberTable> table = table_;
        lock.unlock();
        return table && table->exists();
    }

    void run(TableRound round, Answer answer) override { add(&MemberTable::run, std::move(round), std::move(answer)); }

    void read_keys(KeyRound round, KeyAnswer answer) override {
        add(&MemberTable::read_keys, std::move(round), std::move(answer));
    }

    // It also releases the files of the table, because a language with a garbage collector frees a node much later.
    void close(Nanos within) override {
        std::unique_lock lock(mutex_);
        changed_.wait_for(lock, std::chrono::nanoseconds(within),
                          [this]() MOTET_REQUIRES(mutex_) { return requests_.empty() && !is_busy_; });
        is_closed_ = true;
        std::deque<Request> dropped = std::exchange(requests_, {});
        std::thread thread = std::move(thread_);
        const std::shared_ptr<MemberTable> table = std::move(table_);
        changed_.notify_all();
        lock.unlock();
        if (table) {
            table->interrupt();
        }
        if (thread.joinable()) {
            thread.join();
        }
    }

  private:
    using Request = std::function<void()>;

    template <typename Value, typename Round>
    void add(Result<Value> (MemberTable::*call)(const Round &), Round round,
             std::function<void(Result<Value>)> answer) {
        std::unique_lock lock(mutex_);
        if (is_closed_) {
            return;
        }
        if (!thread_.joinable()) {
            Result<std::thread> thread = start_thread("motet-members", [this] { work(); });
            if (!thread.ok()) {  // the node tries again, as after any failed round
                lock.unlock();
                return answer(std::move(thread.status()));
            }
            thread_ = std::move(thread.value());
        }
        requests_.push_back([table = table_, call, round = std::move(round), answer] {
            Result<Value> result = (*table.*call)(round);
            if (!result.ok()) {
                result = Status(result.status().code(), table->name() + ": " + result.status().message());
            }
            answer(std::move(result));
        });
        changed_.notify_all();
    }

    void work() {
        for (Request request; take(request); request = {}) {
            request();
        }
    }

    bool take(Request &request) {
        std::unique_lock lock(mutex_);
        is_busy_ = false;
        changed_.notify_all();
        changed_.wait(lock, [this]() MOTET_REQUIRES(mutex_) { return is_closed_ || !requests_.empty(); });
        if (is_closed_) {
            return false;
        }
        request = std::move(requests_.front());
        requests_.pop_front();
        is_busy_ = true;
        return true;
    }

    mutable std::mutex mutex_;
    std::shared_ptr<MemberTable> table_ MOTET_GUARDED_BY(mutex_);  // until close()
    std::condition_variable changed_;
    std::thread thread_ MOTET_GUARDED_BY(mutex_);
    std::deque<Request> requests_ MOTET_GUARDED_BY(mutex_);  // at most a round, a read of the keys, and the leave
    bool is_busy_ MOTET_GUARDED_BY(mutex_) = false;
    bool is_closed_ MOTET_GUARDED_BY(mutex_) = false;
};

}  // namespace

std::shared_ptr<TableLink> link_by_thread(std::unique_ptr<MemberTable> table) {
    return std::make_shared<TableThread>(std::move(table));
}

}  // namespace motet
