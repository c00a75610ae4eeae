"""An ask ends. One that has failed before it was sent is withdrawn, and one that went nowhere is retriable."""

from actors.history import Send
from actors.judge.facts import PATIENCE, Facts, Findings
from actors.stage import MISSING_ROLE


def has_never_left(facts: Facts, send: Send) -> bool:
    """Returns whether it has failed in a split that has prevented any connection of its node so far."""
    history, target, life = facts.history, facts.actors[send.to], facts.history.lives[send.life]
    if facts.plan.cluster or life is target.life or life is target.home or target.is_pool:
        return False
    splits = (each for each in history.faults if each.kind == "split" and each.node in (life.node, target.home.node))
    first_use = min(each.at for each in [*history.spawns, *history.sends])
    return any(
        each.begin < first_use + 0.001 and send.end < each.end and is_local(facts, each.begin) for each in splits
    )


def is_local(facts: Facts, at: float) -> bool:
    """Returns whether no spawn has needed another node until this time."""
    roles = [facts.plan.roles[each.role] for each in facts.history.spawns if each.at < at]
    return not any(each.node >= 0 or (each.pool and each.pool.place) for each in roles)


def a_failed_ask_is_withdrawn(facts: Facts) -> Findings:
    has_run = {each.job for history in (facts.history, facts.singletons) for each in history.runs}
    for send in [*facts.history.sends, *facts.singletons.sends]:
        if send.is_retriable and send.job in has_run:
            yield "a handler begins an ask that has failed as retriable", send
    for send in facts.history.sends:
        if send.error and has_never_left(facts, send):
            if send.job in has_run:
                yield "a handler begins an ask that had failed before it was sent", send
            facts.seen.add("an ask fails before it is sent")


def each_ask_ends(facts: Facts) -> Findings:
    history = facts.history
    frozen = sum(each.end - each.begin for each in history.faults if each.kind == "freeze")
    for send in [*history.sends, *facts.singletons.sends]:
        job, end = facts.plan.jobs[send.job], min(send.end, history.lives[send.life].end)
        if job.way == "ask" and not history.is_restless:
            if end > history.rest:
                yield "an ask is left open", send
            elif job.timeout and end > send.at + job.timeout + frozen + PATIENCE:
                yield "an ask outlasts its timeout", send


def an_ask_without_a_routee_says_so(facts: Facts) -> Findings:
    for send in facts.history.sends:
        pool = facts.actors[send.to]
        if send.error and pool.role.pool and pool.role.pool.place == "nowhere" and not facts.may_stop(pool, send.end):
            if facts.history.lives[send.life] is not pool.life:
                continue
            if not send.is_retriable:
                yield "an ask that has found no routee is not retriable", send
            elif MISSING_ROLE not in send.error and not facts.faults(send.at, send.end, "restart", "crash", "split"):
                yield "the error of a pool does not name the role that no member has", send
            facts.seen.add("an ask finds no routee")


CHECKS = [a_failed_ask_is_withdrawn, each_ask_ends, an_ask_without_a_routee_says_so]
