#pragma once

#include <motet/motet.hpp>

#include <string>
#include <unistd.h>

MOTET_REFUSAL(NoFunds);

struct Receipt {
    std::int64_t balance = 0;
    std::string served_by;
    MOTET_FIELDS(balance, served_by)
};

struct Account : motet::Entity {
    std::int64_t balance = 0;
    MOTET_FIELDS(balance)

    Receipt deposit(std::int64_t amount) {
        balance += amount;
        return receipt();
    }

    Receipt withdraw(std::int64_t amount) {
        if (amount > balance) {
            throw NoFunds("only " + std::to_string(balance) + " left");
        }
        balance -= amount;
        return receipt();
    }

    MOTET_METHODS(Account, "accounts", (deposit, amount), (withdraw, amount))

  private:
    Receipt receipt() const { return {balance, "C++, process " + std::to_string(getpid())}; }
};
