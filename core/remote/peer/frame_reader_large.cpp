// The part of FrameReader that reads large messages.
#include "core/remote/lane/shared_payload.h"
#include "core/remote/peer/frame_reader.h"
#include "core/remote/peer/remoting_node.h"

namespace motet {

wire::Problem FrameReader::read_large(Now now, Bytes body) {
    wire::Large large;
    if (const wire::Problem problem = wire::read_large(body, large)) {
        return problem;
    }
    at(wire::Lane::large).message_read();
    const wire::Envelope &read = large.envelope;
    const std::string path =
        read.selection.empty() ? std::string(read.target.text()) : "/" + std::string(read.selection);
    const std::string type_name(read.type.text());
    const Ref target = find_target(path);
    const Result<TypeId> type = learn_type(type_name, target, path);
    const Code size_admitted = large_.admits(large.size);
    const bool untrusted = type.ok() && rights_ == Rights::client && !node_.trust.admits(type.value(), path);
    const Code refused = size_admitted != Code::OK ? size_admitted : untrusted ? Code::UNTRUSTED : type.status().code();
    const Ref sender = read.has_sender ? find_sender(read.sender.text(), read.call) : Ref();
    const TraceContext trace = TraceContext::from_bytes(read.trace.data(), read.trace.size());
    const size_t size =
        refused == Code::OK && LargeReceiver::earns_memory(read.payload.size(), large.size) ? large.size : 0;
    LargeReceiver::Arrived message{Envelope::make_unfilled(type.ok() ? type.value() : 0, size, sender.get(), trace),
                                   path};
    if (message.envelope == nullptr) {
        node_.system.dead_letters().count(Code::NO_MEMORY, 1);
        return nullptr;
    }
    set_hops(*message.envelope, read.hops);
    if (size_admitted != Code::OK) {
        refuse_large(message, large.size, size_admitted, type.ok() ? target : Ref(), type_name.c_str());
        return nullptr;
    }
    if (refused != Code::OK) {
        node_.counters.untrusted.fetch_add(untrusted ? 1 : 0, std::memory_order_relaxed);
        node_.system.dead_letters().take(message.envelope, refused, node_.text + path, 0, type.status().message(),
                                         type_name.c_str());
        return nullptr;
    }
    if (target) {
        message.envelope->set_trace(node_.system.recorder().baggage().receive(trace, read.baggage));
    }
    make_space(read.payload.size());
    return large_.begin(now, large, std::move(message));
}

// target: none if the type of the message has no number.
void FrameReader::refuse_large(const LargeReceiver::Arrived &message, size_t size, Code cause, const Ref &target,
                               const char *type_name) {
    const LargeReceiver::Settings &settings = node_.peers.settings().large_in;
    node_.log.warn("refused large messages",
                   "a message of " + std::to_string(size) + " bytes from " + text_ + " to " + message.target +
                       " was dropped: at most " + std::to_string(settings.max_message) + " are taken, and " +
                       std::to_string(settings.max_announced) + " of all that are in flight from one node");
    const uint64_t limit = cause == Code::TOO_LARGE ? settings.max_message : 0;
    if (target) {
        node_.system.dead_letters().take(message.envelope, cause, *target, limit);
    } else {
        node_.system.dead_letters().take(message.envelope, cause, node_.text + message.target, limit, {}, type_name);
    }
}

wire::Problem FrameReader::read_piece(Now now, Bytes body) {
    wire::Piece piece;
    if (const wire::Problem problem = wire::read_piece(body, piece)) {
        return problem;
    }
    make_space(piece.bytes.size());
    return large_.add(now, piece);
}

bool FrameReader::take_offer(Now now, int process, const wire::Offer &offer) {
    const auto awaited = large_.awaited(offer.number);
    if (!awaited) {
        return false;
    }
    const auto [type, size] = *awaited;
    const char *name = node_.system.types().name(type);
    const bool shares = name != nullptr && can_share(type, name) && large_.has_space(size);
    Message *message = shares ? take_payload(process, offer, type, size) : nullptr;
    if (message == nullptr) {
        return false;
    }
    const bool complete = large_.complete(now, offer.number, *message);
    message->release();
    node_.counters.shared_in.fetch_add(complete ? 1 : 0, std::memory_order_relaxed);
    return complete;
}

void FrameReader::make_space(size_t size) {
    while (!large_.has_space(size) && node_.peers.drop_large_messages()) {
    }
}

void FrameReader::deliver_large(Now now) {
    const uint64_t ordinary = last_sequence(wire::Lane::ordinary);
    while (const std::optional<LargeReceiver::Arrived> message = large_.next(now, ordinary)) {
        if (message->is_lost) {
            node_.system.dead_letters().take(message->envelope, Code::NO_MEMORY, node_.text + message->target);
        } else {
            deliver(message->envelope, find_target(message->target), message->target, nullptr);
        }
    }
    node_.io_tasks.scan_by(large_.deadline());
}

void FrameReader::drop_incomplete() {
    for (const LargeReceiver::Arrived &message : large_.incomplete()) {
        node_.system.dead_letters().take(message.envelope, Code::TRANSPORT, node_.text + message.target);
    }
}

void FrameReader::drop_large(Code cause) {
    for (const LargeReceiver::Arrived &message : large_.take_all()) {
        node_.system.dead_letters().take(message.envelope, cause, node_.text + message.target);
    }
}

}  // namespace motet
