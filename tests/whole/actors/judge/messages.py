"""Each message is handled once and in order, or is a dead letter for a reason, unless a crash or a split covers it.

Terminated and the messages of timers are ordinary messages. They can be stashed, and a full stash costs only the
message.
"""

from collections import defaultdict

from plan import FOREVER

from actors.history import Run, Send, Watch
from actors.judge.facts import LOSSES, TICK, Actor, Facts, Findings


def is_remote(facts: Facts, send: Send) -> bool:
    target = facts.actors[send.to]
    is_far = target.is_remote_child or (target.is_pool and target.is_spread)
    return is_far or facts.history.lives[send.life] is not target.life


def jobs_run_once_and_in_order(facts: Facts) -> Findings:
    sends = {each.job: each for each in facts.history.sends}
    last: dict[tuple[object, str], Send] = {}  # by sender and receiver
    for run in facts.history.runs:
        if not run.job or run.how == "stashed":
            continue
        send, receiver = sends[run.job], facts.actor_of(run.instance)
        if run is not facts.runs[run.job][-1]:
            yield "a job arrives twice", facts.runs[run.job]
        if facts.actors[send.to] not in (receiver, receiver.is_routee and receiver.parent):
            yield "a job reaches another actor", (send, run)
        if facts.plan.jobs[run.job].way != "timer" and run.how == "handled":
            pair = facts.actor_of(send.instance) if send.instance else send.life, receiver.ref
            lag = facts.history.jitter * (facts.plan.jobs[run.job].way == "ask")  # the driver does not wait for it
            if pair in last and last[pair].at > send.at + lag and last[pair].to == send.to:
                yield "a job passes an earlier one", (last[pair], send)
            last[pair] = send


def each_job_is_accounted_for(facts: Facts) -> Findings:
    letters = {each.job: each for each in facts.history.dead_letters}
    for send in facts.history.sends:
        job, target, runs = facts.plan.jobs[send.job], facts.actors[send.to], facts.runs[send.job]
        how, letter = runs[-1].how if runs else "", letters.get(send.job)
        is_covered = target.life.how in ("crashed", "died", "timed out") and target.life.end > send.at
        is_covered |= is_remote(facts, send) and bool(facts.faults(send.at, FOREVER, "crash", "split"))
        if job.way == "timer" and letter and letter.cause == "UNREACHABLE":  # that of the request to start the timer
            is_covered |= bool(facts.faults(send.at, letter.at, "crash", "split"))
        noun = "a job for a pool" if target.pool else "the message of a timer" if job.way == "timer" else "a job"
        if how == "handled":
            if letter and not is_covered:
                yield f"{noun} is both handled and a dead letter", (send, letter)
            if facts.is_late(target, send.at, runs[-1].begin, "pause", "timer", is_remote=is_remote(facts, send)):
                if not (target.pool and facts.faults(send.at, runs[-1].begin, "outage")):
                    yield f"{noun} waits for nothing", (send, runs[-1])
        elif job.way == "ask" and send.code == "OK":
            yield "an ask has a reply without a run", send
        elif job.way == "timer" and not runs:
            continue  # see timers_belong_to_their_instance
        elif job.timeout and send.end > send.at + job.timeout - TICK:
            continue  # it was withdrawn
        elif letter or job.way == "ask" or send.code not in ("", "OK"):
            at = letter.at if letter else send.end if job.way == "ask" else send.at
            if how != "overflowed" and not may_be_lost(facts, send, at) and not finds_no_room(facts, send, at):
                yield f"{noun} is a dead letter without a cause", (send, letter, runs)
        elif not is_covered and not is_lost_in_a_close(facts, send):
            yield f"{noun} vanishes", (send, runs)


def finds_no_room(facts: Facts, send: Send, at: float) -> bool:
    """Returns whether it was refused while so many other jobs waited for its receiver as a mailbox holds."""
    others = (facts.runs[each.job] for each in facts.history.sends if each.to == send.to and each.at <= at)
    waiting = sum(bool(runs) and runs[0].begin > at for runs in others)
    return send.code == "MAILBOX_FULL" and 0 < facts.plan.options.mailbox_capacity <= waiting


