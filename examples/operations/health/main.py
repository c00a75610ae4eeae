import motet


def show_readiness(system):
    try:
        system.check_ready()
        print("ready")
    except motet.Error as error:
        print("not ready:", error)


with motet.System({"cluster.enabled": False, "log.level": "error"}) as system:
    system.report_health("catalog", "is being loaded")
    show_readiness(system)
    system.report_health("catalog", None)
    show_readiness(system)
