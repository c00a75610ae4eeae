// RefBank saves a thread most atomic operations on the reference counts of objects that it uses often. It keeps a
// released reference for the next use of the object, and takes new references in groups.
//
// A thread without a bank counts as usual. A bank holds references to a limited number of objects, and none after
// flush(). Its owner calls flush() before it sleeps.
// Source of the idea: biased and deferred counting, J. Choi, T. Shull, J. Torrellas, "Biased Reference Counting", 2018.
#pragma once

#include <array>
#include <cstddef>
#include <utility>

#include "core/base/ref_counted.h"

namespace motet {

class RefBank {
  public:
    // Opens a bank for the calling thread, until this object is destroyed. It replaces an outer bank meanwhile.
    RefBank() : outer_(current_) { current_ = this; }
    ~RefBank();
    RefBank(const RefBank &) = delete;
    RefBank &operator=(const RefBank &) = delete;

    // Does object.retain() and object.release() through the bank of the calling thread.
    static void retain(const RefCounted &object) {
        if (RefBank *bank = current_) {
            bank->withdraw(object);
        } else {
            object.retain();
        }
    }

    static void release(const RefCounted &object) {
        if (RefBank *bank = current_) {
            bank->deposit(object);
        } else {
            object.release();
        }
    }

    // Releases all references. Objects can end by this.
    void flush();

  private:
    struct Account {
        const RefCounted *object = nullptr;  // read only while there is credit
        uint32_t credit = 0;
    };

    static constexpr size_t kAccounts = 64;
    static constexpr uint32_t kLoan = 64;        // references taken at a time
    static constexpr uint32_t kMaxCredit = 256;  // of one object

    // Neighboring objects have separate accounts. An actor is several cache lines long.
    Account &account(const RefCounted &object) {
        return accounts_[reinterpret_cast<uintptr_t>(&object) / 64 % kAccounts];
    }

    void withdraw(const RefCounted &object) {
        Account &account = this->account(object);
        if (account.object == &object && account.credit > 0) [[likely]] {
            --account.credit;
        } else {
            borrow(account, object);
        }
    }

    void deposit(const RefCounted &object) {
        Account &account = this->account(object);
        if (account.object == &object && account.credit < kMaxCredit) [[likely]] {
            ++account.credit;
        } else {
            settle(account, object);
        }
    }

    void borrow(Account &account, const RefCounted &object);
    void settle(Account &account, const RefCounted &object);
    static void open(Account &account, const RefCounted &object, uint32_t credit);

    static constinit thread_local RefBank *current_ __attribute__((tls_model("initial-exec")));

    RefBank *const outer_;
    std::array<Account, kAccounts> accounts_;
};

// A reference to an object that many threads hold for a while. It is counted through the bank.
template <typename T> class BankedPtr {
  public:
    explicit BankedPtr(T *object) : object_(object) {
        if (object) {
            RefBank::retain(*object);
        }
    }
    ~BankedPtr() { reset(); }
    BankedPtr(const BankedPtr &) = delete;
    BankedPtr &operator=(const BankedPtr &) = delete;

    void reset() {
        if (T *object = std::exchange(object_, nullptr)) {
            RefBank::release(*object);
        }
    }

    T *get() const { return object_; }
    T *operator->() const { return object_; }
    T &operator*() const { return *object_; }
    explicit operator bool() const { return object_ != nullptr; }

  private:
    T *object_;
};

}  // namespace motet
