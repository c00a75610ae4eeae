import asyncio
import contextlib
import sqlite3
import tempfile
from datetime import datetime
from zoneinfo import ZoneInfo

import motet
from motet.testkit import TestKit

BERLIN = ZoneInfo("Europe/Berlin")


class Subscription(motet.Entity, name="subscriptions"):
    bills: motet.RowList[datetime]

    async def begin(self) -> None:
        self.context.remind("bill", self.bill(), cron="0 9 1 * *", zone=BERLIN)

    async def bill(self) -> None:
        self.bills.append(self.context.now)


async def a_year_passes():
    async with motet.System({"cluster.url": "sqlite:test.db", "log.level": "warning"}) as system:
        system.host(Subscription)
        await system.entity(Subscription, "ada").begin()
        await asyncio.sleep(365 * 86400)


with tempfile.TemporaryDirectory() as folder:
    file = f"{folder}/test.db"
    TestKit(start=datetime(2030, 1, 1, tzinfo=BERLIN), file=file).run(a_year_passes())
    with contextlib.closing(sqlite3.connect(file)) as database:
        query = """SELECT strftime('%H:%M', value->>'$'), count(*)
                   FROM rows_subscriptions_bills GROUP BY 1"""
        for time, count in database.execute(query):
            print(f"{count} bills at {time} UTC")
