// ModelViews numbers what a node of the model can know, and remembers what the engine makes of it.
#pragma once

#include <array>
#include <deque>
#include <unordered_map>

#include "tests/sim/model.h"

namespace motet {

using ViewId = uint32_t;  // 0: no node has started at the address
using Uids = uint32_t;    // a bit for each uid

constexpr uint64_t kModelUids = model_uid(0, 4);  // at most four instances at each address

constexpr uint32_t address_of_uid(uint64_t uid) { return static_cast<uint32_t>((uid - 1) % 5); }
constexpr bool has(Uids uids, uint64_t uid) { return (uids >> uid & 1) != 0; }

struct ModelView {
    uint8_t self = 0;
    uint8_t settled = 0;                          // see State
    bool closed = false;                          // it does nothing more, but its last packets may still arrive
    Uids departed = 0;                            // see View
    std::array<uint16_t, kModelUids> versions{};  // by uid, also of the removed; 0: it is not known

    // Derived.
    Uids known = 0;
    Uids living = 0;  // not gone
    Uids full = 0;
    Uids dead = 0;
    Uids removed = 0;

    bool runs() const { return !closed && has(living, self); }
    friend bool operator==(const ModelView &, const ModelView &) = default;
};

class ModelViews {
  public:
    explicit ModelViews(const ModelBounds &bounds);

    const ModelView &operator[](ViewId id) const { return *views_[id]; }
    const Member &own(const ModelView &view) const { return *versions_[view.versions[view.self]]; }
    std::vector<Member> members(const ModelView &view) const;

    // Each returns the number of a view, after its node has reacted to it.
    ViewId add(ModelView view);
    ViewId founded(uint64_t self, Uids members);
    ViewId merged(ViewId id, ViewId from);
    ViewId settled(ViewId id);  // all members have seen it
    ViewId with_successors(ViewId id);
    ViewId led(ViewId id, Uids seen, bool had_quorum);  // unchanged if the node is not the leader, or may not act
    ViewId decided(ViewId id, Uids missing);            // unchanged if the node loses
    ViewId marked(ViewId id, uint64_t uid, MemberStatus status, bool dead = false, bool vote_ended = false);

    bool is_quorum(ViewId id, Uids side);

  private:
    struct Hash {
        size_t operator()(const ModelView &view) const;
    };

    uint16_t number_of(Member member);
    void apply(ModelView &view, uint64_t uid, uint16_t version);
    void apply(ModelView &view, const Member &member) { apply(view, member.uid(), number_of(member)); }
    void react(ModelView &view);
    State state_of(const ModelView &view, Uids seen = 0) const;
    template <typename Compute> uint32_t remembered(uint64_t question, ViewId id, uint32_t argument, Compute compute);

    DowningSettings settings_;
    Weakness weakness_;
    std::shared_ptr<MemberVersions> shared_ = std::make_shared<MemberVersions>();
    std::vector<MemberRef> versions_{nullptr};
    std::unordered_map<uint64_t, uint16_t> numbers_;  // of versions_
    std::unordered_map<uint32_t, uint16_t> merges_;   // of two of them
    std::vector<MemberRef> tombstones_;               // by their age
    std::unordered_map<ModelView, ViewId, Hash> ids_;
    std::vector<const ModelView *> views_;
    std::unordered_map<uint64_t, uint32_t> answers_;
};

}  // namespace motet
