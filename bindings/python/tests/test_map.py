"""Replicated maps: put, get, remove and subscribe with typed values."""

import pytest
from conftest import run_local

import motet
from motet.testkit import Probe


@motet.message("test.Price")
class Price:
    amount: int


def test_what_is_put_is_there():
    async def main(system):
        shop = system.spawn(motet.replicated_map(), "shop")
        bread = motet.map.Entry("price/bread", Price(3))
        assert await shop.ask(motet.map.PutEntry("price/bread", Price(3))) == bread
        assert await shop.ask(motet.map.GetEntry("price/bread")) == bread
        await shop.ask(motet.map.PutEntry("price/apples", Price(2)))
        assert await shop.ask(motet.map.GetEntries("price/")) == motet.map.Entries((motet.map.Entry("price/apples", Price(2)), bread))
        assert await shop.ask(motet.map.GetEntries("hours")) == motet.map.Entries()
        assert await shop.ask(motet.map.PutEntry("price/bread", None)) == motet.map.Entry("price/bread")
        assert await shop.ask(motet.map.GetEntry("price/bread")) == motet.map.Entry("price/bread", None)
        with pytest.raises(motet.Error, match="is not 1 to 1024"):
            await shop.ask(motet.map.PutEntry("", Price(3)))

    run_local(main)


def test_subscribers_are_told():
    async def main(system):
        shop = system.spawn(motet.replicated_map(), "shop")
        shop.tell(motet.map.PutEntry("price/bread", Price(3)))
        shop.tell(motet.map.PutEntry("hours", motet.Message("test.Unknown", "9-17")))
        reader = Probe(system)
        reader.tell(shop, motet.map.SubscribeEntries("price/"))
        await reader.expect(motet.map.Entry("price/bread", Price(3)))
        assert reader.sender == shop
        shop.tell(motet.map.PutEntry("price/bread", Price(4)))
        await reader.expect(motet.map.Entry("price/bread", Price(4)))
        assert (await shop.ask(motet.map.GetEntry("hours"))).value == motet.Message("test.Unknown", "9-17")

    run_local(main)


def test_data_that_merges():
    async def main(system):
        shop = system.spawn(motet.replicated_map(), "shop")
        reader = Probe(system)
        reader.tell(shop, motet.map.SubscribeData("cart/sum"))
        await reader.expect(motet.map.MergedData("cart/sum"))
        for change in (
            motet.map.AddToCounter("cart/sum", -3, "majority"),
            motet.map.AddToSet("cart/items", "tea"),
            motet.map.AddToSet("cart/items", "milk"),
            motet.map.RemoveFromSet("cart/items", "tea"),
            motet.map.SetFlag("cart/paid", True),
            motet.map.SetRegister("cart/note", "ring twice"),
        ):
            assert await shop.ask(change) == motet.map.DataUpdated(change.key)
        await reader.expect(motet.map.MergedData("cart/sum", {"cart/sum": -3}))
        cart = motet.map.MergedData("cart", {"cart/sum": -3}, {"cart/items": ("milk",)}, ("cart/paid",), {"cart/note": "ring twice"})
        assert await shop.ask(motet.map.GetData("cart", "all")) == cart
        await shop.ask(motet.map.RemoveData("cart"))
        await reader.expect(motet.map.MergedData("cart/sum"))
        with pytest.raises(motet.Error, match="accepted are local, majority and all"):
            await shop.ask(motet.map.GetData("cart", "most"))

    run_local(main)
