#include "core/local/actor/ask/stream.h"

namespace motet {

Result<Ptr<Stream>> Stream::open(ActorRef &target, TypeId type, Bytes payload, AskOptions options,
                                 const TraceContext &trace) {
    auto stream = Ptr<Stream>::adopt(new Stream(trace));
    options.on_item = [stream](Envelope *item) { stream->add(item); };
    Result<Ptr<Ask>> sent = Ask::send(target.system(), target, type, payload, options, trace,
                                      [stream](const Status &status, Envelope *) { stream->end(status); });
    if (!sent.ok()) {
        return std::move(sent.status());
    }
    stream->ask_ = std::move(sent.value());
    return stream;
}

Stream::~Stream() {
    while (Envelope *item = items_.pop_front()) {
        item->destroy();
    }
}

void Stream::give(Future &future, Envelope *item) {
    ask_->read(1);
    future.complete({}, item);
}

void Stream::add(Envelope *item) {
    std::unique_lock lock(mutex_);
    const Ptr<Future> reader = std::move(reader_);
    if (!reader && !end_) {
        items_.push_back(item);
        return;
    }
    lock.unlock();
    reader ? give(*reader, item) : item->destroy();
}

void Stream::end(const Status &status) {
    std::unique_lock lock(mutex_);
    end_ = status;
    const Ptr<Future> reader = std::move(reader_);
    lock.unlock();
    if (reader) {
        reader->complete(status, nullptr);
    }
}

Result<Ptr<Future>> Stream::next() {
    auto future = Ptr<Future>::adopt(new Future(ask_->system(), trace_, ask_->time_left()));
    future->ask_ = ask_;
    std::unique_lock lock(mutex_);
    if (reader_) {
        return Status(Code::INVALID_STATE, "the future of the previous item is not complete: read one item at a time");
    }
    if (Envelope *item = items_.pop_front()) {
        lock.unlock();
        give(*future, item);
    } else if (end_) {
        Status end = *end_;
        lock.unlock();
        future->complete(std::move(end), nullptr);
    } else {
        reader_ = future;
    }
    return future;
}

}  // namespace motet
