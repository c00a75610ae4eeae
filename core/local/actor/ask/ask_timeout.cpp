// The part of Ask that ends it by a timeout, and finds out before where its message is.
#include <algorithm>

#include "core/local/actor/ask/ask.h"
#include "core/local/actor/ask/wait_graph.h"

namespace motet {

namespace {

struct Expiry {
    Nanos at;
    Nanos inquire_at;  // other nodes are then asked where the message is
};

// reader: of a stream, or nullptr.
Expiry expiry_of(Nanos start, Nanos deadline, const auto *reader, Nanos now) {
    constexpr Nanos kTimeForReports = 500 * kMillisecond;
    if (reader && reader->silence > 0) {
        if (const Nanos since = reader->window.is_empty() ? reader->active_at : now;
            reader->silence < deadline - since) {
            start = since;
            deadline = since + reader->silence;
        }
    }
    return {deadline, deadline - std::clamp<Nanos>((deadline - start) / 4, 0, kTimeForReports)};
}

}  // namespace

// A stream also repeats its credit, which can be lost.
void Ask::set_timer(Nanos now) {
    const Expiry next = expiry_of(start(), deadline(), reader_.get(), now);
    const Nanos due = now < next.inquire_at ? next.inquire_at : next.at;
    const auto work = [](RefCounted &object, int64_t, uint64_t) { static_cast<Ask &>(object).on_timer(); };
    system_->timers().schedule_at(timer_, reader_ ? std::min(due, now + kSecond) : due, {work, Ptr<RefCounted>(this)});
}

void Ask::on_timer() {
    const Nanos now = system_->clock().mono();
    std::unique_lock lock(mutex_);
    if (!done_) {
        return;
    }
    const Expiry next = expiry_of(start(), deadline(), reader_.get(), now);
    if (now >= deadline()) {
        lock.unlock();
        close(Code::TIMEOUT,
              time_out(inherits_deadline_ ? "no answer before the deadline that it has inherited, after"
                       : is_stream()      ? "the stream has not ended within"
                                          : "no answer within",
                       deadline() - start()),
              nullptr);
        return;
    }
    if (now >= next.at) {
        const Nanos silence = reader_->silence;
        lock.unlock();
        close(Code::TIMEOUT, time_out("no item of the stream for", silence), nullptr);
        return;
    }
    set_timer(now);
    const Credit credit = reader_ ? reader_->window.granted() : Credit();
    lock.unlock();
    if (is_stream()) {
        send_credit(credit);
    }
    if (now >= next.inquire_at) {
        (void)if_memory_allows([&] {
            for (const Holder &holder : holders()) {
                report_place(*holder.node, {});  // an earlier report on a stream is out of date
                holder.node->send_place({incarnation_, {}});
            }
        });
    }
}

Status Ask::time_out(std::string_view what, Nanos time) {
    std::string text;
    (void)if_memory_allows([&] {
        const char *name = system_->types().name(type_);
        const std::string message = name ? name : "unknown";
        const std::string duration = std::to_string(time / kMillisecond) + " ms";
        if (kind_ == Kind::wait) {
            text = "the deadline of the call has passed";
        } else if (const std::string target = target_->path(); kind_ == Kind::stop) {
            text = target + " had not stopped " + duration + " after it was sent " + message;
        } else {
            text = "ask of " + message + " to " + target + ": " + std::string(what) + " " + duration;
            text += WaitGraph::of(*system_).explain(*this, target);
        }
    });
    return Status(Code::TIMEOUT, std::move(text));
}

std::vector<Ask::Holder> Ask::holders() const {
    constexpr size_t kMax = 4;  // a broadcast can have many more
    std::vector<Holder> nodes;
    const std::lock_guard lock(mutex_);
    for (auto sent = sent_.rbegin(); sent != sent_.rend() && nodes.size() < kMax; ++sent) {
        if (std::ranges::none_of(nodes, [&](const Holder &each) { return each.node.get() == sent->node.get(); })) {
            nodes.insert(nodes.begin(), {sent->node, sent->place});
        }
    }
    return nodes;
}

void Ask::report_place(const AskHolder &node, std::string_view place) {
    const std::lock_guard lock(mutex_);
    const auto is_its = [&](const Sent &sent) { return sent.node.get() == &node; };
    if (const auto last = std::find_if(sent_.rbegin(), sent_.rend(), is_its); last != sent_.rend()) {
        last->place = place;
    }
}

}  // namespace motet
