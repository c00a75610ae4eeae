package dev.motet;

import dev.motet.internal.ffi.Motet;
import java.lang.ref.Reference;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;

/** Sends the items of a publisher to the caller of a stream. It requests the next item when the engine has taken one. */
final class StreamWriter implements Flow.Subscriber<Object> {
    private static final int ITEMS_PER_TASK = 64; // Then others may use the thread.

    private final ActorRef self;
    private final ActorRef asker; // Null if the message is not an ask.
    private final Asks.Origin origin;
    private final Executor executor;
    private volatile Flow.Subscription subscription;
    private volatile boolean canceled;
    private int sent;

    // Under this.
    private boolean started;
    private boolean holdsItem;
    private Runnable end; // Waits behind the item that is held.

    StreamWriter(ActorRef self, ActorRef asker, byte[] trace, Executor executor) {
        this.self = self;
        this.asker = asker;
        this.origin = new Asks.Origin(trace, asker, false, null);
        this.executor = executor;
    }

    /** Called when the handler has returned. */
    void start() {
        if (asker == null) {
            cancel();
            return;
        }
        asker.whenCall(Motet.CALL_ENDED).whenComplete((none, failure) -> guarded(this::cancel));
        synchronized (this) {
            started = true;
            if (subscription == null) {
                return;
            }
        }
        later(this::request);
    }

    @Override
    public void onSubscribe(Flow.Subscription given) {
        boolean isFirst;
        boolean begins;
        synchronized (this) {
            isFirst = subscription == null;
            subscription = isFirst ? given : subscription;
            begins = started;
        }
        if (!isFirst || canceled) {
            given.cancel();
        } else if (begins) {
            later(this::request);
        }
    }

    @Override
    public void onNext(Object item) {
        guarded(() -> {
            synchronized (this) {
                if (holdsItem || !started) {
                    throw new IllegalStateException("the publisher has sent an item that was not requested");
                }
                holdsItem = true;
            }
            if (item instanceof Failure failure) {
                throw MotetException.of(failure.code(), failure.error());
            }
            send(self.system().types().outgoing(item));
        });
    }

    @Override
    public void onError(Throwable failure) {
        endWith(() -> fail(failure));
    }

    @Override
    public void onComplete() {
        endWith(() -> {
            Code code = asker == null ? Code.OK : Code.of(Motet.call_finish(asker.handle()));
            if (code == Code.NO_MEMORY) {
                fail(MotetException.of(code, "the end of a stream cannot be sent"));
            }
            Reference.reachabilityFence(this);
        });
    }

    private void endWith(Runnable last) {
        synchronized (this) {
            if (holdsItem) {
                end = last;
                return;
            }
        }
        last.run();
    }

    private void send(Types.Outgoing item) {
        Code code =
                Code.of(Motet.call_send(asker.handle(), self.handle(), item.type(), item.payload(), origin.trace()));
        if (code == Code.QUEUE_FULL) {
            asker.whenCall(Motet.CALL_WRITABLE).thenRun(() -> later(() -> send(item)));
        } else if (code == Code.OK) {
            proceed();
        } else if (asker.callStatus() == Code.OK) {
            throw MotetException.of(code, "an item of a stream cannot be sent: " + Motet.code_text(code.number()));
        } else {
            cancel();
        }
        Reference.reachabilityFence(this);
    }

    private void proceed() {
        Runnable last;
        boolean pauses;
        synchronized (this) {
            holdsItem = false;
            last = end;
            pauses = ++sent % ITEMS_PER_TASK == 0;
        }
        if (last != null) {
            last.run();
        } else if (pauses) {
            later(this::request);
        } else {
            request();
        }
    }

    private void request() {
        if (!canceled) {
            subscription.request(1);
        }
    }

    private void cancel() {
        canceled = true;
        if (subscription != null) {
            subscription.cancel();
        }
    }

    private void later(Runnable task) {
        guarded(() -> executor.execute(() -> guarded(() -> origin.run(self.system(), task))));
    }

    private void guarded(Runnable task) {
        try {
            task.run();
        } catch (Throwable thrown) {
            fail(thrown);
            if (!canceled) {
                guarded(this::cancel);
            }
        }
    }

    /** The failure of another call is not a fault of the publisher, so it passes on unchanged and is not logged. */
    private void fail(Throwable thrown) {
        Throwable cause = thrown instanceof CompletionException ? thrown.getCause() : thrown;
        if (cause instanceof MotetException inner && inner.endedCall) {
            self.failCall(asker, new Failure(Handler.codeOf(inner), inner.getMessage()), origin.trace());
            return;
        }
        Failure failure = new Failure(Handler.codeOf(thrown), Handler.describe(thrown));
        if (!Call.isEndOf(asker, thrown)) {
            self.system()
                    .actorLog()
                    .write(
                            System.Logger.Level.ERROR,
                            () -> "a stream of " + self + " failed: " + failure.error(),
                            thrown);
        }
        self.failCall(asker, failure, origin.trace());
    }
}
