#include "core/features/worker/worker_problems.h"

#include "core/base/config/value.h"

namespace motet {

constexpr size_t kWordsOfProblem = 6;

Channel::Packet pack_problems(const std::vector<Problem> &problems) {
    constexpr size_t kLongestWord = 4096;
    Channel::Packet packet = {"problems"};
    for (const Problem &each : problems) {
        if (traits_of(each.kind).is_from_workers && packet.size() / kWordsOfProblem < kMaxProblemsOfGroup) {
            for (const auto &word : {std::string(traits_of(each.kind).name), each.text, std::to_string(each.age),
                                     each.type, each.trace, each.stack}) {
                packet.push_back(word.substr(0, kLongestWord));
            }
        }
    }
    return packet;
}

std::vector<Problem> unpack_problems(const Channel::Packet &packet, const ActorId &proxy) {
    std::vector<Problem> problems;
    for (size_t at = 1; at + kWordsOfProblem <= packet.size(); at += kWordsOfProblem) {
        const std::string *words = &packet[at];
        if (const ProblemKind kind = problem_kind_named(words[0]); traits_of(kind).is_from_workers) {
            problems.push_back({kind, "in the worker process of " + proxy.text() + ", " + words[1], proxy,
                                parse_integer(words[2]).value_or(0), words[3], words[4], words[5]});
        }
    }
    return problems;
}

}  // namespace motet