def is_lost_in_a_close(facts: Facts, send: Send) -> bool:
    """Returns whether the job may have become a dead letter at the end of a close, where no subscriber sees it."""
    target, rest = facts.actors[send.to], facts.history.rest
    lives = facts.history.lives if is_remote(facts, send) else [target.life]
    return any(send.at < each.end and each.closing < rest and may_be_lost(facts, send, each.end) for each in lives)


def may_be_lost(facts: Facts, send: Send, at: float) -> bool:
    """Returns whether this job may have become a dead letter at this time."""
    target, sender, runs = facts.actors[send.to], facts.history.lives[send.life], facts.runs[send.job]
    is_ask = facts.plan.jobs[send.job].way == "ask"
    if sender.closing <= at and (sender not in (target.life, target.home) or is_ask):
        return True
    if is_remote(facts, send) and facts.faults(send.at, at, "crash", "split"):
        return True
    if sender not in (target.life, target.home) and facts.faults(send.at, at, "restart"):
        return True
    for cause in facts.causes(target):
        if cause.kind == "orderly" and cause.at <= at:
            # An orderly stop passes no message that was sent before it, unless they came by different ways.
            is_in_line = sender is cause.life and not target.is_remote_child
            if runs or cause.at < (send.at + facts.history.jitter if is_in_line else facts.latest_arrival(send.at)):
                return True
        elif cause.kind == "close" and not target.pool:
            if cause.at <= at and not is_drained(facts, send, cause.at):
                return True
        elif cause.at <= at and not (cause.kind == "close" and cause.at == target.life.closing and is_hosted(target)):
            return True
    return bool(target.pool) and pool_may_lose(facts, target, send.at, at, is_stashed=bool(runs))


def is_drained(facts: Facts, send: Send, closing: float) -> bool:
    """A close lets actors handle the messages that they have, also remote children, or it fails."""
    sender = facts.history.lives[send.life]
    life = next(each for each in facts.history.lives if each.closing == closing)
    is_waiting = sender is life and send.at + facts.history.jitter <= closing and not facts.runs[send.job]
    is_from_itself = send.instance and facts.actor_of(send.instance) is facts.actors[send.to]  # that fails no close
    return is_waiting and not is_from_itself and life.how == "closed"


def is_hosted(actor: Actor) -> bool:
    return bool(actor.pool and actor.pool.life is not actor.life)


def pool_may_lose(facts: Facts, target: Actor, sent: float, at: float, is_stashed: bool = False) -> bool:
    """Returns whether a pool may drop work that it, or an actor below it, has had in this time."""
    if facts.is_grace_over(target, at):
        return True
    if target.is_spread and facts.faults(sent, at, "crash", "split"):
        return True
    for life in facts.history.lives:
        if target.is_spread and life.closing <= at and sent <= life.end:  # no close waits for a stash or a pause
            if is_stashed or any(begin <= at and life.closing <= end for begin, end in facts.waits(target, "pause")):
                return True
    if not target.is_pool:
        return False
    has_named_nodes = target.role.pool and target.role.pool.place == "nodes"
    if has_named_nodes and facts.faults(sent, facts.latest_arrival(sent), "restart"):
        return True  # only a cluster tells a pool in advance that a node leaves
    routees = [each for each in target.children if facts.last_end([each]) + 1 >= sent]
    if any(cause.kind == "abrupt" and cause.at <= at for each in routees for cause in facts.causes(each)):
        return True
    return not any(each.instances[0].begin <= sent < each.life.closing for each in routees)


def timers_belong_to_their_instance(facts: Facts) -> Findings:
    for run in facts.runs[0]:
        if not run.notice:
            yield "a periodic timer outlives its instance", run
    for send in facts.history.sends:
        job, runs = facts.plan.jobs[send.job], facts.runs[send.job]
        if job.way != "timer":
            continue
        actor, instance = facts.actor_of(send.instance), facts.instances[send.instance]
        if not runs:
            end = min(instance.ending, actor.life.end)
            causes = [each for each in facts.causes(actor) if each.at <= end]
            if facts.is_late(actor, send.at + job.delay, end, "pause"):
                yield "a timer does not fire", send
            elif actor.pool and instance.hook == "post_stop" and not causes:
                if not pool_may_lose(facts, actor, send.at, end):
                    yield "a routee is retired before its timer has fired", (send, instance)
        elif runs[0].instance != send.instance:
            yield "a timer outlives its instance", (send, runs[0])
        elif runs[0].begin < send.at + job.delay - TICK:
            yield "a timer fires early", (send, runs[0])
        elif runs[-1].how == "handled":
            last = facts.instances[runs[-1].instance]
            if len(runs) > 1:
                facts.seen.add("a timer's message is stashed" + " across a restart" * (last is not instance))
            if job.fails and last.hook == "pre_restart" and last.blamed not in ("whole.Do", ""):
                if not any(each.instance == last.id and each.where == "notice" for each in facts.history.failures):
                    yield "PreRestart does not name the message of a timer", last


