from pathlib import Path

import motet


@motet.message("shop.Order")
class Order:
    account_id: str
    count: motet.Int32 = 1  # new in this release


with motet.System({"remote.enabled": False, "log.level": "error"}) as system:
    Path("new.json").write_text(system.schemas())
    print("wrote new.json")
