// KnownIds has hashes of all idempotency keys that the running actors of one partition have got. A post whose hash is
// missing is new, so its handler can begin without a question to the store. That holds while the claim does, because
// only the owner of a partition adds its ids.
//
// The ids that are already stored come in pages: a small one with the load, and a further one with each question. So no
// call waits for a long list, and a key that is used only once does not pay for it.
// Knows: hashes. Must never know: receipts, the store.
#pragma once

#include <unordered_map>

#include "core/store/store.h"

namespace motet::durable {

class KnownIds {
  public:
    // total: counts the hashes of all partitions of the node.
    explicit KnownIds(int64_t &total) : total_(total) {}
    KnownIds(const KnownIds &) = delete;
    ~KnownIds() { clear(); }

    // Begins to note the ids of a key, unless it does, and returns whether it has begun.
    bool follow(const std::string &key) { return keys_.try_emplace(key).second; }

    // Returns the id after which the next page of a key begins; nullptr if it needs none.
    const std::string *next_page(const std::string &key) const;

    // It has no effect unless the key needs a page. absent: an id that the store has not had. If the node has too
    // many, each post of the key needs a question.
    void add_page(const std::string &key, const store::ListedIds &page, std::string_view absent = {});

    // Notes an id. Returns true if the key has certainly not had it before.
    bool add(const std::string &key, const std::string &once);

    void forget(const std::string &key);
    void clear();

  private:
    struct OfKey {
        enum class Stage : uint8_t { lacks_stored, complete, too_many } stage = Stage::lacks_stored;
        std::vector<uint32_t> hashes;  // in two sorted parts, the first of which has the full runs
        std::string listed = {};       // the last id of the pages so far
        std::string absent = {};
    };

    bool insert(OfKey &ids, uint32_t hash);
    void give_up(OfKey &ids);

    int64_t &total_;
    std::unordered_map<std::string, OfKey> keys_;
};

}  // namespace motet::durable