def a_stash_is_full_only_at_its_capacity(facts: Facts) -> Findings:
    stashes: dict[int, int] = defaultdict(int)  # by instance. One that handles a message has emptied its stash
    for run in facts.history.runs:
        is_full = stashes[run.instance] >= facts.actor_of(run.instance).role.stash_capacity
        if run.how == "overflowed" and run.notice:
            yield "Terminated cannot be stashed", run
        elif run.how == "overflowed" and not is_full:
            yield "a stash overflows before it is full", run
        elif run.how == "stashed" and is_full and not run.notice:
            yield "a stash takes more jobs than its capacity", run
        elif is_full and run.how != "handled":
            facts.seen.add("a full stash takes Terminated" if run.notice else "a full stash refuses a job")
        stashes[run.instance] = 0 if run.how == "handled" else stashes[run.instance] + (run.how == "stashed")


def was_sound(facts: Facts, watch: Watch, watcher: Actor, target: Actor) -> bool:
    """Returns whether this is a watch on the node of the target's parent, which has begun before any fault."""
    return watcher.life is target.home and not facts.faults(facts.spawned_at.get(target, 0), watch.at + 1, *LOSSES)


def a_watch_yields_one_terminated(facts: Facts) -> Findings:
    history = facts.history
    records: list[tuple[float, Watch | Run]] = [(each.at, each) for each in history.watches]
    records += [(each.begin, each) for each in history.runs if each.notice]
    watches: dict[tuple[Actor, Actor], Watch] = {}

    def has_ended(watch: Watch, at: float) -> bool:
        """A restart ends the watches of the instance's own descendants."""
        instance = facts.instances[watch.instance]
        return facts.actors[watch.target].is_below(instance) and instance.hook == "pre_restart" and instance.ending < at

    for at, record in sorted(records, key=lambda each: each[0]):
        watcher = facts.actor_of(record.instance)
        if not (target := facts.actors.get(record.target if isinstance(record, Watch) else record.notice)):
            yield "Terminated names an unknown reference", record
            continue
        if isinstance(record, Watch):
            watches[watcher, target] = record
            if not record.is_on:
                del watches[watcher, target]
            continue
        watch, nodes = watches.get((watcher, target)), {watcher.life.node, *facts.nodes_of(target)}
        # A third node, and a watcher that comes later, learn only that the reference to a remote child has ended.
        has_ended_here = watch and facts.is_cut_off(target) and not was_sound(facts, watch, watcher, target)
        if not watch:
            yield "Terminated arrives without a watch", record
        elif has_ended(watch, at):
            yield "a new instance gets Terminated for a child of the old one", record
        elif record.is_lost:
            if at < history.rest and not (len(nodes) > 1 and facts.faults(watch.at, at, *LOSSES, nodes=nodes)):
                yield "Terminated reports a lost contact without a fault", record
        elif not facts.is_gone(target) and at < history.rest or at < facts.last_end([target]) and not has_ended_here:
            yield "Terminated arrives for an actor that runs, and does not say that only contact was lost", record
        elif watch.instance != record.instance:
            facts.seen.add("a watch survives a restart")
        if record.how == "stashed":
            facts.seen.add("Terminated is stashed")
        else:
            watches.pop((watcher, target), None)
    for (watcher, target), watch in watches.items():
        if has_ended(watch, FOREVER):
            facts.seen.add("a restart ends the watch of a child")
        elif facts.is_gone(target) and not facts.is_gone(watcher) and not history.is_restless:
            yield "Terminated never arrives", watch


CHECKS = [
    jobs_run_once_and_in_order,
    each_job_is_accounted_for,
    timers_belong_to_their_instance,
    a_stash_is_full_only_at_its_capacity,
    a_watch_yields_one_terminated,
]
