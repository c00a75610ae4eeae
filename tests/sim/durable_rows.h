// Rows and followers for the entities of durable_notes.h.
#pragma once

#include "core/call/follow.h"
#include "core/durable/step/rows_ref.h"
#include "core/local/actor/ask/stream.h"
#include "tests/sim/durable_notes.h"

namespace motet::durable_test {

struct Item {
    static constexpr std::string_view names[] = {"id", "value"};
    static constexpr size_t kRequired = 1;

    Field id;
    std::string value;

    auto fields(auto use) { return use(id, value); }
    std::string text() const {
        return (id.is(Field::Kind::text) ? std::string(id.bytes) : std::to_string(id.integer)) + "=" + value;
    }
};

inline ByteVector row_payload(const std::string &value) {
    return encode_value([&](BodyPacker &packer) { packer.pack_map(1).pack("value").pack(value); });
}

inline durable::RowsRef rows_of(Turn &turn, const char *collection) {
    return durable::RowsRef::of(turn.step(), collection).value();
}

inline void append_line(Turn &turn, const std::string &value) {
    EXPECT_TRUE(rows_of(turn, "lines").put(std::nullopt, note_type(), row_payload(value)).ok());
}

// Replies with the page of a reader, as "1=a 2=b", or with the name of its error.
inline void reply_with_page(Turn &turn, const Result<Ref> &reader) {
    struct Done final : Continuation {
        Code run(Context &context, const Future &future) override {
            const std::string text =
                future.status().ok()
                    ? joined(decode_field<std::vector<Item>>(future.reply()->payload(), "value").value(), " ",
                             std::mem_fn(&Item::text))
                    : code_name(future.status().code());
            return StepRef(*DurableActor::of(&context.self()))
                .reply(context.envelope()->sender(), note_type(), Note{"", text}.bytes(), {});
        }
    };
    std::unique_ptr<Continuation> done = std::make_unique<Done>();
    const Ptr<Future> page = Future::ask(*reader.value(), note_type(), {}, 3600 * kSecond, {}).value();
    EXPECT_EQ(turn.context.self().continuations().add(page, turn.context, done), Code::OK);
    turn.replies_later = true;
}

class Follow {
  public:
    Follow(System &system, const std::string &key, const FollowFields &what) {
        AskOptions options(kMaxDelay);
        options.window = 8;
        stream_ = Stream::open(*EntityRef::make(system, "notes", key).value(), types::follow, encode_fields(what),
                               options, {})
                      .value();
    }
    ~Follow() { stream_->cancel(); }

    // Returns the items that have arrived since the last call, and then the name of an error.
    std::string take() {
        std::string text;
        while (!has_ended_ && (next_ ? next_ : next_ = stream_->next().value())->done()) {
            const Ptr<Future> item = std::exchange(next_, nullptr);
            has_ended_ = !item->reply();
            const Bytes payload = has_ended_ ? Bytes() : item->reply()->payload();
            cursor = decode_field<std::string>(payload, "cursor").value_or(cursor);
            text += (has_ended_              ? code_name(item->status().code())
                     : decode<Item>(payload) ? decode<Item>(payload)->text()
                                             : "[" + decode<Note>(payload).value_or(Note()).text + "]") +
                    " ";
        }
        return text;
    }

    std::string cursor;  // of the last row that was taken

  private:
    Ptr<Stream> stream_;
    Ptr<Future> next_;
    bool has_ended_ = false;
};

}  // namespace motet::durable_test
