"""After a development server has reloaded a program, no key runs the old code."""

import os
import signal
import socket
import subprocess
import sys
import time
import urllib.request

import pytest
from conftest import PATIENCE

SHOP = """
import motet

RELEASE = "old"


class Cart(motet.Entity, name="carts"):
    async def release(self) -> str:
        return RELEASE


system = motet.System({"cluster.url": "sqlite:shop.db", "log.level": "warning"})
system.host(Cart)


def releases():
    found = {system.run(motet.call(system.entity(Cart, key).release(), timeout=30)) for key in range(40)}
    return f"{RELEASE}: {' '.join(sorted(found))}"
"""

DJANGO = """
import os, sys
import django.core.management, django.http, django.urls
import shop

DEBUG, SECRET_KEY, ROOT_URLCONF = True, "test", "__main__"
urlpatterns = [django.urls.path("", lambda request: django.http.HttpResponse(shop.releases()))]
os.environ["DJANGO_SETTINGS_MODULE"] = "__main__"
django.core.management.execute_from_command_line(["main.py", "runserver", sys.argv[1]])
"""

FLASK = """
import sys
import shop
import flask

app = flask.Flask("shop")
app.get("/")(shop.releases)
app.run(port=int(sys.argv[1]), debug=True)
"""

# As `fastapi dev` does it, which imports the application to find it.
UVICORN = """
import sys
import fastapi.responses, uvicorn

def make():
    import shop

    app = fastapi.FastAPI()
    app.get("/", response_class=fastapi.responses.PlainTextResponse)(shop.releases)
    return app

if __name__ == "__main__":
    make()
    uvicorn.run("main:make", factory=True, port=int(sys.argv[1]), reload=True)
"""


@pytest.mark.parametrize("main", [DJANGO, FLASK, UVICORN], ids=["django", "flask", "uvicorn"])
def test_no_key_runs_the_old_code_after_a_reload(main, tmp_path):
    def answer_of(release):
        """Also saves the file again and again, because a reloader misses a change that comes before its first look."""
        deadline = time.monotonic() + 2 * PATIENCE
        while True:
            try:
                with urllib.request.urlopen(f"http://127.0.0.1:{port}/", timeout=PATIENCE) as response:
                    answer = response.read().decode()
            except OSError as error:
                answer = str(error)
            if answer.startswith(release):
                return answer
            if answer.startswith("old"):
                (tmp_path / "next").write_text(SHOP.replace('"old"', '"new"'))
                (tmp_path / "next").replace(tmp_path / "shop.py")
            assert server.poll() is None and time.monotonic() < deadline, answer
            time.sleep(0.5)

    (tmp_path / "shop.py").write_text(SHOP)
    (tmp_path / "main.py").write_text(main)
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    command = [sys.executable, "-B", "main.py", str(port)]
    server = subprocess.Popen(command, cwd=tmp_path, stdin=subprocess.DEVNULL, start_new_session=True)
    try:
        assert answer_of("old") == "old: old"
        assert answer_of("new") == "new: new"
    finally:
        os.killpg(server.pid, signal.SIGKILL)
        server.wait()
