#include "core/durable/witnesses.h"

#include <algorithm>

namespace motet::durable {

static bool is_final(StoreMatch match) { return match == StoreMatch::same || match == StoreMatch::copy; }

StoreMatch Witnesses::compare(const UniqueAddress &member, const std::string &caller, std::function<void()> then) {
    const std::lock_guard lock(mutex_);
    Question &question = questions_.try_emplace(instance_of(member.uid), Question{member}).first->second;
    if (!is_final(question.match) && !is_closed_) {
        question.waiting[caller].swap(then);
        question.stage = std::max(question.stage, Question::Stage::wanted);
    }
    return question.match;
}

Witnesses::Work Witnesses::take_work(Nanos now) {
    using Stage = Question::Stage;
    Work work;
    const std::lock_guard lock(mutex_);
    for (auto &[instance, question] : questions_) {
        if (question.stage == Stage::wanted) {
            question.stage = Stage::asked;
            question.asked_at = now;
            work.to_ask.push_back(question.member);
        } else if (question.stage != Stage::idle && (is_final(question.match) || now - question.asked_at >= kSecond)) {
            question.stage = Stage::idle;
            for (auto &[caller, call] : std::exchange(question.waiting, {})) {
                work.to_call.push_back(std::move(call));
            }
        }
    }
    return work;
}

// A witness that was refused only repeats which store is in use. So it vouches for all but those on its own database.
void Witnesses::on_answer(const WitnessFields &answer, const std::string &own_store) {
    constexpr int kMissesOfCopy = 4;
    const std::lock_guard lock(mutex_);
    const auto found = questions_.find(answer.witness);
    if (found == questions_.end() || found->second.stage != Question::Stage::asked) {
        return;
    }
    Question &question = found->second;
    question.stage = Question::Stage::answered;
    question.match = answer.store != own_store || answer.is_found != answer.is_copy ? StoreMatch::same
                     : ++question.misses < kMissesOfCopy                            ? StoreMatch::doubtful
                                                                                    : StoreMatch::copy;
}

// A doubt counts too, because its witness may have ended before it was certain.
bool Witnesses::is_copy() const {
    const std::lock_guard lock(mutex_);
    const auto has = [](const auto &questions, StoreMatch match) {
        return std::ranges::any_of(questions, [match](const auto &each) { return each.second.match == match; });
    };
    return has(questions_, StoreMatch::copy) ||
           (has(questions_, StoreMatch::doubtful) && !has(questions_, StoreMatch::same));
}

void Witnesses::close() {
    decltype(questions_) questions;  // they are destroyed after the lock is released
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
    questions.swap(questions_);
}

}  // namespace motet::durable
