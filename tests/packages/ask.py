"""Asks the greeter at port 2551, in the tests of the packages."""

import motet


@motet.message("hello.Greet")
class Greet:
    name: str


@motet.message("hello.Greeting")
class Greeting:
    text: str


with motet.System() as system:
    greeter = system.ref("motet.tcp://motet@127.0.0.1:2551/user/greeter")
    print(system.run(greeter.ask(Greet("world"))).text)
