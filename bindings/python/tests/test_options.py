"""The typed options of actors: the properties that they set, and what the engine rejects."""

import asyncio
from datetime import timedelta

import pytest
from conftest import with_options

import motet
from motet import Directive
from motet.testkit import TestKit

SETTINGS = {"log.level": "off", "cluster.seed-nodes": "motet.tcp://motet@10.0.0.1:2551"}


@motet.message("test.options.Payment")
class Payment:
    customer: str
    amount: int


class Account(motet.Actor):
    def __init__(self):
        self.balance = 0

    def receive(self, context, payment):
        self.balance += payment.amount
        context.reply(Payment(payment.customer, self.balance))


def simulate(story):
    async def main():
        async with motet.System(SETTINGS) as system:
            await system.cluster.wait_up(60)
            await story(system)

    TestKit(1).run(main())


def test_each_customer_has_an_entity_until_it_is_idle():
    async def story(system):
        system.host("accounts", motet.entities(Account, partitions=1000), passivate_after=60, preferred=range(1000))

        async def pay(customer):
            return (await system.entity("accounts", customer).ask(Payment(customer, 1), timeout=60)).amount

        assert [await pay(customer) for customer in ("Ada", "Bob", "Ada")] == [1, 1, 2]
        await asyncio.sleep(200)
        assert await pay("Ada") == 1

    simulate(story)


def test_a_full_mailbox_drops_the_oldest_message():
    async def story(system):
        amounts = []
        props = motet.Props(lambda context, payment: amounts.append(payment.amount))
        actor = system.spawn(props.with_mailbox(capacity=2, overflow=motet.Overflow.DROP_OLDEST))
        for amount in range(5):
            actor.tell(Payment("Ada", amount))
        await asyncio.sleep(1)
        assert amounts == [3, 4]

    simulate(story)


def test_options_set_only_their_properties():
    plain = motet.Props(Account)
    props = (
        plain.supervised(on={motet.Code.TIMEOUT: Directive.RESUME}, max_retries=0, within=1.5)
        .supervised(strategy=motet.SupervisionStrategy.ALL_FOR_ONE)
        .with_backoff(timedelta(microseconds=250), random=0.25)
    )
    assert props.settings == {
        "supervision.on.TIMEOUT": "resume",
        "supervision.max-retries": "0",
        "supervision.within": "1500000000ns",
        "supervision.strategy": "all-for-one",
        "supervision.backoff.min": "250us",
        "supervision.backoff.random": "0.25",
    }
    assert plain.settings == {}


class Ledger(motet.Entity, retired=["fax"], remember_ids=60, partitions=64): ...


class Books(Ledger, name="books", version=2):
    async def close(self) -> None: ...


def test_a_derived_class_inherits_the_options_and_can_override_them():
    class Next(Books, retired=[], version=3): ...

    inherited = {"class": "books", "durable": "on", "durable.remember-ids": "60000000000ns"}
    assert motet.Props(Books).settings == inherited | {"durable.retired": "fax", "durable.version": "2"}
    assert motet.Props(Next).settings == inherited | {"durable.version": "3"}


def test_a_class_of_tasks_declares_what_it_has_removed():
    class Mailer(motet.Tasks, name="mailers", retired=["fax()"]): ...

    class Smtp(Mailer): ...

    assert motet.Props(Smtp).settings == {"class": "mailers", "tasks.retired": "fax()"}


def test_the_options_of_hosts_are_not_in_the_way_of_a_singleton():
    async def story(system):
        await system.spawn(motet.singleton(Books), "own").close()

    simulate(story)


def test_a_singleton_has_the_role_of_its_class_unless_it_names_one():
    started = []

    class Usher(motet.Entity, name="ushers", role="door", durable=False):
        def pre_start(self):
            started.append(self.context.actor.parent.name)

    async def main():
        async with motet.System(SETTINGS | {"cluster.roles": "hall"}) as system:
            system.spawn(motet.singleton(Usher), "door")
            system.spawn(motet.singleton(Usher).with_setting("singleton", "Yes"), "typed")
            system.spawn(motet.singleton(Usher, role="hall"), "hall")
            await asyncio.sleep(60)

    TestKit(1).run(main())
    assert started == ["hall"]


def test_what_all_hosts_share_has_no_second_place():
    async def story(system):
        with pytest.raises(TypeError, match="'partitions': declare what all hosts share with the class"):
            system.host(Books, partitions=8)
        with pytest.raises(TypeError, match="Books is a class with methods: declare the options with the class"):
            motet.entities(motet.Props(Books), partitions=8)
        with pytest.raises(TypeError, match="'weight': the options of one node belong to System.host"):
            with_options(Books, weight=200)

    simulate(story)


def test_a_text_is_not_taken_for_a_list():
    with pytest.raises(TypeError, match="list"):
        with_options(Books, followed="lines")
    with pytest.raises(TypeError, match="list"):
        motet.partitions(Account, 5, family="/user/accounts")


@pytest.mark.parametrize(
    "props, text",
    [
        (motet.partitions(Account, 0), "from 1 to 10000"),
        (motet.Props(Account).with_setting("entities.passivate-after", "60s"), "set entities"),
        (motet.Props(Account).with_setting("partitions.key", "customer"), "set partitions,"),
        (motet.Props(Account).with_backoff(0, max=30), "set supervision.backoff.min"),
        (motet.Props(Account).supervised(within=float("inf")), "a duration"),
        (motet.Props(Account).with_setting("dispatcher", "blocking"), "dispatcher has no effect"),
        (motet.Props(Account).supervised(directive=Directive.STOP, max_retries=3), "no effect with the directive stop"),
    ],
)
def test_a_wrong_option_fails_the_spawn(props, text):
    async def story(system):
        with pytest.raises(motet.Error, match=text) as refused:
            system.spawn(props)
        assert refused.value.code == motet.Code.BAD_VALUE

    simulate(story)


def test_properties_take_the_values_of_settings():
    async def story(system):
        props = motet.Props(Account).with_setting("supervision.within", timedelta(seconds=5))
        system.spawn(props.with_setting("singleton", True), "one")
        system.spawn(props.with_setting("partitions", 10).with_setting("partitions.preferred", [1, 2]), "many")

    simulate(story)
