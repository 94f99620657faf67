"""Calls of the standard library that few Rafts make work in a server, too."""


def test_the_old_methods_of_a_thread_use_its_attributes(lab):
    printed = lab.run("""
        import threading
        thread = threading.Thread(daemon=False)
        print(thread.isDaemon(), thread.native_id)
        thread.setDaemon(True); thread.setName("ticker"); thread.start(); thread.join()
        print(thread.isDaemon(), thread.daemon, thread.getName(), thread.name, type(thread.native_id).__name__)
    """)
    assert printed.splitlines() == ["False None", "True True ticker ticker int"]


def test_a_reentrant_lock_is_locked_for_all_but_owned_by_one(lab):
    printed = lab.run("""
        import threading
        lock = threading.RLock()
        condition = threading.Condition(lock)
        def show(): print(lock.locked(), condition.locked(), lock._is_owned(), lock._recursion_count())
        with lock, lock:
            show()
            other = threading.Thread(target=show); other.start(); other.join()
        show()
    """)
    assert printed.splitlines() == ["True True True 2", "True True False 0", "False False False 0"]


def test_the_rarer_clocks_show_virtual_time(lab):
    printed = lab.run("""
        import time
        from datetime import datetime
        time.sleep(3600)
        print(round(time.clock_gettime_ns(time.CLOCK_REALTIME) / 1e9 - time.time()))
        print(round(time.clock_gettime_ns(time.CLOCK_MONOTONIC) / 1e9 - time.monotonic()))
        print(round((datetime.today() - datetime.fromtimestamp(time.time())).total_seconds()))
    """)
    assert printed.split() == ["0", "0", "0"]


def test_the_classes_of_dates_are_related_as_the_real_ones(lab):
    printed = lab.run("""
        from datetime import date, datetime
        class Day(date): pass
        print(issubclass(datetime, date), issubclass(Day, date), issubclass(date, datetime), issubclass(datetime, Day))
    """)
    assert printed == "True True False False\n"


def test_a_rotating_log_is_printed_and_makes_no_file(lab, tmp_path):
    printed = lab.run(f"""
        import logging, logging.handlers
        log = logging.getLogger("raft")
        log.addHandler(logging.handlers.RotatingFileHandler({str(tmp_path / "raft.log")!r}, maxBytes=20, backupCount=1))
        for term in range(5): log.warning("term %d", term)
    """)
    assert printed.splitlines() == [f"term {term}" for term in range(5)]
    assert list(tmp_path.glob("raft.log*")) == []


def test_a_loop_uses_the_default_executor_that_it_is_given(lab):
    printed = lab.run("""
        import asyncio, threading
        from concurrent.futures import ThreadPoolExecutor
        async def main():
            loop = asyncio.get_running_loop()
            try: loop.set_default_executor(object())
            except TypeError: print("refused")
            loop.set_default_executor(ThreadPoolExecutor(1, "disk"))
            print(await asyncio.to_thread(lambda: threading.current_thread().name))
        asyncio.run(main(), debug=True)
    """)
    assert printed.split() == ["refused", "disk_0"]


def test_the_policy_makes_a_loop_in_virtual_time(lab):
    printed = lab.run("""
        import asyncio, time
        policy, began = asyncio.get_event_loop_policy(), time.monotonic()
        policy.set_event_loop(loop := policy.new_event_loop())
        loop.run_until_complete(asyncio.sleep(5))
        print(asyncio.get_event_loop() is loop, round(time.monotonic() - began))
        loop.close()
    """)
    assert printed == "True 5\n"
