import logging
import sys

import motet

logging.basicConfig(level=logging.INFO, format="%(message)s", stream=sys.stdout)

with motet.System({"system.name": "shop", "remote.enabled": False}):
    pass
